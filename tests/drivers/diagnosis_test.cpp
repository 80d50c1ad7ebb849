// What launchers print when a rank dies, as it was seen, and what is made of it.
#include "supervise/diagnosis.hpp"

#include <csignal>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

namespace {

using supervise::Diagnosis;
using supervise::Event;
using supervise::Failure;
using Ranks = std::set<int>;

constexpr int exited(int code) {
  return code << 8;
} // as waitpid() says it

Failure diagnose(std::string_view text, int wait_status = exited(1)) {
  Diagnosis whole;
  whole.read(text);
  Failure failure = whole.conclude(wait_status);
  Diagnosis pieces; // however the text is cut
  for (std::size_t at = 0; at < text.size(); at += 7) pieces.read(text.substr(at, 7));
  EXPECT_EQ(pieces.conclude(wait_status).how, failure.how);
  return failure;
}

/// Of what the ranks have reported, and then the launcher.
Failure diagnose_events(const std::vector<Event>& events, std::string_view text = "") {
  Diagnosis diagnosis;
  for (const Event& event : events) diagnosis.take(event);
  diagnosis.read(text);
  return diagnosis.conclude(exited(1));
}

Event silence_of(int rank) {
  return {{"kind", "silent"}, {"rank", rank}};
}

Event error_of(int rank, const std::string& text) {
  return {{"kind", "error"}, {"rank", rank}, {"culprit", rank}, {"text", text}};
}

void expect(const Failure& failure, const Ranks& ranks, const std::string& how, int lost = 1) {
  EXPECT_EQ(failure.ranks, ranks);
  EXPECT_EQ(failure.how, how);
  EXPECT_EQ(failure.lost, lost);
}

TEST(Diagnosis, OpenMpi4) {
  expect(
      diagnose("--------\nPrimary job  terminated normally, but 1 process returned\na non-zero exit code.\n--------\n"
               "mpirun noticed that process rank 2 with PID 0 on node n exited on signal 9 (Killed).\n--------\n"),
      {2}, "killed by signal 9 (Killed)");
  expect(diagnose("mpirun detected that one or more processes exited with non-zero status, thus causing\nthe job to be "
                  "terminated. The first process to do so was:\n\n  Process name: [[17312,1],11]\n  Exit code:    3\n"),
         {11}, "exit code 3");
  expect(diagnose("MPI_ABORT was invoked on rank 1 in communicator MPI_COMM_WORLD\nwith errorcode 7.\n"), {1},
         "called MPI_Abort(7)");
  expect(
      diagnose("mpirun has exited due to process rank 1 with PID 0 on\nnode n exiting improperly. There are three\n"),
      {1}, "ended without MPI_Finalize");
}

TEST(Diagnosis, OpenMpi5BreaksItsLines) {
  expect(diagnose("prterun noticed that process rank 2 with PID 12232 on node n exited on\nsignal 9 (Killed).\n"), {2},
         "killed by signal 9 (Killed)");
  expect(diagnose("The first process to do so was:\n\n   Process name: [prterun-n-12246@1,2]\n   Exit code:    3\n"),
         {2}, "exit code 3");
  expect(diagnose(
             "MPI_ABORT was invoked on rank 2 in communicator MPI_COMM_WORLD\n  Proc: [[42374,1],2]\n  Errorcode: 7\n"),
         {2}, "called MPI_Abort(7)");
}

constexpr std::string_view kSocketClosed =
    "[n0:00000] *** An error occurred in Socket closed\n[n0:00000] *** reported by process [3300458497,0]\n"
    "[n0:00000] *** on a NULL communicator\n";

/// Of a job with one rank on each of the hosts n0, n1 and so on.
Failure diagnose_on_hosts(int hosts, const std::string& text) {
  Diagnosis diagnosis;
  for (int rank = 0; rank < hosts; ++rank)
    diagnosis.take({{"kind", "start"}, {"rank", rank}, {"host", "n" + std::to_string(rank)}});
  diagnosis.read(text);
  return diagnosis.conclude(exited(14));
}

TEST(Diagnosis, AClosedSocketIsTheDeathOfThePeer) {
  const std::string closed(kSocketClosed);
  const std::string died = "died, and a peer found its connection closed";
  expect(diagnose_on_hosts(2, closed), {1}, died);
  expect(diagnose_on_hosts(2, closed + "srun: error: n0: task 0: Exited with exit code 14\n"), {1}, died);
  expect(diagnose_on_hosts(3, closed + "prterun has exited due to process rank 2 with PID 7 on node n2 calling\n"), {1},
         died);
  expect(diagnose_on_hosts(4, closed), {}, "a rank " + died);
  expect(diagnose_on_hosts(4, closed + "  Peer host:  n2\n"), {2},
         "died on n2, and a peer found its connection closed");
  EXPECT_TRUE(diagnose_on_hosts(4, closed).from_outside);
}

TEST(Diagnosis, AClosedSocketHidesNoBetterEvidence) {
  const std::string closed(kSocketClosed);
  for (const char* const line : {"[n1:77] Signal: Segmentation fault (11)\n",
                                 "[n1:77:0:77] Caught signal 11 (Segmentation fault: address not mapped)\n"}) {
    const Failure crash = diagnose_on_hosts(2, line + closed);
    expect(crash, {1}, "killed by signal 11 (Segmentation fault)");
    EXPECT_FALSE(crash.from_outside);
  }
  expect(diagnose_on_hosts(2, closed + "srun: error: n1: task 1: Exited with exit code 7\n"), {1}, "exit code 7");
}

TEST(Diagnosis, AConnectionThatWasNeverMadeIsNoDeath) {
  for (const std::string cause : {"WARNING: Open MPI failed to TCP connect to a peer MPI process.  This\n",
                                  "[n0][[1,1],0][btl_tcp_endpoint.c:625] received unexpected process identifier\n"}) {
    const Failure failure = diagnose_on_hosts(2, cause + std::string(kSocketClosed));
    EXPECT_TRUE(failure.ranks.empty());
    EXPECT_TRUE(failure.how.ends_with("OMPI_MCA_btl_tcp_if_include")) << failure.how;
    EXPECT_FALSE(failure.from_outside);
  }
}

TEST(Diagnosis, SlurmCannotRunTheProgram) {
  for (const std::string prefix : {"slurmstepd: ", "slurmstepd-n1: ", "[2026-03-01T10:00:00.123] ", "0: "}) {
    const Failure failure = diagnose(prefix + "error: execve(): prog: No such file or directory\n", exited(2));
    EXPECT_EQ(failure.obstacle, supervise::Obstacle::command) << prefix;
    EXPECT_EQ(failure.how, "the launcher cannot run prog: No such file or directory");
  }
}

TEST(Diagnosis, ExitedWithCode) {
  expect(diagnose("process rank 2 with PID 7 on node n exited with code 4"), {2}, "exit code 4");
  expect(diagnose("process rank 2 with PID 7 on node n has exited"), {}, "exit code 1");
  expect(diagnose("mpirun noticed that process rank 2 with PID 7 on node n exited with code 4"), {2}, "exit code 4");
}

TEST(Diagnosis, Mpich) {
  expect(
      diagnose("=   BAD TERMINATION OF ONE OF YOUR APPLICATION PROCESSES\n=   PID 77 RUNNING AT n\n=   EXIT CODE: 9\n",
               exited(9)),
      {}, "exit code 9");
  expect(diagnose("=   RANK 2 PID 77 RUNNING AT n\n=   KILLED BY SIGNAL: 9 (Killed)\n", exited(9)), {2},
         "killed by signal 9 (Killed)");
}

TEST(Diagnosis, SlurmAndWhatItKillsAfterwards) {
  expect(diagnose("srun: error: n1: task 2: Killed\nsrun: launch/slurm: _step_signal: Terminating StepId=5.0\n"
                  "slurmstepd: error: *** STEP 5.0 ON n1 CANCELLED AT 2024-01-01T00:00:00 ***\n"
                  "srun: error: n1: tasks 0-1,3: Killed\n"),
         {2}, "Killed");
  expect(diagnose("srun: error: n1: tasks 0-1,3: Segmentation fault\nsrun: error: n2: task 7: Terminated\n"), {0, 1, 3},
         "Segmentation fault", 3);
  expect(diagnose("srun: error: n1: tasks 0-3: Exited with exit code 1\n"), {0, 1, 2, 3}, "exit code 1");
}

void expect_obstacle(std::string_view text, supervise::Obstacle obstacle, const std::string& how) {
  const Failure failure = diagnose(text);
  expect(failure, {}, how);
  EXPECT_EQ(failure.obstacle, obstacle);
}

TEST(Diagnosis, WhatTheLauncherCannotStart) {
  using supervise::Obstacle;
  expect_obstacle(
      "mpirun was unable to launch the specified application as it could not access\nor execute an executable:\n\n"
      "Executable: ./my prog\nNode: n\n\nwhile attempting to start process rank 0.\n3 total processes failed to "
      "start\n",
      Obstacle::command, "the launcher cannot run ./my prog");
  expect_obstacle(
      "mpirun was unable to find the specified executable file, and therefore\ndid not launch the job.  This error was "
      "first reported for process\nrank 0; it may have occurred for other processes as well.\n\nNOTE: A common cause "
      "for "
      "this error is misspelling a mpirun command\n      line parameter option\n\nNode:       n\nExecutable: prog\n2 "
      "total processes failed to start\n",
      Obstacle::command, "the launcher cannot run prog");
  expect_obstacle("mpirun: Error: unknown option \"--x\"\nType 'mpirun --help' for usage.\n", Obstacle::command,
                  "the launcher says unknown option \"--x\"");
  expect_obstacle(
      "prterun was unable to launch the specified application as it lacked\npermissions to execute an executable:\n\n"
      "   Executable: ./prog\n   Node: n\n\nwhile attempting to start process rank 0.\n",
      Obstacle::command, "the launcher cannot run ./prog");
  expect_obstacle(
      "An unrecognized option was included on the mpirun command line:\n\n  Option: --x\n\nPlease use the \"mpirun "
      "--help\" command to obtain a list of all\nsupported options.\n",
      Obstacle::command, "the launcher says unrecognized option --x");
  expect_obstacle("There are not enough slots available in the system to satisfy the 99\nslots that were requested\n",
                  Obstacle::slots, "the launcher has not enough slots for 99 ranks");
  expect_obstacle(
      "[proxy:0:0@n] HYDU_create_process (lib/launch.c:74): execvp error on file prog (Permission denied)\n",
      Obstacle::command, "the launcher cannot run prog (Permission denied)");
  expect_obstacle("[mpiexec@n] match_arg (lib/utils/args.c:166): unrecognized argument x\n", Obstacle::command,
                  "the launcher says unrecognized argument x");
  expect_obstacle(
      "slurmstepd: error: execve(): prog: No such file or directory\n"
      "srun: error: n: tasks 0-3: Exited with exit code 2\n",
      Obstacle::command, "the launcher cannot run prog: No such file or directory");
  EXPECT_EQ(diagnose("[rank 0] prog: error: unknown option x\n").obstacle, Obstacle::none);
}

TEST(Diagnosis, DeathsFromOutside) {
  EXPECT_TRUE(
      diagnose("mpirun noticed that process rank 1 with PID 0 on node n exited on signal 9 (Killed).").from_outside);
  EXPECT_TRUE(diagnose("srun: error: n1: task 2: Terminated\n").from_outside);
  EXPECT_TRUE(diagnose_events({silence_of(2)}).from_outside);
  EXPECT_TRUE(diagnose("", exited(137)).from_outside);
  EXPECT_TRUE(diagnose("=   EXIT CODE: 9\n", exited(9)).from_outside);
  EXPECT_FALSE(diagnose("srun: error: n1: tasks 0-1,3: Segmentation fault\n").from_outside);
  EXPECT_FALSE(diagnose_events({error_of(2, "no space left")}).from_outside);
}

TEST(Diagnosis, EventsOfRanks) {
  expect(diagnose_events({error_of(2, "no space left")}), {2}, "no space left");
  expect(diagnose_events({{{"kind", "error"}, {"rank", 0}, {"culprit", 3}, {"text", "no space left (on rank 3)"}}}),
         {3}, "no space left (on rank 3)");
  expect(diagnose_events({silence_of(2)}), {2}, "silent");
  expect(diagnose_events({silence_of(1), silence_of(3), silence_of(4)}), {1, 3, 4}, "silent", 3);
  expect(diagnose_events({{{"kind", "error"}, {"rank", 0}, {"text", "no such file"}}}), {},
         "exit code 1: no such file");
}

TEST(Diagnosis, SentencesOfTheProgramDecideNothing) {
  expect(diagnose("[rank 2] pregel: error: no space left\nrank 2 reads a silent film\n"), {}, "exit code 1");
}

TEST(Diagnosis, TheWitnessClosestToTheCauseCounts) {
  // The rank that was killed, not the one that noticed.
  expect(diagnose_events(
             {error_of(0, "MPI_Alltoallv: rank 2 has failed")},
             "MPI_ABORT was invoked on rank 0 in communicator MPI_COMM_WORLD\nwith errorcode 1.\n"
             "mpirun noticed that process rank 2 with PID 0 on node n exited on signal 11 (Segmentation fault).\n"),
         {2}, "killed by signal 11 (Segmentation fault)");
  expect(diagnose_events({silence_of(3)},
                         "mpirun noticed that process rank 3 with PID 0 on node n exited on signal 9 (Killed).\n"),
         {3}, "silent");
  // The exit code's banner names the rank, its own event says why.
  expect(diagnose_events({error_of(1, "no space left")}, "   Process name: [prterun-n-1@1,1]\n   Exit code:    1\n"),
         {1}, "exit code 1: no space left");
}

TEST(Diagnosis, SeveralDeathsAddUp) {
  expect(diagnose("mpirun noticed that process rank 1 with PID 0 on node n exited on signal 9 (Killed).\n"
                  "mpirun noticed that process rank 2 with PID 0 on node n exited on signal 9 (Killed).\n"),
         {1, 2}, "killed by signal 9 (Killed)", 2);
}

TEST(Diagnosis, WithoutAnyWords) {
  expect(diagnose("", exited(3)), {}, "exit code 3");
  expect(diagnose("", exited(137)), {}, "exit code 137, signal 9 (Killed)");
  expect(diagnose("", SIGSEGV), {}, "the launcher was killed by signal 11 (Segmentation fault)");
  EXPECT_EQ(diagnose("").who(), "the job failed");
  EXPECT_EQ(diagnose_events({silence_of(2)}).who(), "rank 2 failed");
  EXPECT_EQ(diagnose_events({silence_of(2), silence_of(3)}).who(), "ranks 2, 3 failed");
}

TEST(Diagnosis, EndlessLinesAreCut) {
  Diagnosis diagnosis;
  for (int i = 0; i < 1000; ++i) diagnosis.read(std::string(10000, 'x'));
  diagnosis.read("\nsrun: error: n1: task 2: Killed\n");
  EXPECT_EQ(diagnosis.conclude(exited(1)).ranks, Ranks{2});
}

} // namespace
