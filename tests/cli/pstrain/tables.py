"""A seeded table with numbers, a column of words and three kinds of label, and jobs on it."""

import csv
import math
import random

from superstep_cli import CliTest, read_json

COLOURS = {"red": -1.0, "green": 0.2, "blue": 1.0}
NUMBERS = ("a", "b", "c")
MODELS = {"ridge": "target", "logistic": "flag", "softmax": "kind", "mlp": "kind", "fm": "flag", "fm --loss squared": "target"}


def make_rows(count, seed):
    draw = random.Random(seed)
    rows = []
    for _ in range(count):
        a, c, colour = draw.gauss(0, 1), draw.expovariate(1), draw.choice(list(COLOURS))
        b = 0.8 * a + 0.6 * draw.gauss(0, 1)
        score = a - 1.5 * b + 0.5 * c + COLOURS[colour]
        noisy = score + draw.gauss(0, 1)
        rows.append({"a": a, "b": b, "c": c, "colour": colour, "target": noisy,
                     "flag": int(draw.random() < 1 / (1 + math.exp(-score))),
                     "kind": "low" if noisy < 0 else "middle" if noisy < 1 else "high"})
    return rows


class TableTest(CliTest):
    def write(self, name, rows, columns=None):
        with open(self.work / name, "w", encoding="utf-8", newline="") as file:
            writer = csv.DictWriter(file, columns or list(rows[0]), extrasaction="ignore")
            writer.writeheader()
            writer.writerows(rows)

    def pstrain(self, words, **options):
        """Returns the metrics, and keeps what was printed in self.said."""
        self.said = self.run_well("pstrain", *words.split(), "--metrics", "m.json", cwd=self.work, **options)
        return None if options.get("code") else read_json(self.work / "m.json")

    def train(self, model, train, test, features=(*NUMBERS, "colour"), more="", **options):
        label = MODELS[model]
        self.write("train.csv", train, [*features, label])
        self.write("test.csv", test, [*features, label])
        return self.pstrain(f"{model} --data train.csv --test test.csv --label {label} {more}", **options)
