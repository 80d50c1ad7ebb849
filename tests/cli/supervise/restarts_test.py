"""When supervise starts a job again, how, and what it says of it."""

import re
import signal

from mock_cluster import event
from simulated_launcher import PROGRAM, SuperviseTest
from superstep_cli import main

RULE = "-" * 74 + "\n"
OPEN_MPI_4 = (f"{RULE}Primary job  terminated normally, but 1 process returned\na non-zero exit code.\n{RULE}"
              f"{RULE}mpirun noticed that process rank 2 with PID 0 on node n exited on signal 9 (Killed).\n{RULE}")
OPEN_MPI_5 = f"{RULE}prterun noticed that process rank 2 with PID 77 on node n exited on\nsignal 9 (Killed).\n{RULE}"
CANNOT_RUN = (f"{RULE}mpirun was unable to launch the specified application as it could not access\nor execute an "
              f"executable:\n\nExecutable: ./prog\nNode: n\n\nwhile attempting to start process rank 0.\n{RULE}")
NO_SLOTS = (f"{RULE}There are not enough slots available in the system to satisfy the 4\nslots that were requested by "
            f"the application:\n\n  prog\n{RULE}")
SLURM = ("srun: error: n1: task 2: Killed\nsrun: launch/slurm: _step_signal: Terminating StepId=5.0\n"
         "srun: error: n1: tasks 0-1,3: Terminated\n")
MANY = "--max-repeats", "0"  # the same failure as often as it comes


class Restarts(SuperviseTest):
    """With --shrink, which shows how many ranks were blamed. hosts_test.py has the default size of a restart."""

    def start(self, *command, options=("--delay", "0.01"), **keywords):
        return super().start(*command, options=options if "--replace" in options else ["--shrink", *options], **keywords)

    def test_a_job_that_succeeds_is_left_alone(self):
        self.plan({"out": "result\n", "err": "half a line"})
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM)
        self.assertEqual((finished.code, finished.out, finished.err), (0, "result\n", "half a line"))
        self.assertEqual(self.words(), ["-n 4 prog --checkpoint-dir ck"])

    def test_a_dead_rank_costs_one_rank(self):
        for banner in OPEN_MPI_4, OPEN_MPI_5:
            with self.subTest(banner):
                for path in self.work.glob("launch.*"):
                    path.unlink()
                self.plan({"err": f"words\n{banner}more words\n", "code": 137}, {"out": "done\n"})
                finished = self.supervise("mpirun", "--bind-to", "none", "-n", "4", *PROGRAM)
                self.assertEqual((finished.code, finished.out), (0, "done\n"), str(finished))
                self.assertEqual(self.words(), ["--bind-to none -n 4 prog --checkpoint-dir ck",
                                                "--bind-to none -n 3 prog --checkpoint-dir ck --resume"])
                self.assertTrue(finished.err.startswith("words\nmore words\nsupervise: "),
                                f"the job's words pass, the launcher's banners do not: {finished}")
                lines = self.ours(finished)
                self.assertRegex(lines[0], r"^rank 2 failed after \d+\.\d s: killed by signal 9 \(Killed\)$")
                self.assertEqual(lines[1:], ["restart 1 of 5 on 3 ranks in 0.01 s", "the job succeeded after 1 restart"])

    def test_under_slurm(self):
        self.plan({"err": SLURM, "code": 137}, {"err": "srun: error: n1: tasks 0-1: Killed\n", "code": 137}, {})
        finished = self.supervise("srun", "-N", "2", "--ntasks=4", "--mpi=pmix", *PROGRAM)
        self.assertEqual(finished.code, 0, str(finished))
        self.assertEqual([words.split()[2] for words in self.words()], ["--ntasks=4", "--ntasks=3", "--ntasks=1"])
        self.assertRegex(self.ours(finished)[0], "^rank 2 failed after .* s: Killed$")
        self.assertRegex(self.ours(finished)[2], "^ranks 0, 1 failed after .* s: Killed$")

    def test_the_daemons_of_mpirun_under_slurm_are_not_ranks(self):
        self.plan({"err": "srun: error: n1: task 0: Exited with exit code 7\n", "code": 9},
                  {"err": "srun: error: n2: task 1: Killed\n", "code": 255}, {})
        lines = self.ours(self.supervise("mpirun", "-n", "4", *PROGRAM))
        self.assertRegex(lines[0], "^the job failed after .* s: exit code 9$")
        self.assertRegex(lines[2], "^the job failed after .* s: Killed$")

    def test_events_tell_who_failed(self):
        self.plan({"err": event("error", 1, culprit=1, text="no space left"), "code": 1}, {"err": event("silent", 2), "code": 1}, {})
        finished = self.supervise("mpiexec", "-np", "4", *PROGRAM)
        self.assertEqual(finished.code, 0, str(finished))
        self.assertRegex(self.ours(finished)[0], "^rank 1 failed after .* s: no space left$")
        self.assertRegex(self.ours(finished)[2], "^rank 2 failed after .* s: silent$")
        self.assertEqual([words.split()[1] for words in self.words()], ["4", "3", "2"])

    def test_nobody_says_who_failed(self):
        self.plan({"code": 7}, {"signal": signal.SIGSEGV}, {})
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM)
        self.assertEqual(finished.code, 0, str(finished))
        self.assertRegex(self.ours(finished)[0], "^the job failed after .* s: exit code 7$")
        self.assertRegex(self.ours(finished)[2], r"^the job failed .* the launcher was killed by signal 11 \(Segmentation")
        self.assertEqual([words.split()[1] for words in self.words()], ["4", "3", "2"])

    def test_a_launcher_that_tolerates_deaths_proves_nothing(self):
        directory = self.work / "ck"
        self.plan({"code": 0}, {"touch": str(directory / "completed")})
        directory.mkdir()
        (directory / "completed").touch()  # an earlier job's
        finished = self.supervise("mpirun", "--with-ft", "ulfm", "-n", "4", "prog", f"--checkpoint-dir={directory}")
        self.assertEqual(finished.code, 0, str(finished))
        self.assertEqual(len(self.words()), 2)
        self.assertIn("all ranks died", self.ours(finished)[0])

    def test_the_limit(self):
        self.plan({"code": 7}, {"code": 7}, {"err": OPEN_MPI_4, "code": 137})
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM,
                                  options=["--max-restarts", "2", "--max-repeats", "0", "--delay", "0"])
        self.assertEqual(finished.code, 1, str(finished))
        self.assertRegex(self.ours(finished)[-1],
                         r"^gave up after 2 restarts; last failure: rank 2 failed after .* s: killed by signal 9 \(Killed\)$")
        self.assertEqual(len(self.launches()), 3)

    def test_what_comes_again_is_not_tried_for_ever(self):
        self.plan({"err": event("error", text="the training has diverged", permanent=True), "code": 1}, {})
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM)
        self.assertEqual((finished.code, len(self.launches())), (1, 1), str(finished))
        self.assertEqual(self.ours(finished)[-1],
                         "gave up: exit code 1: the training has diverged; another launch would fail the same way")

    def test_the_same_failure_twice(self):
        self.plan(*[{"err": event("error", text="no such column"), "code": 1}] * 9)
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM)
        self.assertEqual((finished.code, len(self.launches())), (1, 2), str(finished))
        self.assertEqual(self.ours(finished)[-1], "gave up: the same failure 2 times in a row, without a new checkpoint "
                         "in between: exit code 1: no such column")

    def test_a_new_checkpoint_is_progress(self):
        def step(number):
            return {"code": 7, "touch": str(self.work / f"ck/superstep-{number:012}/checkpoint.h5")}
        (self.work / "ck").mkdir()
        self.plan(step(1), step(2), step(3), step(3), {})
        finished = self.supervise("mpirun", "-n", "9", *PROGRAM)
        self.assertEqual((finished.code, len(self.launches())), (1, 4), str(finished))

    def test_what_the_launcher_cannot_start(self):
        for words, said in ((CANNOT_RUN, "cannot run ./prog"),
                            ('mpirun: Error: unknown option "--x"\n', 'says unknown option "--x"'),
                            (NO_SLOTS, "has not enough slots for 4 ranks")):
            with self.subTest(said):
                for path in self.work.glob("launch.*"):
                    path.unlink()
                self.plan({"err": words, "code": 132})
                finished = self.supervise("mpirun", "-n", "4", *PROGRAM)
                self.assertEqual((finished.code, len(self.launches())), (2, 1), str(finished))
                self.assertEqual(finished.err, f"{words}supervise: error: the launcher {said}; not started again\n")

    def test_fewer_slots_than_before_are_a_lost_machine(self):
        self.plan({"err": OPEN_MPI_4, "code": 137}, {"err": NO_SLOTS, "code": 1}, {})
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM)
        self.assertEqual((finished.code, [words.split()[1] for words in self.words()]), (0, ["4", "3", "2"]))

    def test_five_restarts_by_default(self):
        self.plan(*[{"err": OPEN_MPI_4, "code": 137}] * 9)
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM, options=["--delay", "0"])
        self.assertEqual((finished.code, len(self.launches())), (1, 6))

    def test_no_restart_at_all(self):
        self.plan({"code": 7})
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM, options=["--max-restarts", "0"])
        self.assertEqual((finished.code, len(self.launches())), (1, 1))
        self.assertIn("gave up after 0 restarts", finished.err)

    def test_never_below_the_fewest_ranks(self):
        self.plan(*[{"code": 7}] * 6)
        self.supervise("mpirun", "-n", "4", *PROGRAM, options=["--min-ranks", "3", *MANY, "--delay", "0"])
        self.assertEqual([words.split()[1] for words in self.words()], ["4", "3", "3", "3", "3", "3"])

    def test_one_rank_is_the_least(self):
        self.plan(*[{"code": 7}] * 6)
        self.supervise("mpirun", "-n", "2", *PROGRAM, options=[*MANY, "--delay", "0"])
        self.assertEqual([words.split()[1] for words in self.words()], ["2", "1", "1", "1", "1", "1"])

    def test_replace(self):
        self.plan({"err": OPEN_MPI_4, "code": 137}, {"code": 7}, {})
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM, options=["--replace", "--delay", "0"])
        self.assertEqual((finished.code, [words.split()[1] for words in self.words()]), (0, ["4", "4", "4"]))

    def test_delays_double(self):
        self.plan(*[{"code": 7}] * 4)
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM, options=["--max-restarts", "3", *MANY, "--delay", "0.2"])
        self.assertEqual(re.findall(r"in (\S+) s$", finished.err, re.MULTILINE), ["0.2", "0.4", "0.8"])
        times = [launch["time"] for launch in self.launches()]
        for (before, after), delay in zip(zip(times, times[1:]), (0.2, 0.4, 0.8)):
            self.assertGreaterEqual(after - before, delay)

    def test_exit_codes_that_are_passed_on(self):
        for code, said in (2, "refused its input"), (3, "stopped at a limit"), (75, "stopped on request"):
            with self.subTest(code):
                for path in self.work.glob("launch.*"):
                    path.unlink()
                self.plan({"code": code})
                finished = self.supervise("mpirun", "-n", "4", *PROGRAM)
                self.assertEqual((finished.code, len(self.launches())), (code, 1))
                self.assertIn(said, finished.err)

    def test_exit_codes_of_a_restart_too(self):
        self.plan({"code": 7}, {"code": 75})
        self.assertEqual(self.supervise("mpirun", "-n", "4", *PROGRAM).code, 75)

    def test_resume_is_not_said_twice(self):
        self.plan({"code": 7}, {})
        self.supervise("mpirun", "-n", "4", *PROGRAM, "--resume")
        self.assertEqual(self.words()[1], "-n 3 prog --checkpoint-dir ck --resume")

    def test_injected_faults_are_not_repeated(self):
        self.plan({"code": 7}, {"code": 4}, {})
        self.supervise("mpirun", "-n", "4", *PROGRAM, "--inject", "rank=1,superstep=2", "--inject",
                       "rank=2,where=recovery")
        self.assertEqual(self.words(), [
            "-n 4 prog --checkpoint-dir ck --inject rank=1,superstep=2 --inject rank=2,where=recovery",
            "-n 3 prog --checkpoint-dir ck --inject rank=2,where=recovery --resume",
            "-n 2 prog --checkpoint-dir ck --resume"])

    def test_from_scratch(self):
        self.plan({"code": 7}, {})
        finished = self.supervise("mpirun", "-n", "4", "prog", "x", options=["--from-scratch", "--delay", "0"])
        self.assertEqual((finished.code, self.words()), (0, ["-n 4 prog x", "-n 3 prog x"]))

    def test_wrappers(self):
        self.plan({"err": OPEN_MPI_4, "code": 137}, {})
        finished = self.supervise("timeout", "-k", "5", "60", "env", "A=B", "mpirun", "-n", "4", *PROGRAM)
        self.assertEqual(finished.code, 0, str(finished))
        self.assertEqual(self.words()[1], "-n 3 prog --checkpoint-dir ck --resume")

    def test_quiet(self):
        self.plan({"code": 4}, {"err": "words\n", "code": 7})
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM,
                                  options=["--quiet", "--max-restarts", "1", "--delay", "0"])
        self.assertRegex(finished.err, r"^words\nsupervise: gave up after 1 restart; last failure: .*\n$")

    def test_output_passes_through_unchanged(self):
        text = "".join(f"line {i} \x1b[1m \t\r\n" for i in range(20000)) + "no end"
        self.plan({"out": text, "err": text, "echo_stdin": True})
        finished = self.supervise("mpirun", "-n", "4", *PROGRAM, text="typed\n")
        self.assertEqual(finished.out, (text + "typed\n").replace("\r\n", "\n"))
        self.assertEqual(finished.err, text.replace("\r\n", "\n"))


class Refusals(SuperviseTest):

    def expect(self, reason, *command, options=()):
        self.plan({})
        finished = self.supervise(*command, options=options)
        self.assertEqual((finished.code, finished.out), (2, ""), str(finished))
        self.assertRegex(finished.err, r"^supervise: error: [^\n]*\n$")
        self.assertIn(reason, finished.err)
        self.assertEqual(self.launches(), [])

    def test_commands(self):
        self.expect("no command")
        self.expect("no mpirun, mpiexec or srun", "./run.sh", "-n", "4", *PROGRAM)
        self.expect("not told the number of ranks", "mpirun", *PROGRAM, "-n", "4")
        self.expect("'x' is not a number of ranks", "mpirun", "-n", "x", *PROGRAM)
        self.expect("no program", "mpirun", "-n", "4")
        self.expect("several programs", "mpirun", "-n", "2", *PROGRAM, ":", "-n", "2", *PROGRAM)
        self.expect("cannot start /nowhere/mpirun: No such file", "/nowhere/mpirun", "-n", "4", *PROGRAM)

    def test_a_program_that_cannot_resume(self):
        self.expect("--checkpoint-dir", "mpirun", "-n", "4", "prog")
        self.expect("--checkpoint-dir", "mpirun", "--checkpoint-dir", "-n", "4", "prog")

    def test_standard_input_cannot_be_read_again(self):
        for words in ["--graph", "-"], ["--data=/dev/stdin"]:
            self.expect(f"{words[0].replace('=', ' ')}", "mpirun", "-n", "4", *PROGRAM, *words)

    def test_options(self):
        command = ["mpirun", "-n", "4", *PROGRAM]
        self.expect("--frobnicate", *command, options=["--frobnicate"])
        self.expect("--min-ranks 5 is more than the 4 ranks", *command, options=["--min-ranks", "5"])
        for option, value in (("--max-restarts", "-1"), ("--max-restarts", "x"), ("--min-ranks", "0"), ("--delay", "-1"),
                              ("--delay", "soon"), ("--grace", "-1"), ("--max-repeats", "-1")):
            self.expect(option, *command, options=[option, value])

    def test_help(self):
        finished = self.supervise(options=["--help"])
        self.assertEqual((finished.code, finished.err), (0, ""))
        for word in "--max-restarts", "--min-ranks", "--replace", "--delay", "--quiet", "--from-scratch", "--inject":
            self.assertIn(word, finished.out)


if __name__ == "__main__":
    main()
