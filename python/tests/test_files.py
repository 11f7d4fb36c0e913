from __future__ import annotations

import json
import zipfile
from pathlib import Path
from typing import Any

import ml_dtypes
import numpy as np
import pytest
import tomli
from conftest import SOURCE
from flit_core import buildapi
from safetensors import safe_open
from safetensors.numpy import load_file

from tributary_fl import save
from tributary_fl import _process
from tributary_fl._files import replacing, to_array
from tributary_fl._frameworks import TESTED_VERSIONS, prepare_framework

GRID = np.arange(6, dtype=np.float32).reshape(2, 3)


def describe(path: Path) -> Any:
    with safe_open(path, "np") as file:
        return json.loads(file.metadata()["tributary.tensors"])


@pytest.mark.parametrize(
    "array",
    [GRID.T, GRID[:, ::-2], GRID.astype(">f4"), GRID.astype(ml_dtypes.bfloat16), GRID[:0], GRID > 2, np.int64(3)],
)
def test_keeps_values_and_shape(tmp_path: Path, array: Any) -> None:
    save({"x": array}, tmp_path / "model")
    stored = load_file(tmp_path / "model")["x"]
    assert (stored.shape, stored.tolist()) == (array.shape, array.tolist())


def test_does_not_copy_a_contiguous_array() -> None:
    assert np.shares_memory(to_array("x", GRID), GRID)


def test_records_order_and_roles(tmp_path: Path) -> None:
    tensors = {name: GRID.copy() for name in "zam"}
    save(tensors, tmp_path / "model", tied={"a": "z"}, frozen=["z"], buffers=["m"])
    expected = {"version": 1, "names": ["z", "a", "m"], "tied": {"a": "z"}, "frozen": ["z"], "buffers": ["m"]}
    assert describe(tmp_path / "model") == expected
    assert sorted(load_file(tmp_path / "model")) == ["m", "z"]


def test_ties_only_arrays_that_are_the_same_memory(tmp_path: Path) -> None:
    square = GRID[:, :2]
    others = {"copy": square.copy(), "transposed": square.T, "row": square[0], "e": GRID[:0], "f": GRID[:0]}
    save({"embed": square, "head": square.view(), **others}, tmp_path / "model", frozen=["head"])
    described = describe(tmp_path / "model")
    assert (described["tied"], described["frozen"]) == ({"head": "embed"}, ["embed"])
    assert set(load_file(tmp_path / "model")) == {"embed", *others}


def test_a_given_tie_never_points_to_a_detected_one(tmp_path: Path) -> None:
    save([GRID, GRID, GRID.copy()], tmp_path / "model", tied={"2": "1"})
    assert describe(tmp_path / "model")["tied"] == {"1": "0", "2": "0"}


def test_numbers_a_list(tmp_path: Path) -> None:
    save([GRID.copy() for _ in range(11)], tmp_path / "model")
    assert describe(tmp_path / "model") == {"version": 1, "names": [str(i) for i in range(11)]}


@pytest.mark.parametrize(
    ("tensors", "options", "message"),
    [
        ({}, {}, "tensors is empty"),
        ({"x": np.array(["text"])}, {}, "tensor 'x' has the type"),
        ({"x": GRID}, {"frozen": ["y"]}, "frozen has 'y'"),
        ({"x": GRID, "y": GRID + 1}, {"tied": {"y": "x"}}, "must have the same values"),
    ],
)
def test_refuses_wrong_weights(tmp_path: Path, tensors: Any, options: Any, message: str) -> None:
    with pytest.raises((TypeError, ValueError), match=message):
        save(tensors, tmp_path / "model", **options)
    assert list(tmp_path.iterdir()) == []


def test_a_failed_write_leaves_the_old_file(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("old")
    with pytest.raises(OSError), replacing(tmp_path / "file") as partial:
        partial.write_text("ne")
        raise OSError("the disk is full")
    assert [path.read_text() for path in tmp_path.iterdir()] == ["old"]


def test_the_wheel_has_every_source_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(SOURCE.parent)
    with zipfile.ZipFile(tmp_path / buildapi.build_wheel(str(tmp_path))) as wheel:
        packed = {name for name in wheel.namelist() if name.startswith("tributary_fl/")}
    assert packed == {str(path.relative_to(SOURCE)) for path in SOURCE.rglob("*.py")} | {"tributary_fl/py.typed"}


def test_the_extras_accept_the_oldest_tested_version_and_all_later_ones() -> None:
    extras = tomli.loads((SOURCE.parent / "pyproject.toml").read_text())["project"]["optional-dependencies"]
    assert extras["flower"] == ["flwr>=" + TESTED_VERSIONS["flwr"][0]]
    assert extras["nvflare"] == ["nvflare>=" + TESTED_VERSIONS["nvflare"][0]]


@pytest.mark.parametrize("installed", ["1.22.0", "1.26.1", "1.47.0"])
def test_accepts_a_tested_version(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], installed: str
) -> None:
    monkeypatch.setattr("importlib.metadata.version", lambda _: installed)
    prepare_framework("flwr", allow_untested=False)
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize(("package", "installed"), [("flwr", "1.47.1"), ("flwr", "1.100.0"), ("nvflare", "2.10.0")])
@pytest.mark.parametrize(("allow_untested", "codes"), [(False, {"UntestedVersion"}), (True, set())])
def test_a_newer_version_warns_unless_the_flag_accepts_it(
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    package: str,
    installed: str,
    allow_untested: bool,
    codes: set[str],
) -> None:
    monkeypatch.setattr("importlib.metadata.version", lambda _: installed)
    monkeypatch.setattr(_process, "warnings", set())
    prepare_framework(package, allow_untested)
    assert _process.warnings == codes
    assert f"{package} {installed} is installed, but this adapter is tested only with" in capsys.readouterr().err


def test_an_older_nvflare_needs_the_flag(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setattr("importlib.metadata.version", lambda _: "2.8.0")
    with pytest.raises(SystemExit, match="only with 2.9.0: pip install nvflare==2.9.0, or pass --allow-untested"):
        prepare_framework("nvflare", allow_untested=False)
    prepare_framework("nvflare", allow_untested=True)
    assert "tested only with 2.9.0" in capsys.readouterr().err


@pytest.mark.parametrize("installed", ["1.21.0", "1.9.0"])
@pytest.mark.parametrize("allow_untested", [False, True])
def test_names_the_oldest_flower(monkeypatch: pytest.MonkeyPatch, installed: str, allow_untested: bool) -> None:
    monkeypatch.setattr("importlib.metadata.version", lambda _: installed)
    with pytest.raises(SystemExit, match="the oldest supported is 1.22.0"):
        prepare_framework("flwr", allow_untested)


def test_refuses_a_model(tmp_path: Path) -> None:
    model: Any = type("Module", (), {"state_dict": dict})()
    with pytest.raises(TypeError, match="pass its state_dict"):
        save(model, tmp_path / "model.safetensors")
