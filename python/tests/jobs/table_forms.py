"""Seeded random tables, each written in a random form and dialect, give the graph that they hold.

Usage: table_forms.py ROUNDS. Parquet and Arrow take part where pyarrow and the build have them.
"""

import bz2
import csv
import gzip
import io
import lzma
import pathlib
import random
import sys
import warnings

import superstep
from superstep import Graph, InputError

try:
    import pyarrow as pa
    import pyarrow.parquet
except ImportError:
    pa = None

warnings.simplefilter("error")


def build_has_arrow():
    try:
        Graph.generate("chain:n=2").wcc(output="probe.parquet")
    except InputError:
        return False
    return True


def random_ids(draw, kind):
    if kind == "unsigned":
        return [draw.getrandbits(draw.choice((4, 20, 63))) for _ in range(30)]
    if kind == "signed":
        return [-1] + [draw.getrandbits(draw.choice((4, 63))) * draw.choice((1, -1)) for _ in range(30)]
    letters = "abz09é/" if kind == "words" else "ab0é ,;|\t\"'#%="
    prefix = draw.choice(("v", "https://example.org/v/"))
    return [prefix + "".join(draw.choices(letters, k=draw.randrange(20))) + "x" for _ in range(30)]


def delimited(draw, separator):
    quoting, end = draw.choice((csv.QUOTE_MINIMAL, csv.QUOTE_ALL, csv.QUOTE_NONNUMERIC)), draw.choice(("\n", "\r\n"))

    def write(header, rows):
        text = io.StringIO()
        csv.writer(text, delimiter=separator, quoting=quoting, lineterminator=end).writerows([header, *rows])
        return (draw.choice(("", "\ufeff")) + text.getvalue().removesuffix(draw.choice(("", end)))).encode()

    return write


def listed(draw):
    blank = draw.choice((" ", "\t", "  "))
    return lambda header, rows: "".join(blank.join(map(str, row)) + "\n" for row in [header, *rows]).encode()


def columnar(draw, form, id_type):
    as_dictionary = draw.random() < 0.3

    def write(header, rows):
        types = {"source": id_type, "target": id_type, "weight": pa.float64(), "note": pa.string(), "kept": pa.int8()}
        columns = {name: pa.array([row[i] for row in rows], types[name]) for i, name in enumerate(header)}
        table = pa.table({**columns, **({"source": columns["source"].dictionary_encode()} if as_dictionary else {})})
        sink = io.BytesIO()
        if form == "parquet":
            pyarrow.parquet.write_table(table, sink, row_group_size=draw.randrange(1, 40), use_dictionary=draw.random() < 0.5,
                                        compression=draw.choice(("none", "snappy", "zstd", "gzip")))
            return sink.getvalue()
        options = pa.ipc.IpcWriteOptions(compression=draw.choice((None, "lz4", "zstd")))
        with (pa.ipc.new_file if form == "arrow" else pa.ipc.new_stream)(sink, table.schema, options=options) as writer:
            writer.write_table(table, draw.randrange(1, 40))
        return sink.getvalue()

    return write


def one_round(seed, forms):
    draw = random.Random(seed)
    form = draw.choice(forms)
    kind = draw.choice(("unsigned", "words") if form == "txt" else ("unsigned", "signed", "words", "awkward"))
    ids = random_ids(draw, kind)
    header = draw.sample(("source", "target", "weight", "note", "kept"), 5)
    records = [{"source": ids[0] if i == 0 else draw.choice(ids), "target": draw.choice(ids), "weight": draw.uniform(0, 10) ** 9,
                "note": "n", "kept": int(i == 0 or draw.random() < 0.8)} for i in range(draw.randrange(1, 120))]
    if form in ("csv", "tsv"):
        write = delimited(draw, "\t" if form == "tsv" else draw.choice(",;|"))
    else:
        write = listed(draw) if form == "txt" else columnar(draw, form, pa.int64() if "signed" in kind else pa.large_string())
    count = draw.choice((1, 1, 2, 7))
    owners = [draw.randrange(count) for _ in records]
    files = {}
    for part in range(count):
        rows = [[record[name] for name in header] for record, owner in zip(records, owners) if owner == part]
        packers = [("", bytes)] + [("", bytes), (".gz", gzip.compress), (".xz", lzma.compress), (".bz2", bz2.compress)] * (form in forms[:3])
        ending, pack = draw.choice(packers)
        files[f"{seed}/k={part % 2}/{part}.{form}{ending}"] = pack(write(header, rows))
    for name, content in files.items() if superstep.rank() == 0 else ():
        pathlib.Path(name).parent.mkdir(parents=True, exist_ok=True)
        pathlib.Path(name).write_bytes(content)
    superstep.barrier()
    edges = Graph.read(draw.choice((str(seed), f"{seed}/*/*", list(files))), weighted=True, where="kept=1", threads=draw.choice((1, 3)),
                       ids="auto" if "signed" in kind else "string").edges().gather()
    found = sorted(zip(edges.vertices.tolist(), edges["to"].tolist(), edges["weight"].tolist()))
    assert found == sorted((r["source"], r["target"], r["weight"]) for r in records if r["kept"]), (seed, form, kind)


FORMS = ["csv", "tsv", "txt"] + ["parquet", "arrow", "arrows"] * (pa is not None and build_has_arrow())
for round_ in range(int(sys.argv[1])):
    one_round(round_, FORMS)
print(" ".join(FORMS))
