"""Runs the dry run in a subprocess, because it changes the environment and adds an audit hook that is never removed."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

from conftest import SOURCE

PYPROJECT = '[tool.flwr.app.components]\nserverapp = "both:server"\nclientapp = "both:client"\n'
APP = """
import os, subprocess, sys
from pathlib import Path
import numpy as np
from flwr.app import ArrayRecord, ConfigRecord
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg

client, server, home = ClientApp(), ServerApp(), Path.home()

@server.main()
def main(grid, context):
    config = ConfigRecord({
        "read": (home / "results/model").read_text(),
        "cached": os.listdir(home / ".keras"),
        "path": str(home / "results"),
        "packages": subprocess.getoutput(f"{sys.executable} -m site --user-base"),
    })
    FedAvg(fraction_evaluate=0).start(grid, ArrayRecord([np.zeros(2)]), 1, train_config=config)
    (home / "results/model").write_text("made up")
    with open(home / ".hidden/model", "a") as file:
        file.write("made up")
    subprocess.run("echo made up > ~/native/model", shell=True, check=True)
    (home / ".cache/download").write_text("new")
"""


def test_a_dry_run_keeps_the_results_in_the_home_directory_and_shares_its_caches(tmp_path: Path) -> None:
    home, scratch = tmp_path / "user", tmp_path / "scratch"
    results = [home / name / "model" for name in ("results", ".hidden", "native")]
    files = {scratch / "app/pyproject.toml": PYPROJECT, scratch / "app/both.py": APP}
    for path, text in {**dict.fromkeys([*results, home / ".keras/a", home / ".cache/b"], "real"), **files}.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    modules = os.pathsep.join([str(SOURCE), *sys.path])
    environment = {"PATH": os.defpath, "HOME": str(home), "PYTHONPATH": modules}
    command = [sys.executable, "-m", "tributary_fl.flower.record", "app", "--out=."]
    subprocess.run(command, cwd=scratch, env=environment, check=True)
    report = json.loads((scratch / "report.json").read_text())
    assert "problem" not in report
    seen = {key: json.loads(report["configs"][0][f"train {key}"]) for key in ("read", "cached", "path", "packages")}
    assert seen == {"read": "real", "cached": ["a"], "path": f"{home}/results", "packages": f"{home}/.local"}
    assert [path.read_text() for path in results] == ["real"] * 3
    assert (home / ".cache/download").read_text() == "new"
