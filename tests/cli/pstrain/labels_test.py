"""Labels such as NA: when they are classes, and that a resumed job keeps the classes of an earlier release."""

import shlex
import zlib

from superstep_cli import CliTest, main, read_json


class Labels(CliTest):
    def start(self, words, **options):
        ended = self.run_well(*shlex.split(words), cwd=self.work, **options)
        return ended.out + ended.err

    def write(self, name, text):
        (self.work / name).write_text(text)

    def read(self, name):
        return (self.work / name).read_text()

    def edit_checkpoints(self, old, new):
        indexes = [index for index in self.work.glob("ck/*/checkpoint.h5") if old in index.read_bytes()]
        self.assertTrue(indexes)
        for index in indexes:
            head, body = index.read_bytes()[:512], index.read_bytes()[512:]
            edited = body.replace(old, new.ljust(len(old)))
            index.write_bytes(head.replace(b"%08x" % zlib.crc32(body), b"%08x" % zlib.crc32(edited)) + edited)

    def write_classes(self, *classes):
        rows = (f"{i},{int(i % len(classes) == 0)},{int(i % len(classes) == 1)},{classes[i % len(classes)]}\n" for i in range(120))
        self.write("d.csv", "id,a,b,label\n" + "".join(rows))

    def predictions(self, job, **options):
        self.said = self.start(f"pstrain {job} --data d.csv --ignore id --learning-rate 0.5 --epochs 5 --output m.h5", **options)
        self.start("pstrain --predict m.h5 --data d.csv --output p.txt")
        return [line.split()[0] for line in self.read("p.txt").splitlines()[:3]]

    def test_na_is_one_of_two_classes(self):
        self.write_classes("EU", "NA")
        job = "logistic --checkpoint-dir ck --checkpoint-every 4"
        self.assertEqual(self.predictions(job, ranks=2), ["EU", "NA", "EU"])
        self.assertIn("+ 0 skipped", self.said)
        self.assertEqual(self.predictions(job + " --resume"), ["EU", "NA", "EU"])

    def test_lines_of_predictions_spell_the_classes_as_the_labels_do(self):
        for job, first, second in ("logistic", "-1", "1"), ("softmax", "1", "-1"), ("logistic", "True", "False"):
            self.write_classes(first, second)
            self.assertEqual(self.predictions(job), [first, second, first])

    def test_a_job_of_0_4_0_goes_on_without_that_class(self):
        job = "logistic --checkpoint-dir ck --checkpoint-every 4"
        self.write_classes("EU", "")
        self.predictions(job)
        self.edit_checkpoints(b'"--keep-labels":"",', b"")
        self.write_classes("EU", "NA")
        self.assertEqual(self.predictions(job + " --resume"), ["EU"] * 3)

    def test_na_among_more_classes(self):
        for first, second in ("EU", "AS"), ("1", "2"):
            self.write_classes(first, "NA", second, "?")
            self.assertEqual(self.predictions("softmax --keep-labels NA"), [first, "NA", second])
            self.assertIn("30 with a null", self.said)
        self.assertNotIn("NA", self.predictions("softmax"))
        self.assertIn("60 with a null", self.said)
        self.assertIn("has no class 'None'", self.start("pstrain softmax --data d.csv --keep-labels None", code=2))

    def test_classify_keeps_the_classes_of_its_checkpoint(self):
        self.write_classes("None", "Mild", "Severe")
        self.write("g.txt", "".join(f"{i} {i + 3}\n" for i in range(117)))
        job = "graphlearn classify --graph g.txt --vertices d.csv --epochs 3 --checkpoint-dir ck --metrics m.json"
        self.start(f"{job} --checkpoint-every 7 --keep-labels None --output wanted.csv")
        self.edit_checkpoints(b'"--keep-labels":"None",', b"")
        self.edit_checkpoints(b'"state_version":2', b'"state_version":1')
        for superstep in 7, 10:  # the second checkpoint is of this release
            self.start(f"{job} --checkpoint-every 10 --resume --output found.csv")
            self.assertEqual(read_json(self.work / "m.json")["resumed_from"], superstep)
            self.assertEqual(self.read("found.csv"), self.read("wanted.csv"))


if __name__ == "__main__":
    main()
