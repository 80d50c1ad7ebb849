"""Vertex programs with a slip in an optional member do not compile, nor does a graph's input that is not given away, and the
compiler says what was expected.

    program_slips_test.py COMPILER FLAG...

One run of the compiler, which checks syntax only, sees them all.
"""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

COMPILER = sys.argv[1:]
del sys.argv[1:]

COMBINE = "static int combine(int a, int b) { return a + b; }"
# Member -> what the compiler has to say; None: nothing, it is right.
PROGRAMS = {
    "void master(pregel::MasterContext&) {}": None,
    "template <class A> void serialize(A&, unsigned) {}": None,
    f"{COMBINE} static constexpr bool combine_in_any_order = false;": None,
    "static constexpr bool always_active = true; int neural = 0;": None,
    "void master(pregel::Context&) {}": "`master`, but the engine needs it as: void master",
    "static int Combine(int a, int b) { return a + b; }": "nearly `combine`",
    "static int combine(int a, int b, int c) { return a + b + c; }": "`combine`, but the engine needs it as: static",
    f"{COMBINE} static constexpr bool combine_in_anyorder = true;": "nearly `combine_in_any_order`",
    "static constexpr bool combine_in_any_order = true;": "`combine_in_any_order`, but .* beside a combine",
    "static int along(int m) { return m; }": "`along`, but",
    "static int neutral() { return 0; }": "`neutral`, but .* beside a combine",
    "static bool needs_messages() { return true; }": "`needs_messages`, but",
    "void declare(int) {}": "`declare`, but",
    "void begin_superstep(pregel::Context&) {}": "`begin_superstep`, but",
    "void serialize(int) {}": "`serialize`, but",
    "bool always_active = true;": "`always_active`, but",
    "bool one_is_enough() const { return true; }": "`one_is_enough`, but",
    "bool compute_arrays(int) const { return false; }": "`compute_arrays`, but",
    "void beginSuperstep(const pregel::Context&) {}": "nearly `begin_superstep`",
}


class Slips(unittest.TestCase):

    def test_other_mistakes_get_one_line_each(self):
        mistakes = {
            "using Value = int; using Message = std::span<const int>;": "error: .*a Message must own its content",
            "using Value = int; struct Message { std::vector<int> ids; };": "error: .*needs `template <class Archive> void serialize",
            "using Value = int; using Message = int; static int combiner(int a, int) { return a; }": "error: .*name it `combine`",
            "using Value = int; using Message = int; static int result(int a) { return a; }": "error: .*needs the names of its columns",
            "struct Value { int a; }; using Message = int;": "error: .*this Value needs `static constexpr std::array result_columns",
            'using Value = int; using Message = int; static constexpr std::array result_columns{"a", "b"};': "error: .*one name for each",
            "using Value = bool; using Message = int; static constexpr bool only_improves = true;": "error: .*static double priority",
        }
        source = '#include "pregel/algorithms/run_program.hpp"\n' + "".join(
            f"struct P{i} {{ {members} void compute(pregel::Vertex<P{i}>&, std::span<const Message>, pregel::Context&) const {{}} }};\n"
            f'const auto row{i} = pregel::vertex_program<P{i}>("", "");\n' for i, members in enumerate(mistakes))
        said = subprocess.run([*COMPILER, "-fsyntax-only", "-xc++", "-"], input=source, capture_output=True, text=True, check=False,
                              timeout=300).stderr
        for line in mistakes.values():
            self.assertRegex(said, line)
        self.assertEqual(said.count(" error: "), len(mistakes), said)

    def test_compiler_refuses_them_with_a_reason(self):
        source = ['#include "pregel/engine/engine.hpp"', '#include "pregel/engine/serialization.hpp"',
                  '#include "pregel/graph/graph_builder.hpp"']
        for i, members in enumerate(PROGRAMS):
            source.append(f"struct P{i} {{ using Value = int; using Message = int; {members} void "
                          f"compute(pregel::Vertex<P{i}>&, std::span<const int>, pregel::Context&) const {{}} }};")
            source.append(f"constexpr std::size_t size_of_{i} = sizeof(pregel::Engine<P{i}>);")
        source.append("void keep(const core::Communicator& comm, pregel::GraphInput& input) "
                      "{ (void)pregel::build_graph(comm, input, pregel::BuildOptions{}); }")
        with tempfile.TemporaryDirectory() as directory:
            file = pathlib.Path(directory, "programs.cpp")
            file.write_text("\n".join(source) + "\n", encoding="utf-8")
            compiled = subprocess.run([*COMPILER, "-fsyntax-only", "-w", "-fmax-errors=0", file], capture_output=True,
                                      text=True, check=False, timeout=300)
        self.assertNotEqual(compiled.returncode, 0)
        self.assertIn("build_graph() consumes its input: pass std::move(input)", compiled.stderr)
        said = {members: "" for members in PROGRAMS}
        # "In instantiation of 'struct pregel::CheckedProgram<P7>':", and then its errors.
        for report in re.split(r"(?m)^(?=.*: In instantiation of )", compiled.stderr):
            program = re.match(r".*\bCheckedProgram<P(\d+)>", report)
            if program:
                said[list(PROGRAMS)[int(program[1])]] += report
        for members, reason in PROGRAMS.items():
            with self.subTest(members):
                if reason is None:
                    self.assertNotIn("error", said[members])
                else:
                    self.assertRegex(said[members], "the vertex program has a member .*" + reason)


if __name__ == "__main__":
    unittest.main(verbosity=2)
