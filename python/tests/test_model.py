"""load_model() beside pstrain --predict."""

import gzip
import tarfile

import numpy as np
import pytest
import superstep
import superstep_cli

pd = pytest.importorskip("pandas")


@pytest.fixture
def pstrain(tmp_path):
    def run(words):
        ended = superstep_cli.run("pstrain", *words.split(), cwd=tmp_path)
        assert ended.code == 0, str(ended)

    return run


def make_frame(rows=600):
    random = np.random.default_rng(1)
    frame = pd.DataFrame({"time": 1.7e9 + random.normal(0, 20, rows), "size": random.normal(3, 1e-3, rows),
                          "town": random.choice(["Graz", "Linz", "Wels, Stadt", None], rows), "code": random.integers(5, 9, rows)})
    score = (frame["time"] - 1.7e9) / 20 - 1e3 * (frame["size"] - 3) + (frame["town"] == "Graz") + random.normal(0, 0.5, rows)
    frame.loc[::7, ["size", "code"]] = np.nan
    return frame.assign(target=100 + 5 * score, flag=np.where(score > 0, 1, -1), kind=np.array(["x", "y", "z"])[np.digitize(score, [-1, 1])])


def assert_equal_to_table(model, rows, path):
    table = pd.read_csv(path, float_precision="round_trip")
    if model.classes is None:
        assert model.predict(rows) == pytest.approx(table["predicted"].to_numpy(), rel=1e-12)
        return
    assert model.predict(rows).tolist() == table["predicted"].tolist()
    assert model.predict_proba(rows) == pytest.approx(table[[f"probability_{name}" for name in model.classes]].to_numpy(), abs=1e-6)


@pytest.mark.parametrize("job", ["ridge --label target", "ridge --label target --strategy allreduce", "logistic --label flag",
                                 "softmax --label kind", "softmax --label kind --table dense", "mlp --label kind", "fm --label flag",
                                 "fm --loss squared --label target", "logistic --label flag --learning-rate 0.1"])
def test_tables(job, pstrain, tmp_path):
    frame = make_frame()
    label = job.split("--label ")[1].split()[0]
    frame[["time", "size", "town", "code", label]].to_csv(tmp_path / "rows.csv", index=False)
    pstrain(job + " --data rows.csv --categories code --output m.h5")
    pstrain("--predict m.h5 --data rows.csv --output p.csv")
    model = superstep.load_model(tmp_path / "m.h5")
    for rows in frame, frame.iloc[:, ::-1].convert_dtypes(), frame[model.features].to_numpy(), frame.to_dict("list"):
        assert_equal_to_table(model, rows, tmp_path / "p.csv")
    if job.startswith("ridge"):
        weights = model.weights()
        by_hand = (model.bias + frame["time"] * weights["time"] + (frame["size"] * weights["size"]).fillna(weights["size="])
                   + frame["town"].fillna("").map(lambda town: weights[f"town={town}"])
                   + frame["code"].map(lambda code: weights["code="] if np.isnan(code) else model.weight_of("code", code)))
        assert by_hand.to_numpy() == pytest.approx(model.predict(frame), abs=1e-5)


@pytest.mark.parametrize("more", ["", "--table sparse"])
def test_a_stated_penalty_applies_to_the_unscaled_weights(more, pstrain, tmp_path):
    random = np.random.default_rng(2)
    rows = random.normal(size=(2000, 3)) * [0.1, 1, 30] + [5, 0, -100]
    targets = rows @ [20, 1, 0.05] + random.normal(size=2000)
    pd.DataFrame(rows, columns=list("abc")).assign(label=targets).to_csv(tmp_path / "rows.csv", index=False)
    pstrain("ridge --data rows.csv --l2 0.02 --output m.h5 --epochs 1000 --batch 2000 " + more)
    centred = rows - rows.mean(axis=0)
    wanted = np.linalg.solve(centred.T @ centred / 2000 + 0.02 * np.eye(3), centred.T @ targets / 2000)
    assert list(superstep.load_model(tmp_path / "m.h5").weights().values()) == pytest.approx(wanted.tolist(), rel=0.005)


@pytest.mark.parametrize("job, step", [("logistic", 1), ("mlp", 1), ("fm", 1), ("ridge", 10**5), ("fm", 10**5)])
def test_libsvm(job, step, pstrain, tmp_path):
    sparse = pytest.importorskip("scipy.sparse")
    random = np.random.default_rng(3)
    dense = (random.normal(size=(300, 6)) + 4) * (random.random((300, 6)) < [1, 0.8, 0.3, 0.3, 0.3, 1])
    lines = (f"{int(row[0] > 4)} " + " ".join(f"{1 + c * step}:{x!r}" for c, x in enumerate(row) if x) for row in dense.tolist())
    (tmp_path / "rows.svm").write_text("\n".join(lines) + "\n")
    pstrain(job + " --epochs 50" * (job == "fm") + " --data rows.svm --output m.h5")
    pstrain("--predict m.h5 --data rows.svm --output p.csv")
    model, rows = superstep.load_model(tmp_path / "m.h5"), sparse.coo_matrix(dense)
    matrix = sparse.csr_matrix((rows.data, (rows.row, rows.col * step)))
    assert_equal_to_table(model, matrix, tmp_path / "p.csv")
    if step == 1:
        assert_equal_to_table(model, dense, tmp_path / "p.csv")
    if job == "ridge":
        assert dense @ [model.weights()[1 + c * step] for c in range(6)] + model.bias == pytest.approx(model.predict(matrix))


def write_idx(path, array):
    path.write_bytes(gzip.compress(bytes([0, 0, 8, array.ndim]) + np.array(array.shape, ">u4").tobytes() + array.astype(np.uint8).tobytes()))


def test_images_and_sequences(pstrain, tmp_path):
    random = np.random.default_rng(4)
    images = random.integers(0, 256, (40, 6, 6))
    write_idx(tmp_path / "x-images-idx3-ubyte.gz", images)
    write_idx(tmp_path / "x-labels-idx1-ubyte.gz", random.integers(0, 3, 40))
    pstrain("cnn --data x-images-idx3-ubyte.gz --gradients 3 --output m.h5")
    pstrain("--predict m.h5 --data x-images-idx3-ubyte.gz --output p.csv")
    assert_equal_to_table(superstep.load_model(tmp_path / "m.h5"), images / 255, tmp_path / "p.csv")

    tokens = pd.DataFrame(random.integers(0, 3, (20, 4)), columns=list("abcd"))
    tokens.to_csv(tmp_path / "tokens.csv", index=False)
    pstrain("transformer --data synthetic:sequences,rows=64,length=4,classes=3 --width 8 --gradients 3 --output m.h5")
    pstrain("--predict m.h5 --data tokens.csv --output p.csv")
    assert_equal_to_table(superstep.load_model(tmp_path / "m.h5"), tokens.to_numpy(), tmp_path / "p.csv")


def test_refusals_and_warnings(pstrain, tmp_path):
    frame = make_frame()
    frame.to_csv(tmp_path / "rows.csv", index=False)
    pstrain("fm --data rows.csv --label flag --ignore target,kind --output m.h5")
    model = superstep.load_model(tmp_path / "m.h5")
    for call, reason in ((lambda: model.predict(frame.drop(columns="size")), "no column 'size'"),
                         (lambda: model.predict(np.zeros((2, 3))), "rows of 4 features"),
                         (lambda: model.predict(frame.assign(size="big")), "row 0: column 'size': 'big' is not a number"),
                         (model.weights, "this is fm"), (lambda: superstep.load_model(tmp_path / "rows.csv"), "rows.csv")):
        with pytest.raises(superstep.InputError, match=reason):
            call()
    with pytest.raises(superstep.InputError, match="'town': 600 of 600 rows have a category that training has not seen"):
        model.predict(frame.assign(town="Wien"))
    assert len(superstep.load_model(tmp_path / "m.h5", new_categories=["town"]).predict(frame.assign(town="Wien"))) == 600


@pytest.mark.parametrize("job", ["logistic --label flag", "mlp --label target --loss squared", "mlp --label kind --table sparse"])
def test_texts_amounts_and_outliers(job, pstrain, tmp_path):
    frame = make_frame()
    frame["note"] = [f"Order {i} was {'Fine' if flag > 0 else 'late'}, said the buyer" for i, flag in enumerate(frame["flag"])]
    frame["price"] = [f"${900 + 3.17 * i:,.2f}" for i in range(600)]
    frame.loc[3, "time"] = 1e15
    frame.to_csv(tmp_path / "rows.csv", index=False)
    pstrain(f"{job} --data rows.csv --word-pairs --output m.h5")
    pstrain("--predict m.h5 --data rows.csv --output p.csv")
    model = superstep.load_model(tmp_path / "m.h5")
    assert list(model.limits) == ["time"]
    with pytest.raises(superstep.InputError, match="is not a number in"):
        model.predict(frame.assign(price="£950.00"))
    assert_equal_to_table(model, frame, tmp_path / "p.csv")


def test_the_factors_give_the_score(pstrain, tmp_path):
    random = np.random.default_rng(2)
    users, items = random.integers(0, 20, (2, 3000))
    frame = pd.DataFrame({"user": [f"u{user}" for user in users], "item": [f"i{item}" for item in items], "label": 40 + 9 * ((users + items) % 2)})
    frame.to_csv(tmp_path / "rows.csv", index=False)
    pstrain("fm --loss squared --data rows.csv --output m.h5")
    model = superstep.load_model(tmp_path / "m.h5")
    vectors = model.factors_of("item")
    scores = [model.weight_of("user", user) + model.weight_of("item", item) + model.factors_of("user", user) @ vectors[item]
              for user, item in zip(frame["user"], frame["item"], strict=True)]
    assert np.ptp(model.predict(frame) - scores) < 1e-3  # only the bias is left
    assert not model.factors_of("user", "nobody").any()


def test_categories_that_pandas_has_converted(pstrain, tmp_path):
    for texts, outcome in ((["02134", "10115", "7"], None), (["TRUE", "FALSE", ""], None), (["a", "b", "NA"], None),
                           (["1.1", "1.10", "2"], pytest.raises(superstep.InputError, match="dtype=str")),
                           (["a", "NA", "None"], pytest.raises(superstep.InputError, match="dtype=str"))):
        (tmp_path / "rows.csv").write_text("c,label\n" + "".join(f"{text},{10 * i}\n" for i, text in enumerate(texts)) * 20)
        pstrain("ridge --data rows.csv --categories c --output m.h5")
        pstrain("--predict m.h5 --data rows.csv --output p.csv")
        model = superstep.load_model(tmp_path / "m.h5")
        assert_equal_to_table(model, pd.read_csv(tmp_path / "rows.csv", dtype=str, keep_default_na=False), tmp_path / "p.csv")
        if outcome is None:
            assert_equal_to_table(model, pd.read_csv(tmp_path / "rows.csv"), tmp_path / "p.csv")
        else:
            with outcome:
                model.predict(pd.read_csv(tmp_path / "rows.csv"))


def test_parquet(pstrain, tmp_path):
    pytest.importorskip("pyarrow")
    frame = make_frame().drop(columns=["target", "kind"])
    frame.to_csv(tmp_path / "rows.csv", index=False)
    frame.assign(id=np.arange(len(frame), dtype=np.int32)).to_parquet(tmp_path / "rows.parquet")
    pstrain("logistic --data rows.csv --label flag --output m.h5")
    if "Arrow" in superstep_cli.run("pstrain", "inspect", "--data", tmp_path / "rows.parquet", "--label", "flag").err:
        pytest.skip("this build has no Arrow")
    model = superstep.load_model(tmp_path / "m.h5")
    for data, first in ("rows.parquet", ["id"]), ("rows.csv", []):
        pstrain(f"--predict m.h5 --data {data} --carry size,town --output p.parquet")
        table = pd.read_parquet(tmp_path / "p.parquet")
        assert list(table) == [*first, "size", "town", "predicted", "probability_-1", "probability_1"]
        assert table["size"].equals(frame["size"]) and table["predicted"].tolist() == model.predict(frame).tolist()
    arrow = pytest.importorskip("pyarrow.parquet").read_table(tmp_path / "rows.parquet")
    assert model.predict_proba(arrow)[:, 1] == pytest.approx(table["probability_1"].to_numpy())
    frame.assign(flag=frame["flag"] > 0).to_csv(tmp_path / "rows.csv", index=False)
    pstrain("logistic --data rows.csv --label flag --output m.h5")
    pstrain("--predict m.h5 --data rows.csv --output p.parquet")
    assert pd.read_parquet(tmp_path / "p.parquet")["predicted"].equals(table["predicted"] > 0)


def test_the_models_of_all_releases(pstrain, tmp_path):
    """On random rows, written as each kind of model reads them."""
    folder = superstep_cli.real_data()
    archives = sorted((folder.parent / "released").glob("*/data.tar.xz")) if folder else []
    if not archives:
        pytest.skip("no stored data of the releases")
    random, count = np.random.default_rng(5), 0
    trained_on = ("pairs.csv", "words.csv", "mixed.csv", "mixed-2.csv", "classes-2.csv")
    left_out = ("sage.h5", "standard.h5", "vectors.h5")  # networks of graphlearn, and a model whose rows only Parquet can hold
    for archive in archives:
        with tarfile.open(archive) as files:
            names = [name for name in files.getnames() if "models/" in name and name.endswith(".h5")]
            stored = [files.extractfile(name).read() for name in names if not name.endswith(left_out)]
            tables = [pd.read_csv(files.extractfile(member)) for member in files if member.name.endswith(trained_on)]
        for content in stored:
            (tmp_path / "m.h5").write_bytes(content)
            model = superstep.load_model(tmp_path / "m.h5")
            fitting = [table for table in tables if model.features and set(model.features) <= set(table)]
            if fitting:
                rows, data = fitting[0], "rows.csv"
                rows.to_csv(tmp_path / data, index=False)
            else:
                rows, data = random.integers(0, 2, (9, len(model.features) or model._facts["inputs"])), "rows.svm"
                first = model._facts["first_index"]
                if model.kind in ("cnn", "transformer"):
                    pd.DataFrame(rows).add_prefix("c").to_csv(tmp_path / (data := "rows.csv"), index=False)
                else:
                    (tmp_path / data).write_text("".join("0" + "".join(f" {c + first}:1" for c in row.nonzero()[0]) + "\n" for row in rows))
            pstrain(f"--predict m.h5 --data {data} --output p.csv")
            assert_equal_to_table(model, rows, tmp_path / "p.csv")
            count += 1
    assert count >= len(archives)
