"""Tables as people keep them give the model of the tidy table, or a refusal that names the remedy."""

import random

from superstep_cli import main, read_csv
from tables import TableTest


def plain_rows(count, seed):
    draw = random.Random(seed)
    scores = [draw.gauss(0, 1) for _ in range(count)]
    return [{"x": round(4000 + 1000 * score, 2), "label": int(score + 0.5 * draw.gauss(0, 1) > 0)} for score in scores]


TRAIN, TEST = sorted(plain_rows(300, 11), key=lambda row: row["label"]), plain_rows(300, 12)


def european(number):
    return f"{number:,.2f}".translate(str.maketrans(",.", ".,"))


class Columns(TableTest):
    def fit(self, change, more="", model="logistic", **options):
        """change(number, row) gives the row as it is written."""
        self.write("train.csv", [change(i, row) for i, row in enumerate(TRAIN)])
        self.write("test.csv", [change(i + len(TRAIN), row) for i, row in enumerate(TEST)])
        return self.pstrain(f"{model} --data train.csv --test test.csv --output m.h5 {more}", **options)

    def loss(self, change=lambda _, row: row, **options):
        loss = self.fit(change, **options)["test_loss"]
        self.assertNotIn("warning", self.said.err)
        return loss

    def predicted_loss(self):
        return self.pstrain("--predict m.h5 --data test.csv --output p.txt")["loss"]

    def test_columns_that_name_the_rows_are_left_out(self):
        wanted = self.loss()
        for name, value in (("id", int), ("Unnamed: 0", int), ("No", int), ("PassengerId", lambda i: 7 * i),
                            ("order", lambda i: f"o-{i:x}"), ("at", lambda i: f"2024-01-01 {i // 60:02}:{i % 60:02}:00")):
            with self.subTest(name=name):
                self.assertEqual(self.loss(lambda i, row, name=name, value=value: {name: value(i), **row}), wanted)
                self.assertIn(f"another value: '{name}'", self.said.out)
        self.fit(lambda i, row: {"id": i, **row}, "--numbers id")
        self.assertIn("standardised: 'id', 'x'", self.said.out)
        self.fit(lambda i, row: {"order": f"o{i}", "label": row["label"]}, code=2)
        self.assertIn("--text", self.said.err)

    def test_amounts_are_numbers(self):
        wanted = self.loss()
        for spell in ("${:,.2f}".format, "{} kg".format, "{:.0f} %".format, lambda x: f"({x})", european,
                      lambda x: european(x).replace(".", "\u00a0") + " €", lambda x: f"CHF {x:,.2f}".replace(",", "'")):
            with self.subTest(example=spell(1234.5)):
                found = self.loss(lambda _, row, spell=spell: {**row, "x": spell(row["x"])})
                self.assertAlmostEqual(found, wanted, 3)
        self.fit(lambda i, row: {**row, "x": f"{'$€'[i == 99]}{row['x']}"}, code=2)
        self.assertIn("is not a number in '$'", self.said.err)
        self.fit(lambda _, row: {**row, "x": round(row["x"]) if row["x"] < 4500 else f"{row['x'] / 1000:.2f}K"}, code=2)

    def test_a_comma_that_may_be_either_mark_is_refused(self):
        (self.work / "t.csv").write_text("x;label\n" + "".join(f"1;{i},500\n" for i in range(1, 10)))
        self.pstrain("ridge --data t.csv", code=2)
        self.assertRegex(self.said.err, "t.csv:2: .* --decimal-comma or --decimal-point")
        for option, mean in ("--decimal-comma", 5.5), ("--decimal-point", 5500):
            self.pstrain(f"ridge --data t.csv {option} --output m.h5")
            self.pstrain("--predict m.h5 --data t.csv --output p.txt")
            self.assertAlmostEqual(float((self.work / "p.txt").read_text().split()[0]), mean)

    def test_a_model_remembers_decimal_commas(self):
        (self.work / "t.csv").write_text("x;label\n" + "".join(f"{european(500.5 * i)};{i}\n" for i in range(1, 300)))
        self.pstrain("ridge --data t.csv --l2 0 --output m.h5")
        for text in "x\n5.005\n", "x\n5005.0\n":
            (self.work / "new.csv").write_text(text)
            self.pstrain("--predict m.h5 --data new.csv --output p.txt")
            self.assertAlmostEqual(float((self.work / "p.txt").read_text()), 10, 4)

    def test_indian_groups_and_a_unit_alone(self):
        wanted = self.loss(lambda i, row: {**row, "x": 100 * round(row["x"]) if i % 50 else ""})
        found = self.loss(lambda i, row: {**row, "x": "₹ " + "{},{:02},{}00".format(
            round(row["x"]) // 1000, round(row["x"]) // 10 % 100, round(row["x"]) % 10) * (i % 50 != 0)})
        self.assertAlmostEqual(found, wanted, 3)

    def test_a_separator_and_plain_quotes_can_be_stated(self):
        (self.work / "t.txt").write_text("size~label\n" + '"3~0\n4"~1\n' * 9)
        self.assertEqual(self.pstrain("logistic --data t.txt --separator ~ --unquoted")["train_accuracy"], 1)

    def test_a_title_and_a_row_of_sums_are_skipped(self):
        def with_town(i, row):
            return {"town": "ab"[i % 2], **row}

        wanted = self.loss(with_town)
        file = self.work / "train.csv"
        file.write_text(f"Customers of 2024,,\n,,\n{file.read_text()}Total,1200000,150\n")
        self.assertEqual(self.pstrain("logistic --data train.csv --test test.csv")["test_loss"], wanted)
        self.assertAlmostEqual(self.loss(lambda i, row: {"town": ("Total", "b")[i % 2], **row}), wanted)

    def test_outliers_hide_nothing(self):
        wanted = self.loss()
        for row_number, value, model in (0, 999999999, "logistic"), (299, -1e12, "logistic"), (7, 999999999, "mlp"):
            with self.subTest(row=row_number, model=model):
                found = self.loss(lambda i, row, at=row_number, x=value: {**row, "x": x if i == at else row["x"]}, model=model)
                self.assertLess(found, wanted + 0.04)

    def test_a_far_value_that_recurs_is_a_missing_one(self):
        wanted = self.loss(lambda i, row: {**row, "x": row["x"] if i % 9 else ""})
        found = self.loss(lambda i, row: {**row, "x": row["x"] if i % 9 else -999999}, ranks=2, more="--workers 2")
        self.assertAlmostEqual(found, wanted, 3)
        self.assertAlmostEqual(self.predicted_loss(), found, 6)

    def test_libsvm_text_has_limits_too(self):
        for name, rows, far in ("a", TRAIN, 0), ("b", TEST, 5):
            lines = (f"{row['label']} 1:{1e9 if i == far else row['x']}\n" for i, row in enumerate(rows))
            (self.work / f"{name}.svm").write_text("".join(lines))
        found = self.pstrain("logistic --data a.svm --test b.svm --output m.h5 --hash-bits 20")["test_loss"]
        self.assertAlmostEqual(self.pstrain("--predict m.h5 --data b.svm --output p.txt")["loss"], found, 6)
        self.assertLess(found, self.loss() + 0.04)

    def test_far_values_with_far_targets_stay(self):
        draw = random.Random(3)
        self.write("t.csv", [{"x": x, "label": 2 * x} for x in (draw.lognormvariate(0, 3) for _ in range(2000))])
        found = self.pstrain("ridge --data t.csv")
        self.assertLess(found["train_loss"], 1e-5 * found["constant_train_loss"])

    def test_codes_are_categories(self):
        for name, codes in ("area", ("01001", "02134", "09001")), ("store_id", (1, 2, 3)), ("zip", (1001, 2134, 9001)):
            found = self.fit(lambda i, row, name=name, codes=codes: {name: codes[row["label"] or i % 2 * 2], "label": row["label"]})
            self.assertEqual(found["test_accuracy"], 1, name)
        self.write("test.csv", [{"zip": "02134", "label": 1}, {"zip": " 1001", "label": 0}])
        self.assertLess(self.predicted_loss(), 0.1)

    def test_integers_among_codes_are_categories(self):
        found = self.fit(lambda i, row: {"ticket": f"{'PC ' * (i % 3 == 0)}{17_000 + i % 30 * 2 + row['label']}", "label": row["label"]})
        self.assertEqual(found["test_accuracy"], 1)

    def test_a_few_rows_to_predict_may_have_the_unit(self):
        self.fit(lambda _, row: {**row, "x": f"{row['x']} kg"})
        self.write("test.csv", [{"x": "7000 kg", "label": 1}])
        self.assertLess(self.predicted_loss(), 0.01)

    def test_later_rows_need_the_unit_of_training(self):
        for unit, same, other in ("kg", "KG", "g"), ("€", "€", "%"), ("€", "", "$"):
            self.fit(lambda _, row, unit=unit: {**row, "x": f"{row['x']} {unit}"})
            self.write("test.csv", [{"x": f"7000 {same}", "label": 1}])
            self.assertLess(self.predicted_loss(), 0.01)
            self.write("test.csv", [{"x": f"7000 {other}", "label": 1}])
            for job in "--predict m.h5 --output p.txt", "--from m.h5":
                self.pstrain(f"{job} --data test.csv", code=2)
                self.assertIn(f"is not a number in '{unit}'", self.said.err)
        (self.work / "test.csv").write_bytes("x,label\n7000 €,1\n".encode("cp1252"))
        self.assertLess(self.predicted_loss(), 0.01)

    def test_a_bare_number_among_percentages_is_a_fraction_or_is_refused(self):
        self.fit(lambda _, row: {**row, "x": f"{row['x']} %"})
        self.write("test.csv", [{"x": "0.5", "label": 0}])
        as_fraction = self.predicted_loss()
        self.write("test.csv", [{"x": "50 %", "label": 0}])
        self.assertEqual(self.predicted_loss(), as_fraction)
        self.write("test.csv", [{"x": "50", "label": 0}])
        self.pstrain("--predict m.h5 --output p.txt --data test.csv", code=2)
        self.assertIn("'50' may mean 50 % or 5000 %", self.said.err)
        self.fit(lambda _, row: {**row, "x": f"{row['x']} %".replace(".", ",")}, "--decimal-comma")
        self.write("test.csv", [{"x": "1.000", "label": 0}])
        self.pstrain("--predict m.h5 --output p.txt --data test.csv --decimal-comma", code=2)
        self.assertIn("'1.000' may mean 1000 %", self.said.err)

    def test_a_first_line_that_has_a_label_may_be_a_row(self):
        (self.work / "sms_idx2.tsv").write_text("".join(f"ham\tsee you at {i}\nspam\twin {i} now\n" for i in range(9)))
        self.pstrain("logistic --data sms_idx2.tsv --label 1", code=2)
        self.assertIn("--header no", self.said.err)
        self.assertEqual(self.pstrain("logistic --data sms_idx2.tsv --label 1 --header no")["train_loss_rows"], 18)

    def test_a_learning_rate_leaves_the_scaling_on(self):
        self.assertAlmostEqual(self.loss(more="--learning-rate 0.1"), self.loss(), 2)

    def test_a_run_that_has_not_converged_ends_with_3(self):
        for more, remedy in (("--learning-rate 0.1 --prepare off", "--prepare on"), ("--learning-rate 1e-9", "--learning-rate"),
                             ("--optimizer lbfgs --epochs 2", "--epochs")):
            self.fit(lambda _, row: row, more, code=3)
            self.assertIn(remedy, self.said.err)

    def test_words_for_classes(self):
        def named(*classes):
            return lambda i, row: {**row, "label": classes[2 * row["label"] + i % 2]}

        self.fit(named("None", "None", "Mild", "Severe"), model="softmax")
        self.assertIn("the classes 'Mild', 'None', 'Severe'", self.said.out)
        self.assertEqual(self.loss(named("No", "no", "Yes ", "yes")), self.loss())
        for classes, remedy in (("NA", "AS", "EU", "EU"), "--skip-nulls"), (("no", "maybe", "Yes", "yes"), "--keep-labels yes"):
            self.fit(named(*classes), model="softmax", code=2)
            self.assertIn(remedy, self.said.err)
            self.fit(named(*classes), remedy, model="softmax")
        self.fit(lambda _, row: {"x": row["label"], "label": round(row["x"])}, model="softmax", code=2)
        self.assertIn("look like amounts", self.said.err)

    def test_categories_that_training_has_not_seen(self):
        self.fit(lambda i, row: {"town": ("Bonn", "Ulm")[row["label"]], "user": f"u{i % 150}", "label": row["label"]})
        predict = "--predict m.h5 --data new.csv --output p.csv"
        for towns, is_refused in (["BONN"], True), (["Bonn", "Ulm", "Kiel"] * 9, False), (["Kiel"], False), (["Kiel", "Jena"] * 20, True):
            self.write("new.csv", [{"town": town, "user": f"new{i}"} for i, town in enumerate(towns)])
            (self.work / "p.csv").unlink(missing_ok=True)
            self.pstrain(predict, **{"code": 2} if is_refused else {})
            self.assertEqual((self.work / "p.csv").exists(), not is_refused)
        self.pstrain(f"{predict} --new-categories town")
        self.assertEqual(len(read_csv(self.work / "p.csv")), 40)


if __name__ == "__main__":
    main()
