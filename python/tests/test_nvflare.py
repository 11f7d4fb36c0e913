from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from textwrap import dedent
from types import SimpleNamespace
from typing import TypeAlias

import numpy as np
import pytest
from conftest import END, SOURCE, Tributary
from nvflare.app_opt.tf.utils import flat_layer_weights_dict
from nvflare.client import api
from safetensors.numpy import save_file

from tributary_fl import _loop, _process
from tributary_fl.nvflare import _rerun
from tributary_fl.nvflare.__main__ import main

Capture: TypeAlias = pytest.CaptureFixture[str]
Run = Callable[..., str]
TRAINED = {"samples": 1, "metrics": {}}
SKIPPED = {"samples": 0, "metrics": {}}
RECEIVE = "params = flare.receive().params"
IMPORT_UNFLAT = "from nvflare.app_opt.tf.utils import unflat_layer_weights_dict as unflat"
ALWAYS_TRAINS = """
while flare.is_running():
    flare.send(flare.FLModel(params=flare.receive().params, metrics={"accuracy": 50}))
"""


@pytest.fixture
def run(tributary: Tributary, monkeypatch: pytest.MonkeyPatch, capsys: Capture) -> Run:
    # This file's own import must not count as the script's.
    monkeypatch.delitem(sys.modules, "nvflare.app_opt.tf.utils")
    # A loop stands in for the exit and the exec, which would import NVFlare again for each run.
    at_exit: list[Callable[[], None]] = []
    monkeypatch.setattr(_rerun, "atexit", SimpleNamespace(register=at_exit.append))
    monkeypatch.setattr(os, "execve", lambda _file, _arguments, environment: os.environ.update(environment))

    def run_script(body: str, *options: str) -> str:
        Path("client.py").write_text(f"import nvflare.client as flare\nflare.init()\n{dedent(body)}")
        with pytest.raises(SystemExit, match="client.py ended before it received a task"):
            while True:
                monkeypatch.setattr(sys, "argv", ["nvflare", *options, "client.py", "--evaluate", "own"])
                monkeypatch.setattr(_loop, "_current", None)
                _process.warnings.clear()
                api.context_dict.clear()
                api.default_context = None
                main()
                at_exit.pop()()
        captured = capsys.readouterr()
        return captured.out + captured.err

    return run_script


def test_gives_the_script_its_arguments_site_and_settings(tributary: Tributary, run: Run) -> None:
    tributary.offer("train", config={"mode": "fast"}, learningRate=0.5, epochs=1, defaulted=["epochs"])
    log = run("""
        import sys
        info, model = flare.system_info(), flare.receive()
        print(sys.argv[1:], info["site_name"], model.current_round, model.total_rounds, model.meta, __name__)
        flare.send(model)
    """)
    assert "['--evaluate', 'own'] edge-a 1 5 {'learning_rate': 0.5, 'mode': 'fast'} __main__" in log


@pytest.mark.parametrize(("key", "warnings"), [("mode", []), ("mu", ["KeyNotSent", "KeyNotSent:mu"])])
def test_warns_of_a_key_that_the_meta_lacks(tributary: Tributary, run: Run, key: str, warnings: list[str]) -> None:
    tributary.offer("train", config={"mode": "fast"}, round=1)
    log = run(f"""
        model = flare.receive()
        model.meta.get({key!r}, 0)
        flare.send(model)
    """)
    assert tributary.warnings == [warnings]
    assert ("client.py:5 asks for 'mu', which was not sent" in log) == bool(warnings)


def test_adds_a_diff_to_the_global_model(tributary: Tributary, run: Run) -> None:
    tributary.offer("train")
    run("""
        from nvflare.client.tracking import SummaryWriter
        w = flare.receive().params["w"]
        w *= 3
        for loss in (0.75, 0.25):
            SummaryWriter().add_scalar("loss", loss)
        flare.send(flare.FLModel(params={"w": w}, params_type="DIFF", meta={"NUM_STEPS_CURRENT_ROUND": 6}))
    """)
    assert tributary.output() == {"w": [4, 8], "b": [10, 20], "count": 7}
    assert tributary.results == [{"samples": 6, "steps": 6, "metrics": {"loss": 0.25}}]


def offer_layers(tributary: Tributary, *without: str) -> None:
    """The names are sorted as text, so `rnn_nvf_10` comes before `rnn_nvf_2`."""
    layers = {"dense": [np.array([1.0]), np.array([2.0])], "rnn": [np.array([float(i)]) for i in range(11)]}
    tensors = flat_layer_weights_dict(layers)
    save_file(tensors, tributary.folder / "layers")
    tributary.offer("train", parameters="layers", names=sorted(set(tensors) - set(without)), ordered=False)


@pytest.mark.parametrize(("kind", "factor"), [("FULL", 2), ("DIFF", 3)])
def test_exchanges_a_list_for_each_keras_layer(tributary: Tributary, run: Run, kind: str, factor: int) -> None:
    offer_layers(tributary)
    log = run(f"""
        layers = flare.receive().params
        print([int(array[0]) for array in layers["rnn"]])
        doubled = {{name: [2 * array for array in arrays] for name, arrays in layers.items()}}
        flare.send(flare.FLModel(params={{**doubled, "dropout": []}}, params_type="{kind}"))
    """)
    assert str(list(range(11))) in log
    rnn = {f"rnn_nvf_{i}": [factor * i] for i in range(11)}
    assert tributary.output() == {"dense_nvf_0": [factor], "dense_nvf_1": [2 * factor], **rnn}


def test_a_script_that_makes_the_lists_itself_gets_tensors(tributary: Tributary, run: Run) -> None:
    offer_layers(tributary)
    run("""
        from nvflare.app_opt.tf import utils
        layers = utils.unflat_layer_weights_dict(flare.receive().params)
        flare.send(flare.FLModel(params=utils.flat_layer_weights_dict({"dense": layers["dense"]})))
    """)
    assert tributary.output() == {"dense_nvf_0": [1], "dense_nvf_1": [2]}


@pytest.mark.parametrize("imports", [f"{RECEIVE}; {IMPORT_UNFLAT}", f"from conversion import unflat; {RECEIVE}"])
def test_finds_a_conversion_under_another_name(tributary: Tributary, run: Run, imports: str) -> None:
    offer_layers(tributary)
    Path("conversion.py").write_text(IMPORT_UNFLAT)
    run(f"""
        {imports}
        flare.send(flare.FLModel(params={{"dense_nvf_0": unflat(params)["dense"][0]}}))
    """)
    assert tributary.output() == {"dense_nvf_0": [1]}


def test_rejects_what_does_not_fit_the_keras_format(tributary: Tributary, run: Run) -> None:
    tributary.offer("train")
    offer_layers(tributary, "dense_nvf_0")
    offer_layers(tributary)
    log = run('flare.send(flare.FLModel(params={"w": flare.receive().params["dense"][0]}))', "--exchange=keras")
    assert tributary.results == [{"error": "ModelMismatch"}] * 3
    assert "the model has 'w'" in log and "'dense' has the arrays [1]" in log and "pass --exchange numpy" in log


@pytest.mark.parametrize(("option", "evaluated"), [("auto", False), ("never", False), ("always", True)])
def test_a_script_that_ignores_the_kind(tributary: Tributary, run: Run, option: str, evaluated: bool) -> None:
    tributary.offer("evaluate", "train")
    log = run(ALWAYS_TRAINS, "--evaluate", option)
    sent = {"samples": 1, "metrics": {"accuracy": 50}}
    assert tributary.results == [sent if evaluated else SKIPPED, {**sent, "beforeTraining": ["accuracy"]}]
    assert ("evaluate reply are dropped" if evaluated else "gets no evaluate tasks") in log


@pytest.mark.parametrize("peek", ["flare.receive()", "flare.is_running() and flare.receive()"])
def test_a_script_may_receive_before_its_loop(tributary: Tributary, run: Run, peek: str) -> None:
    tributary.offer("train", "train")
    run(peek + ALWAYS_TRAINS)
    assert tributary.results == [{"samples": 1, "metrics": {"accuracy": 50}, "beforeTraining": ["accuracy"]}] * 2


def test_only_the_metrics_of_the_reply_describe_the_received_model(tributary: Tributary, run: Run) -> None:
    tributary.offer("train")
    run("""
        from nvflare.client.tracking import SummaryWriter
        model = flare.receive()
        SummaryWriter().add_scalar("epsilon", 3)
        flare.send(flare.FLModel(params=model.params, metrics={"accuracy": 0.5}))
    """)
    metrics = {"epsilon": 3, "accuracy": 0.5}
    assert tributary.results == [{"samples": 1, "metrics": metrics, "beforeTraining": ["accuracy"]}]


TRAINS_ONCE = "flare.send(flare.receive())"
FAILS_IN_ROUND_1 = """
while flare.is_running():
    model = flare.receive()
    assert model.current_round != 1
    flare.send(model)
"""


@pytest.mark.parametrize(
    ("body", "rounds", "warned"),
    [
        (ALWAYS_TRAINS, [1, 2, 4], [False, False, False]),
        (ALWAYS_TRAINS, [2, 3], [True, True]),
        (TRAINS_ONCE, [1, 2, 3], [False, False, False]),
        (TRAINS_ONCE, [2, 3], [True, True]),
        (f"{TRAINS_ONCE}\n{TRAINS_ONCE}", [1, 2, 3], [False, False, True]),
        (FAILS_IN_ROUND_1, [1, 2, 3], [False, False, True]),
    ],
)
def test_warns_if_the_script_misses_round_0(
    tributary: Tributary, run: Run, body: str, rounds: list[int], warned: list[bool]
) -> None:
    for number in rounds:
        tributary.offer("train", round=number)
    log = run(body)
    assert tributary.warnings == [["MissedFirstRound"] if each else [] for each in warned]
    assert log.count("skips any setup of round 0") == any(warned)


def test_rounds_a_fractional_weight(tributary: Tributary, run: Run) -> None:
    tributary.offer("train", "train")
    log = run("""
        for steps in (12.75, 0.25, None):
            flare.send(flare.FLModel(params=flare.receive().params, meta={"NUM_STEPS_CURRENT_ROUND": steps}))
    """)
    assert tributary.results == [{"samples": count, "steps": count, "metrics": {}} for count in (13, 1)]
    assert log.count("NUM_STEPS_CURRENT_ROUND is not a whole number") == 1


@pytest.mark.usefixtures("no_automatic_collection")
def test_frees_the_garbage_of_each_task(tributary: Tributary, run: Run) -> None:
    tributary.offer("train")
    log = run("""
        import argparse, weakref
        model, cycle = flare.receive(), argparse.Namespace()
        cycle.own, reference = cycle, weakref.ref(cycle)
        del cycle
        flare.send(model)
        print("left:", reference())
    """)
    assert "left: None" in log


def test_a_chain_of_conditions_takes_one_branch_for_each_task(tributary: Tributary, run: Run) -> None:
    tributary.offer("evaluate", "train", "evaluate")
    run("""
        while flare.is_running():
            model = flare.receive()
            if flare.is_train():
                flare.send(model)
            if flare.is_evaluate():
                flare.send(flare.FLModel(metrics={"loss": 2}, meta={"samples": 9}))
    """)
    evaluated = {"samples": 9, "metrics": {"loss": 2}}
    assert tributary.results == [evaluated, TRAINED, evaluated]


@pytest.mark.parametrize(
    "body",
    [
        "while flare.is_running():\n  model = flare.receive()\n  if flare.is_train(): flare.send(model)",
        "while flare.is_running():\n  if flare.is_train(): flare.send(flare.receive())",
        "model = flare.receive()\nif flare.is_train(): flare.send(model)",
        "if flare.is_train(): flare.send(flare.receive())",
        "with flare.init():\n  model = flare.receive()\n  if flare.is_train(): flare.send(model)\nraise SystemExit(0)",
    ],
)
def test_a_script_that_skips_a_task_or_ends_gets_the_next(tributary: Tributary, run: Run, body: str) -> None:
    tributary.offer("evaluate", "train", "train")
    assert END in run(body, "--evaluate=always")
    assert tributary.results == [SKIPPED, TRAINED, TRAINED]


@pytest.mark.parametrize(
    ("statement", "code", "logged"),
    [
        ("raise MemoryError", "OutOfMemory", "Traceback"),
        ("raise SystemExit(3)", "Failed", "exited with 3"),
        ("continue", "Failed", "sent no reply to the train task"),
        ("model = flare.FLModel(metrics={})", "Failed", "has no params"),
    ],
)
def test_an_error_fails_only_its_task(tributary: Tributary, run: Run, statement: str, code: str, logged: str) -> None:
    tributary.offer("train", round=1)
    tributary.offer("train")
    log = run(f"""
        while flare.is_running():
            model = flare.receive()
            if model.current_round == 0:
                {statement}
            flare.send(model)
    """)
    assert tributary.results == [{"error": code}, TRAINED]
    assert logged in log


def test_each_run_has_a_new_interpreter_and_keeps_an_unreceived_task(tributary: Tributary) -> None:
    tributary.offer("train", "train")
    script = """
        import atexit, multiprocessing, nvflare.client as flare
        multiprocessing.set_start_method("spawn")
        atexit.register(print, "cleaned up")
        flare.init()
        flare.send(flare.receive())
        unclosed = open("runs", "a")
        unclosed.write("x")
        flare.is_running()
    """
    Path("client.py").write_text(dedent(script))
    command = [sys.executable, "-m", "tributary_fl.nvflare", "client.py"]
    environment = {**os.environ, "PYTHONPATH": str(SOURCE)}
    ended = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=120)
    assert tributary.results == [TRAINED, TRAINED], ended.stderr
    assert (ended.stdout, Path("runs").read_text()) == ("cleaned up\n" * 3, "xx")
    assert ended.stderr.count("see --exchange") == 1


def test_does_not_repeat_a_script_that_takes_no_task(tributary: Tributary, run: Run) -> None:
    assert run("print('started')") == "started\n"
    assert tributary.requests == []


def test_leaves_a_read_only_directory(
    tributary: Tributary, run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Tests may run as root, whom no mode stops.
    monkeypatch.setattr(os, "access", lambda *_: False)
    Path("settings").write_text("kept")
    tributary.offer("train")
    run("""
        with open("settings") as settings, open("checkpoint", "a") as checkpoint:
            checkpoint.write(settings.read())
        flare.send(flare.receive())
    """)
    assert Path("checkpoint").read_text() == "kept" * 2
    assert not (tmp_path / "checkpoint").exists()
