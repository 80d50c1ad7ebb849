"""A temporary folder that is memory in disguise is refused if it was chosen, and else passed over."""

import pathlib
import subprocess
import tempfile

from superstep_cli import CliTest, Finished, has_sanitizer, main, run

SMALL = ["degree", "--generate", "er:n=100,edges=200"]
SPILLING = ["pagerank", "--iterations", 2, "--generate", "er:n=20000,edges=8000000", "--threads", 1, "--memory-limit", "100M"]
OVERLAY = "mkdir -p layer/upper layer/work; mount -t overlay none -o lowerdir=lower,upperdir=$PWD/layer/upper,workdir=layer/work folder"
TMPFS = "mount -t tmpfs none layer"
IMAGE = "mount -t tmpfs none lower; truncate -s 16M lower/image; mkfs.ext4 -q lower/image; mount -o loop lower/image"


class MemoryFolders(CliTest):
    def run_after(self, mounts: str, *arguments: object, **variables: str) -> Finished:
        """The mounts are seen only by the job, and end with it."""
        with tempfile.TemporaryDirectory(dir="/var/tmp") as place:
            for name in "layer", "lower", "folder":
                (pathlib.Path(place) / name).mkdir()
            private = ["unshare", "--mount", "sh", "-ec", f'{mounts}; exec "$@"', "sh"]
            if subprocess.run([*private, "true"], cwd=place, capture_output=True, check=False).returncode != 0:
                self.skipTest("this machine does not allow these mounts")
            return run("pregel", *arguments, before=private, cwd=place, environment=variables)

    def test_a_chosen_folder_in_memory_is_refused(self):
        for mounts in ("mount -t ramfs none folder", f"{TMPFS}; {OVERLAY}", f"{TMPFS}; {OVERLAY}; umount -l layer",
                       f"mount -t ramfs none layer; {OVERLAY}", f"{IMAGE} folder", f"{IMAGE} layer; {OVERLAY}"):
            with self.subTest(mounts):
                finished = self.run_after(mounts, *SMALL, "--temp-dir", "folder")
                self.assertEqual(finished.code, 2, str(finished))
                self.assertIn("folder is in memory, not on a disk", finished.err)

    def test_an_overlay_on_a_disk_is_a_disk(self):
        for mounts in OVERLAY, f"{OVERLAY}; {TMPFS}; mkdir layer/upper":
            finished = self.run_after(mounts, *SMALL, "--temp-dir", "folder")
            self.assertEqual(finished.code, 0, str(finished))

    def test_tmpdir_in_memory_is_passed_over(self):
        if has_sanitizer():
            self.skipTest("a sanitizer's memory alone exceeds the limit")
        finished = self.run_well("pregel", *SPILLING, environment={"TMPDIR": "/dev/shm"})
        self.assertIn("edges are on disk, in /var/tmp:", finished.out)


if __name__ == "__main__":
    main()
