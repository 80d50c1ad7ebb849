"""embed() and classify() on Zachary's karate club."""

import os
import re

import numpy as np
import pytest
import superstep
import superstep_cli

nx, pd = pytest.importorskip("networkx"), pytest.importorskip("pandas")
CLUB = nx.karate_club_graph()
SIDES = [CLUB.nodes[v]["club"] for v in CLUB]


def club():
    return superstep.Graph.from_arrays(*np.array(CLUB.edges).T, directed=False)


def test_vectors_and_a_warm_start():
    result = club().embed(dimensions=6, walks=50)
    vectors = result["vector"] / np.linalg.norm(result["vector"], axis=1, keepdims=True)
    assert vectors.shape == (34, 6)
    assert np.mean((vectors @ vectors[0] > vectors @ vectors[33]) == (np.array(SIDES) == SIDES[0])) > 0.9
    earlier = result.to_pandas().rename(index={5: 99})
    again = club().embed(values=earlier, walks=1, learning_rate=1e-9)["vector"]
    assert np.delete(again, 5, 0) == pytest.approx(np.delete(result["vector"], 5, 0), abs=2e-6)


def test_classes_from_a_frame_and_from_a_file(tmp_path):
    frame = pd.DataFrame(np.eye(34)).assign(side=SIDES, split=["train", *["test"] * 32, "train"])
    result = club().classify(vertices=frame, label="side")
    assert result.report["test_accuracy"] > 0.9
    assert np.mean(result["predicted"][1:33] == np.array(SIDES[1:33])) == result.report["test_accuracy"]
    frame.to_csv(tmp_path / "vertices.csv", index_label="id")
    np.savetxt(tmp_path / "edges.txt", CLUB.edges, "%d")
    graph = superstep.Graph.read(tmp_path / "edges.txt", vertices=tmp_path / "vertices.csv", directed=False)
    assert graph.classify(label="side").to_dict() == result.to_dict()
    with pytest.raises(superstep.InputError, match="no column 'label'"):
        club().classify(vertices=frame)
    with pytest.raises(superstep.InputError, match="needs a table of vertices"):
        club().classify()


def test_words_gaps_and_a_saved_network(tmp_path):
    frame = pd.DataFrame({"age": np.where(np.arange(34) % 6, 1e9 + np.arange(34), np.nan), "side": SIDES,
                          "town": [side[0] if v % 4 else None for v, side in enumerate(SIDES)]})
    frame.loc[1::2, "side"] = "NA"
    result = club().classify(vertices=frame, label="side", save_model=tmp_path / "net.h5")
    assert np.mean(result["predicted"] == np.array(SIDES)) > 0.9
    assert club().classify(vertices=frame[["town", "age"]], model=tmp_path / "net.h5").to_pandas().equals(result.to_pandas())
    frame.to_csv(tmp_path / "vertices.csv", index_label="id")
    np.savetxt(tmp_path / "edges.txt", CLUB.edges, "%d")
    graph = superstep.Graph.read(tmp_path / "edges.txt", vertices=tmp_path / "vertices.csv", directed=False)
    assert graph.classify(label="side").to_pandas().equals(result.to_pandas())


def test_the_guide_from_a_graph_to_classes_neighbours_and_links(python, tmp_path):
    page = (superstep_cli.REPOSITORY / "docs/guides/graph_learning.md").read_text(encoding="utf-8")

    def code(language):
        return "".join(re.findall(rf"^```{language}\n(.*?)^```", page, re.DOTALL | re.MULTILINE))

    ended = superstep_cli.run("/bin/bash", "-ec", code("bash"), cwd=tmp_path, environment={"PATH": f"{superstep_cli.BIN}:{os.environ['PATH']}"})
    assert ended.code == 0, str(ended)
    clubs = pd.read_csv(tmp_path / "results/again.csv")
    assert (clubs["predicted"] == [("chess", "rowing", "choir")[int(name[1:]) % 3] for name in clubs["id"]]).mean() > 0.9
    checks = "assert all(int(name[1:]) % 3 == 0 for name in nearest.index) and links.score[0] > links.score[1]"
    python("-c", code("python") + checks)
