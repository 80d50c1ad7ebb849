"""scripts/lib/check_layers.py accepts the repository and finds planted includes."""

import shutil
import subprocess
import sys

from superstep_cli import REPOSITORY, CliTest, main

PLANTED = {
    "libcore/src/files/a.cpp": ('#include "core/detail/checkpoint/table.hpp"', "checkpoint is above files"),
    "libpregel/src/graph/a.cpp": ('#include "../exchange/network.hpp"', "exchange is above graph"),
    "libpregel/src/graph/b.cpp": ('#include "pregel/graph/graph_builder.hpp"', "io is above graph"),
    "libpregel/src/job/relay.cpp": ('#include "exchange/relay.hpp"', "its source belongs in exchange"),
    "libpregel/include/pregel/job/a.hpp": ('#include "exchange/relay.hpp"', "not installed"),
    "libpregel/src/algorithms/b.cpp": ("class Mine : public SuperstepLoop {};", "derive from no loop"),
    "libps/src/servers/a.cpp": ("#include <pregel/error.hpp>", "libps may not use libpregel"),
    "libps/src/new/a.cpp": ("", "does not list its directory"),
    "python/native/a.cpp": ('#include "command_line.hpp"', "python may not use drivers"),
    "python/superstep/_runtime.py": ("def late():\n    from .graph import Graph", "an import cycle"),
}


class Layers(CliTest):
    def test_a_header_that_hides_another(self):
        shutil.copy(REPOSITORY / "ARCHITECTURE.md", self.work)
        for path in ("libcore/include/core/files/a.hpp", "libcore/src/files/core/files/a.hpp"):
            (self.work / path).parent.mkdir(parents=True)
            (self.work / path).touch()
        (self.work / "libcore/src/files/a.cpp").write_text('#include "core/files/a.hpp"')
        command = [sys.executable, REPOSITORY / "scripts/lib/check_layers.py", self.work]
        ended = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(ended.returncode, 1)
        self.assertIn("libcore/src/files/core/files/a.hpp hides libcore/include/core/files/a.hpp", ended.stderr)

    def test_planted_faults_are_the_only_ones(self):
        shutil.copy(REPOSITORY / "ARCHITECTURE.md", self.work)
        for library in [*REPOSITORY.glob("lib*"), REPOSITORY / "drivers", REPOSITORY / "python"]:
            shutil.copytree(library, self.work / library.name)
        for path, (text, _) in PLANTED.items():
            (self.work / path).parent.mkdir(exist_ok=True)
            (self.work / path).write_text(text)
        command = [sys.executable, REPOSITORY / "scripts/lib/check_layers.py", self.work]
        ended = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual((ended.returncode, len(ended.stderr.splitlines())), (1, len(PLANTED)), ended.stderr)
        for path, (_, reason) in PLANTED.items():
            self.assertRegex(ended.stderr, f"{path}.*{reason}")


if __name__ == "__main__":
    main()
