"""The limit of open files, of which TCP needs one for each other rank."""

import os
import subprocess

from superstep_cli import BIN, LAUNCHER, CliTest, has_ulfm, main


class OpenFiles(CliTest):
    def errors_of_job(self, launcher: list, before: str) -> str:
        words = [*launcher, "2", "sh", "-c", f'{before} && exec "$@"', "sh", BIN / "pregel", "wcc", "--generate", "chain:n=9"]
        ended = subprocess.run(words, capture_output=True, text=True, timeout=100, check=False)
        self.assertIn("supersteps", ended.stdout, ended.stderr)
        self.assertEqual(ended.returncode, 0, ended.stderr)
        return ended.stderr

    def test_ranks_raise_a_soft_limit_that_is_too_low_for_mpi(self) -> None:
        if "UBSAN_OPTIONS" in os.environ:
            self.skipTest("UBSan opens a pipe for its checks, and reports an error if it cannot")
        self.assertNotIn("ulimit", self.errors_of_job(LAUNCHER, "export OMPI_MCA_btl=self,tcp OMPI_MCA_btl_tcp_if_include=lo && ulimit -Sn 12"))

    def test_a_hard_limit_that_is_too_low_for_ulfm_is_named(self) -> None:
        if not has_ulfm():
            self.skipTest("this MPI has no ULFM")
        said = self.errors_of_job([LAUNCHER[0], "--with-ft", "ulfm", *LAUNCHER[1:]], "export PMI_SIZE=2002 && ulimit -n 1024")
        self.assertEqual(said.count("each of 2000 ranks on other hosts, but a rank may open only 1024 files"), 1, said)


if __name__ == "__main__":
    main()
