from __future__ import annotations

import os
from pathlib import Path

import pytest

from tributary_fl import _workdir


@pytest.fixture(autouse=True)
def read_only(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    # Tests may run as root, whom no mode stops.
    monkeypatch.setattr(os, "access", lambda path, _: Path(path).name == "writable")
    monkeypatch.setattr(_workdir, "MAX_ENTRIES", 20)
    monkeypatch.chdir(tmp_path)


def test_recreates_folders_but_links_large_writable_and_mounted_ones(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(os.path, "ismount", lambda path: path.name == "mount")
    for folder in ("checkpoints/best", "writable", "mount", *(f"big/{i}" for i in range(30))):
        Path(folder).mkdir(parents=True)
    Path("loop").symlink_to(".")
    Path("checkpoints/old").write_text("kept")
    _workdir.enter_writable_directory()
    Path("checkpoints/best/new").write_text(Path("checkpoints/old").read_text())
    assert not (tmp_path / "checkpoints/best/new").exists()
    assert {path.name for path in Path().iterdir() if path.is_symlink()} == {"big", "loop", "mount", "writable"}
    assert f"stay read-only, such as {tmp_path / 'big'}" in capsys.readouterr().err


def test_stays_in_a_huge_directory(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    for i in range(21):
        Path(str(i)).touch()
    _workdir.enter_writable_directory()
    assert Path.cwd() == tmp_path
    assert "stays read-only" in capsys.readouterr().err
