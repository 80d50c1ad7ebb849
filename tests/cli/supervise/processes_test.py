"""Signals and processes: what reaches the job, and that nothing of it stays behind."""

import itertools
import os
import pathlib
import signal
import subprocess
import time

from mock_cluster import event
from simulated_launcher import PROGRAM, SuperviseTest, is_running
from superstep_cli import BIN, main

COMMAND = ["mpirun", "-n", "4", *PROGRAM]


class Signals(SuperviseTest):

    def signals(self):
        path = self.work / "signals"
        return path.read_text(encoding="utf-8").split() if path.exists() else []

    def interrupt(self, number, command=COMMAND, **options):
        """Sends supervise a signal during the first launch; returns how it ended and after how many seconds."""
        process = self.start(*command, **options)
        self.wait_for_launch(1)
        before = time.monotonic()
        process.send_signal(number)
        _, err = process.communicate(timeout=30)
        return process.returncode, err, time.monotonic() - before

    def test_stop_signals_end_it(self):
        """A job with checkpoints is asked for one; another gets the signal itself."""
        for number, saves in itertools.product((signal.SIGINT, signal.SIGTERM, signal.SIGHUP), (True, False)):
            with self.subTest(number.name, saves=saves):
                for path in [*self.work.glob("launch.*"), *self.work.glob("signals")]:
                    path.unlink()
                self.plan({"on_signal": 1, "wait": 30})
                code, err, _ = self.interrupt(number, COMMAND if saves else COMMAND[:-2], options=["--from-scratch"])
                self.assertEqual((code, self.signals(), len(self.launches())),
                                 (128 + number, ["SIGUSR1" if saves else number.name], 1), err)

    def test_a_launcher_that_dies_of_the_request(self):
        self.plan({"wait": 30})
        code, err, _ = self.interrupt(signal.SIGTERM)
        self.assertEqual((code, len(self.launches())), (75, 1), err)

    def stop_with_exit_code(self, number, code):
        """The ranks report that they have stopped, and the launcher then ends with this code."""
        self.plan({"err": event("stop") + "ending\n", "on_signal": code, "wait": 30})
        process = self.start(*COMMAND)
        self.assertEqual(process.stderr.readline(), "ending\n")
        process.send_signal(number)
        _, err = process.communicate(timeout=30)
        self.assertEqual((process.returncode, len(self.launches())), (75, 1), err)

    def test_a_launcher_that_drops_the_exit_code_after_the_request(self):
        self.stop_with_exit_code(signal.SIGUSR1, 0)

    def test_a_launcher_that_fails_after_the_ranks_have_stopped(self):
        self.stop_with_exit_code(signal.SIGTERM, 139)

    def test_a_failure_after_the_request_is_not_restarted(self):
        self.plan({"on_signal": 7, "wait": 30})
        code, err, _ = self.interrupt(signal.SIGUSR1)
        self.assertEqual((code, len(self.launches())), (75, 1), err)

    def test_the_request_is_repeated_and_a_second_ctrl_c_is_passed_on(self):
        self.plan({"on_signal": "ignore", "wait": 100})
        process = self.start(*COMMAND, options=["--grace", "100"])
        self.wait_for_launch(1)
        self.addCleanup(os.kill, self.launches()[0]["pid"], signal.SIGKILL)
        process.send_signal(signal.SIGINT)
        self.wait_for(lambda: self.signals()[:2] == ["SIGUSR1", "SIGUSR1"], "the request is not repeated")
        process.send_signal(signal.SIGINT)
        self.wait_for(lambda: "SIGINT" in self.signals(), "SIGINT does not arrive")

    def test_timeout_works_under_slurm(self):
        self.environment["SLURM_JOB_ID"] = "1"
        self.plan({"wait": 100})
        finished = self.supervise("timeout", "0.3", *COMMAND, options=["--max-restarts", "0"])
        self.assertIn("exit code 124", finished.err)

    def test_the_jobs_own_75_and_0_are_passed_on(self):
        for own in 75, 0:
            with self.subTest(own):
                for path in self.work.glob("launch.*"):
                    path.unlink()
                self.plan({"on_signal": own, "wait": 30})
                code, err, _ = self.interrupt(signal.SIGTERM)
                self.assertEqual((code, len(self.launches())), (own, 1), err)

    def test_a_job_that_does_not_end_is_killed(self):
        self.plan({"on_signal": "ignore", "wait": 100, "orphan": "session"})
        code, err, seconds = self.interrupt(signal.SIGTERM, options=["--grace", "0.5"])
        self.assertEqual(code, 128 + signal.SIGTERM, err)
        self.assertIn("did not end within 0.5 s", err)
        self.assertGreaterEqual(seconds, 0.5)
        self.assertFalse(is_running(self.launches()[0]["pid"]))
        self.assertFalse(is_running(int((self.work / "orphan.1").read_text(encoding="utf-8"))))
        help_text = subprocess.run([BIN / "supervise", "--help"], capture_output=True, text=True, timeout=30, check=True).stdout
        self.assertRegex(help_text, r"--grace SECONDS[^(]*\(default:\s+10\)\n")

    def test_a_launcher_that_has_lost_its_ranks_and_waits_is_killed(self):
        lost = "[host:995] PMIX ERROR: UNREACHABLE in file ptl_base_connection_hdlr.c at line 388\n"
        self.plan({"err": lost, "wait": 100}, {"err": lost, "orphan": "group", "wait": 3})
        finished = self.supervise(*COMMAND, options=["--grace", "2", "--delay", "0.01"])
        self.assertEqual((finished.code, len(self.launches())), (0, 2), finished.err)
        self.assertEqual(finished.err.count("has had no ranks for 2 s"), 1, finished.err)

    def test_a_launcher_that_does_not_reap_its_ranks_is_killed(self):
        self.plan({"orphan": "zombie", "wait": 100}, {})
        finished = self.supervise(*COMMAND, options=["--grace", "5", "--delay", "0.01"])
        self.assertEqual((finished.code, len(self.launches())), (0, 2), finished.err)

    def test_user_signals_reach_the_job_and_it_goes_on(self):
        self.plan({"on_signal": "ignore", "wait": 1})
        process = self.start(*COMMAND)
        self.wait_for_launch(1)
        for number, name in (signal.SIGUSR1, "SIGUSR1"), (signal.SIGUSR2, "SIGUSR2"):
            process.send_signal(number)
            self.wait_for(lambda wanted=name: wanted in self.signals(), f"{name} does not arrive")
        process.communicate(timeout=30)
        self.assertEqual((process.returncode, self.signals()), (0, ["SIGUSR1", "SIGUSR2"]))

    def test_the_launcher_behind_a_wrapper_gets_them(self):
        """`timeout` itself would die of SIGUSR1."""
        self.plan({"on_signal": "ignore", "wait": 1})
        process = self.start("timeout", "60", *COMMAND)
        self.wait_for_launch(1)
        process.send_signal(signal.SIGUSR1)
        self.wait_for(lambda: self.signals() == ["SIGUSR1"], "the signal does not arrive")
        process.communicate(timeout=30)
        self.assertEqual((process.returncode, self.signals()), (0, ["SIGUSR1"]))

    def test_the_launcher_behind_a_script_of_its_name_gets_them(self):
        """Intel's mpirun is such a script."""
        self.plan({"on_signal": 75, "wait": 30})
        (self.work / "path/mpirun").write_text('#!/bin/sh\nmpiexec "$@"\nexit $?\n', encoding="utf-8")
        code, err, _ = self.interrupt(signal.SIGUSR1)
        self.assertEqual((code, self.signals()), (75, ["SIGUSR1"]), err)

    def during_delay(self, number):
        """Sends the signal while supervise waits to start the job again."""
        self.plan({"code": 7}, {})
        process = self.start(*COMMAND, options=["--delay", "60"])
        self.wait_for_launch(1)
        line = ""
        while "restart 1" not in line:
            line = process.stderr.readline()
            self.assertNotEqual(line, "")
        process.send_signal(number)
        process.communicate(timeout=30)
        return process.returncode, len(self.launches())

    def test_a_signal_cuts_the_delay_short(self):
        self.assertEqual(self.during_delay(signal.SIGTERM), (128 + signal.SIGTERM, 1))

    def test_a_request_to_stop_ends_the_delay_too(self):
        self.assertEqual(self.during_delay(signal.SIGUSR1), (75, 1))

    def test_the_other_user_signal_ends_the_waiting(self):
        self.assertEqual(self.during_delay(signal.SIGUSR2), (0, 2))

    def test_what_is_ignored_stays_ignored(self):
        """As under nohup."""
        self.plan({"wait": 0.5})
        process = self.start(*COMMAND, preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_IGN))
        self.wait_for_launch(1)
        process.send_signal(signal.SIGHUP)
        process.communicate(timeout=30)
        self.assertEqual(process.returncode, 0)


class Processes(SuperviseTest):

    def test_nothing_is_left_when_the_next_launch_begins(self):
        for kind in "group", "session", "stopped":
            with self.subTest(kind):
                for path in self.work.glob("launch.*"):
                    path.unlink()
                self.plan({"orphan": kind, "code": 7}, {"orphan": kind})
                finished = self.supervise(*COMMAND)
                self.assertEqual(finished.code, 0, str(finished))
                self.assertIn("supervise: killed 1 process that the job left behind\n", finished.err)
                self.assertEqual(self.launches()[1]["living"], [])
                for path in self.work.glob("orphan.*"):
                    self.assertFalse(is_running(int(path.read_text(encoding="utf-8"))))
                    path.unlink()

    def test_the_job_has_a_process_group_of_its_own(self):
        self.plan({})
        self.supervise(*COMMAND)
        launch = self.launches()[0]
        self.assertEqual(launch["pid"], launch["group"])

    def test_the_job_goes_when_supervise_dies(self):
        self.plan({"wait": 100})
        process = self.start(*COMMAND)
        self.wait_for_launch(1)
        process.kill()
        process.wait()
        self.wait_for(lambda: not is_running(self.launches()[0]["pid"]), "the job outlives supervise")

    def test_also_where_sigterm_is_blocked(self):
        self.environment["SLURM_JOB_ID"] = "1"
        previous = signal.signal(signal.SIGHUP, signal.SIG_DFL)  # the tests may run under nohup
        self.addCleanup(signal.signal, signal.SIGHUP, previous)
        self.test_the_job_goes_when_supervise_dies()

    def test_processes_from_before_are_not_touched(self):
        """A shell may have become supervise by exec and have children of its own."""
        self.plan({"code": 7, "orphan": "group"}, {})
        script = 'sleep 1000 & echo $! >bystander; exec "$@"'
        command = ["sh", "-c", script, "sh", str(BIN / "supervise"), "--delay", "0", "--", *COMMAND]
        finished = subprocess.run(command, cwd=self.work, env=self.environment, stdin=subprocess.DEVNULL,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=30, check=False)
        bystander = int((self.work / "bystander").read_text(encoding="utf-8"))
        alive = is_running(bystander)
        os.kill(bystander, signal.SIGKILL)
        self.assertEqual((finished.returncode, alive), (0, True))

    def test_signals_of_the_job_are_as_usual(self):
        """Blocked or ignored signals would be inherited."""
        self.plan({"wait": 1})
        process = self.start(*COMMAND)
        self.wait_for_launch(1)
        status = pathlib.Path(f"/proc/{self.launches()[0]['pid']}/status").read_text(encoding="utf-8")
        process.communicate(timeout=30)
        fields = dict(line.split(":\t", 1) for line in status.splitlines() if ":\t" in line)
        self.assertEqual(int(fields["SigBlk"], 16), 0)
        for number in signal.SIGTERM, signal.SIGHUP, signal.SIGUSR1, signal.SIGCHLD:
            self.assertFalse(int(fields["SigIgn"], 16) >> (number - 1) & 1, number.name)


if __name__ == "__main__":
    main()
