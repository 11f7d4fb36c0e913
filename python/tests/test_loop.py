from __future__ import annotations

import json
import signal
import sys
import time
from typing import Any, TypeAlias

import numpy as np
import pytest
from conftest import BROKEN, END, MODEL, Tributary

from tributary_fl import ModelMismatch, Task, current_task, tasks

Capture: TypeAlias = pytest.CaptureFixture[str]


def take(tributary: Tributary, kind: str = "train", **fields: Any) -> Task:
    tributary.offer(kind, **fields)
    return next(tasks())


def test_explains_a_missing_variable(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("TRIBUTARY_TRAINER", raising=False)
    with pytest.raises(RuntimeError, match="TRIBUTARY_TRAINER is not set.*--allow-trainer"):
        tasks()


def test_does_not_wait_for_a_socket_that_can_never_work(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TRIBUTARY_TRAINER", "/" + "x" * 200)
    with pytest.raises(RuntimeError, match="path too long"):
        next(tasks())


def test_reads_a_task(tributary: Tributary) -> None:
    (tributary.folder / "old").write_bytes(b"state")
    task = take(tributary, learningRate=0.5, batchSize=8, state="old")
    assert (task.learning_rate, task.batch_size, task.epochs, task.state()) == (0.5, 8, None, b"state")
    assert list(task.parameters()) == ["w", "b", "count"]
    assert task.parameters()["w"].flags.writeable
    assert current_task() is task


def test_reads_float8_only_with_ml_dtypes(
    tributary: Tributary, monkeypatch: pytest.MonkeyPatch, capsys: Capture
) -> None:
    types = {"a": "F8_E4M3", "b": "F8_E5M2", "c": "F8_E8M0"}
    entries = {name: {"dtype": types[name], "shape": [1], "data_offsets": [i, i + 1]} for i, name in enumerate(types)}
    header = json.dumps(entries).encode()
    (tributary.folder / "global").write_bytes(len(header).to_bytes(8, "little") + header + b"\x3c\xc0\x81")
    task = take(tributary, names=list(types))
    task.done(task.parameters(), samples=1)
    assert tributary.output() == {"a": [1.5], "b": [-2], "c": [4]}

    monkeypatch.setitem(sys.modules, "ml_dtypes", None)
    with take(tributary, names=list(types)) as task:
        task.parameters()
    assert tributary.results[1] == {"error": "ModelMismatch"}
    assert "'a' has the type F8_E4M3, which NumPy lacks: pip install" in capsys.readouterr().err


def test_repeats_calls_until_tributary_answers(tributary: Tributary, monkeypatch: pytest.MonkeyPatch) -> None:
    tributary.close()
    monkeypatch.setattr(time, "sleep", lambda _: tributary.server or tributary.listen())
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    tributary.answers = [(503, None), BROKEN, (204, None)]
    task = take(tributary, "evaluate")
    tributary.answers = [BROKEN, (503, None)]
    assert task.done(samples=3)
    assert tributary.results == [{"samples": 3, "metrics": {}}] * 3


def test_sends_numpy_values_as_json(tributary: Tributary, capsys: Capture) -> None:
    metrics = {"a": np.float32(0.5), "b": np.array([2]), "nan": np.nan, "inf": np.float16("inf"), "text": "x"}
    ratio = {"sum": np.int8(1), "count": 2}
    samples: Any = np.float64(3)
    task = take(tributary, "evaluate")
    task.done(samples=samples, metrics={**metrics, "ratio": ratio}, statistics={"confusion": np.eye(2, dtype=int)})
    sent = {"a": 0.5, "b": 2, "nan": None, "inf": None, "ratio": {"sum": 1, "count": 2}}
    assert tributary.results == [{"samples": 3, "metrics": sent, "statistics": {"confusion": [[1, 0], [0, 1]]}}]
    assert "the metric 'text' is dropped" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("answer", "taken", "logged"),
    [
        ((200, {"notes": ["a note"]}), True, "a note"),
        ((410, None), False, "is over"),
        ((422, {"message": "wrong shape"}), False, "rejected (422): wrong shape"),
    ],
)
def test_logs_the_answer(tributary: Tributary, capsys: Capture, answer: Any, taken: bool, logged: str) -> None:
    task = take(tributary)
    tributary.answers = [answer]
    assert task.done(MODEL, samples=1) is taken
    assert logged in capsys.readouterr().err
    with pytest.raises(RuntimeError, match="already has a result"):
        task.fail()


def test_logs_each_note_once(tributary: Tributary, capsys: Capture) -> None:
    for number, notes in enumerate((["first"], ["first", "second"])):
        task = take(tributary, round=number + 1)
        tributary.answers = [(200, {"notes": notes})]
        task.done(MODEL, samples=1)
    assert capsys.readouterr().err == "tributary: first\ntributary: second\n"


def test_sends_little_progress_and_nothing_after_410(tributary: Tributary, monkeypatch: pytest.MonkeyPatch) -> None:
    task = take(tributary)
    monkeypatch.setattr(time, "monotonic", lambda: 1.0)
    tributary.answers = [(503, None), (410, None)]
    assert all(task.progress(step, 100) for step in range(100))
    monkeypatch.setattr(time, "monotonic", lambda: 2.0)
    assert not task.progress(100, 100)
    assert not task.done(MODEL, samples=1)
    assert [body["steps"] for _, body in tributary.requests[1:]] == [0, 100]


@pytest.mark.parametrize(
    ("fields", "arguments", "message"),
    [
        ({}, {"parameters": None}, "needs the trained parameters"),
        ({}, {"parameters": [np.zeros(2)]}, "has 1 arrays, and the model has 3"),
        ({}, {"samples": 1.5}, "samples is 1.5"),
        ({"ordered": False}, {"parameters": list(MODEL.values())}, "records no order"),
        ({"kind": "evaluate"}, {}, "takes no parameters"),
    ],
)
def test_refuses_a_wrong_result(tributary: Tributary, fields: Any, arguments: Any, message: str) -> None:
    task = take(tributary, **fields)
    with pytest.raises(ValueError, match=message):
        task.done(**{"parameters": MODEL, "samples": 1, **arguments})
    assert task.open and tributary.results == []


def test_fails_a_forgotten_task_before_it_asks_again(tributary: Tributary) -> None:
    tributary.offer("train")
    with pytest.raises(RuntimeError, match=END):
        list(tasks())
    assert tributary.requests == [("/v1/task", None), ("/v1/tasks/1/result", {"error": "Failed"}), ("/v1/task", None)]


@pytest.mark.parametrize(
    ("error", "code"),
    [
        (MemoryError(), "OutOfMemory"),
        (RuntimeError("CUDA error: out of memory"), "OutOfMemory"),
        (ModelMismatch(), "ModelMismatch"),
        (RuntimeError("Error(s) in loading state_dict for Net"), "ModelMismatch"),
        (FileNotFoundError(2, "missing", "/data/a.csv"), "DataUnreadable"),
        (FileNotFoundError(2, "missing", "/database"), "Failed"),
    ],
)
def test_with_fails_only_the_task(
    tributary: Tributary, monkeypatch: pytest.MonkeyPatch, capsys: Capture, error: Exception, code: str
) -> None:
    monkeypatch.setenv("TRIBUTARY_DATA", "/data")
    with take(tributary):
        raise error
    assert tributary.results == [{"error": code}]
    assert "Traceback" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("outcomes", "ending"),
    [
        ("cuda", "a CUDA error"),
        ("done error error", "2 tasks in a row"),
        ("done error skip error", "2 tasks in a row"),
        ("done error done error", END),
        ("done late late", END),
        ("skip error error error", END),
    ],
)
def test_exits_after_reporting_only_if_broken(tributary: Tributary, outcomes: str, ending: str) -> None:
    planned = outcomes.split()
    tributary.offer(*["evaluate"] * len(planned))
    with pytest.raises(RuntimeError if ending == END else SystemExit, match=ending):
        for index, task in enumerate(tasks()):
            outcome = planned[index]
            tributary.answers = [(410, None)] if outcome == "late" else []
            with task:
                if outcome not in ("done", "skip"):
                    raise RuntimeError("CUDA error: device-side assert triggered" if outcome == "cuda" else "no luck")
                task.done(samples=int(outcome == "done"))
    assert len(tributary.results) == len(planned)


@pytest.mark.parametrize(
    ("body", "codes"), [("raise MemoryError", ["OutOfMemory"]), ("break", ["Failed"]), ("raise KeyboardInterrupt", [])]
)
def test_reports_the_open_task_when_the_program_ends(tributary: Tributary, body: str, codes: list[str]) -> None:
    tributary.offer("train")
    tributary.start(f"for task in tributary_fl.tasks(): {body}").communicate(timeout=120)
    assert tributary.results == [{"error": code} for code in codes]


def test_logs_at_once_and_ends_on_sigterm_as_pid_1(tributary: Tributary) -> None:
    # The sum stands for a long native call, during which a handler in Python would not run.
    code = "import os; os.getpid = lambda: 1; tributary_fl.prepare_process(); print('ready'); sum(range(10**13))"
    with tributary.start(code) as process:
        try:
            assert process.stdout and process.stdout.readline() == "ready\n"
            process.terminate()
            assert process.wait(timeout=120) == signal.SIGTERM
        finally:
            process.kill()


def test_makes_the_trainer_and_its_children_the_first_choice_of_the_oom_killer(tributary: Tributary) -> None:
    with tributary.start("import os; os.system('cat /proc/self/oom_score_adj')") as process:
        assert process.communicate(timeout=120)[0] == "1000\n"


def test_refuses_a_state_that_is_not_bytes(tributary: Tributary) -> None:
    task = take(tributary)
    state: Any = {"a": 1}
    with pytest.raises(TypeError, match="state is a dict: pass bytes"):
        task.done(task.parameters(), samples=1, state=state)
