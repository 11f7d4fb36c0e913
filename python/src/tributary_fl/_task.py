"""One task of the trainer protocol. It sends at most one result."""

from __future__ import annotations

import os
import time
import traceback
from collections.abc import Mapping, Sequence
from pathlib import Path
from types import TracebackType
from typing import TYPE_CHECKING, Any, Literal, get_args
from urllib.parse import quote

from ._connection import Connection
from ._files import ModelMismatch, read_tensors, replacing, write_tensors
from ._health import exit_if_broken, record_failure, record_success
from ._process import log, log_once, warnings
from ._report import to_count, to_json, to_metrics

if TYPE_CHECKING:
    from numpy.typing import NDArray

ErrorCode = Literal["OutOfMemory", "DataUnreadable", "ModelMismatch", "Failed"]
PROGRESS_INTERVAL_SECONDS = 0.5
PROGRESS_TIMEOUT_SECONDS = 5.0
GONE = 410


class Task:
    """End it with `done` or `fail`. Inside `with task:`, an exception is logged and fails only this task.

    The process then exits if it seems broken: after a CUDA error, or the second failure in a row since a success.
    """

    def __init__(self, connection: Connection, fields: Mapping[str, Any]) -> None:
        self.kind: Literal["train", "evaluate"] = fields["kind"]
        self.round: int = fields["round"]
        self.rounds: int = fields["rounds"]
        # True on a node that only evaluates. Round 0 is then the starting model.
        self.evaluator: bool = fields.get("evaluator", False)
        self.node: str = fields["node"]
        self.seed: int = fields["seed"]
        self.config: dict[str, str] = fields.get("config", {})
        # These five are None if the campaign has no spec.training.
        self.learning_rate: float | None = fields.get("learningRate")
        self.epochs: int | None = fields.get("epochs")
        self.batch_size: int | None = fields.get("batchSize")
        self.optimizer: dict[str, Any] | None = fields.get("optimizer")
        self.loss: dict[str, Any] | None = fields.get("loss")
        self.names: list[str] = fields["names"]
        self.ordered: bool = fields["ordered"]
        self._connection = connection
        self._fields = fields
        self._url = f"/v1/tasks/{quote(str(fields['id']), safe='')}"
        self._answered = False
        self._over = False
        self._next_progress = 0.0

    def _get_written(self) -> tuple[float | None, int | None, int | None]:
        """The learning rate, epochs and batch size, each only if the manifest states it. For apps with their own."""
        defaulted = self._fields.get("defaulted", ())
        return (
            None if "learningRate" in defaulted or self.learning_rate is None else float(self.learning_rate),
            None if "epochs" in defaulted else self.epochs,
            None if "batchSize" in defaulted else self.batch_size,
        )

    def __str__(self) -> str:
        return f"the {self.kind} task of round {self.round}"

    @property
    def data(self) -> Path:
        """The data set's file or directory."""
        return data_path()

    @property
    def open(self) -> bool:
        """False once the task has a result, or is known to be over."""
        return not (self._answered or self._over)

    def parameters(self) -> dict[str, NDArray[Any]]:
        """Reads the global model, in the model's order. Each call returns new, writable arrays."""
        return read_tensors(self._file("parameters"), self.names)

    def state(self) -> bytes | None:
        """Reads the local state of the last accepted update."""
        return self._file("state").read_bytes() if self._fields.get("state") else None

    def progress(self, steps: int, total_steps: int) -> bool:
        """Returns False if the task is over: stop working on it. Cheap enough to call at every step."""
        if self.open and time.monotonic() >= self._next_progress:
            body = {"steps": to_count("steps", steps), "totalSteps": to_count("total_steps", total_steps)}
            # Not repeated: training goes on while Tributary restarts.
            status, _ = self._connection.call_once("POST", f"{self._url}/progress", body, PROGRESS_TIMEOUT_SECONDS)
            self._next_progress = time.monotonic() + PROGRESS_INTERVAL_SECONDS
            if status == GONE:
                self._end()
        return self.open

    def done(
        self,
        parameters: Mapping[str, Any] | Sequence[Any] | None = None,
        *,
        samples: int,
        steps: int | None = None,
        metrics: Mapping[str, Any] | None = None,
        before_training: Sequence[str] = (),
        statistics: Mapping[str, Any] | None = None,
        state: bytes | None = None,
    ) -> bool:
        """Sends the result, and returns whether Tributary took it. If not, the log says why.

        `parameters` holds arrays or PyTorch tensors: by name, or as a list in the order of `names`.
        `before_training` names those of the `metrics` that describe the model as it was received.
        """
        if not self._expects_result():
            return False
        result: dict[str, Any] = {"samples": to_count("samples", samples), "metrics": to_metrics(metrics or {})}
        if steps is not None:
            result["steps"] = to_count("steps", steps)
        if before_training:
            result["beforeTraining"] = [str(name) for name in before_training]
        if warnings:
            result["warnings"] = sorted(warnings)
        if statistics is not None:
            result["statistics"] = to_json(statistics)
        if self.kind == "train":
            self._write(parameters, state)
        elif parameters is not None or state is not None:
            raise ValueError("an evaluate task takes no parameters and no state: check task.kind")
        # A skipped evaluation says nothing about the process.
        if result["samples"]:
            record_success()
        return self._send(result)

    def fail(self, code: ErrorCode = "Failed") -> None:
        """Fails the round on this node. Only the code leaves the node, so log the details."""
        if code not in get_args(ErrorCode):
            raise ValueError(f"code is {code!r}: use one of {', '.join(get_args(ErrorCode))}")
        if self._expects_result():
            log(f"{self} failed: {code}")
            self._send({"error": code})

    def __enter__(self) -> Task:
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: TracebackType | None) -> bool:
        if not isinstance(error, Exception):
            return False
        traceback.print_exception(type(error), error, trace)
        if self.open:
            self.fail(classify(error))
            # A task that was already over may have failed only because its files are gone.
            if not self._over:
                record_failure()
        exit_if_broken(error)
        return True

    def _file(self, field: str) -> Path:
        return self._connection.folder / str(self._fields[field])

    def _expects_result(self) -> bool:
        if self._answered:
            raise RuntimeError(f"{self} already has a result: call done() or fail() once")
        return not self._over

    def _end(self) -> None:
        self._over = True
        log(f"{self} is over, and needs no result")

    def _write(self, parameters: Mapping[str, Any] | Sequence[Any] | None, state: bytes | None) -> None:
        if parameters is None:
            raise ValueError("a train task needs the trained parameters: task.done(parameters, samples=...)")
        if state is not None and not isinstance(state, (bytes, bytearray, memoryview)):
            raise TypeError(f"state is a {type(state).__name__}: pass bytes, such as json.dumps(state).encode()")
        if not isinstance(parameters, Mapping):
            require_order(self)
            if len(parameters) != len(self.names):
                raise ModelMismatch(f"the trainer has {len(parameters)} arrays, and the model has {len(self.names)}")
            parameters = dict(zip(self.names, parameters))
        write_tensors(parameters, self._file("output"))
        if state is not None:
            with replacing(self._file("outputState")) as partial:
                partial.write_bytes(state)

    def _send(self, result: Mapping[str, Any]) -> bool:
        status, answer = self._connection.call("POST", f"{self._url}/result", result)
        self._answered = True
        body = answer if isinstance(answer, dict) else {"message": answer}
        if status == 200:
            for note in body.get("notes", []):
                log_once(str(note))
        elif status == GONE:
            self._end()
        else:
            log(f"the result of {self} was rejected ({status}): {body.get('message')}")
        return status == 200


def data_path() -> Path:
    path = os.environ.get("TRIBUTARY_DATA")
    if not path:
        raise RuntimeError("TRIBUTARY_DATA is not set: Tributary sets it to the file or directory of spec.dataset")
    return Path(path)


def is_numbered(names: Sequence[str]) -> bool:
    return list(names) == [str(i) for i in range(len(names))]


def require_order(task: Task) -> None:
    """Arrays of equal shape would be swapped silently if the order were guessed."""
    if not task.ordered and len(task.names) > 1 and not is_numbered(task.names):
        raise ModelMismatch(
            "this trainer takes arrays by position, but the model's file records no order: "
            "write it with tributary_fl.save() or tributary_fl.torch"
        )


def classify(error: BaseException | None) -> ErrorCode:
    """Goes by names and texts where a framework has no exception of its own, or is not imported here."""
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        name, text = type(error).__name__, str(error)
        if isinstance(error, MemoryError) or name in ("OutOfMemoryError", "ResourceExhaustedError"):
            return "OutOfMemory"
        if isinstance(error, RuntimeError) and ("out of memory" in text or "can't allocate memory" in text):
            return "OutOfMemory"
        if isinstance(error, ModelMismatch) or text.startswith("Error(s) in loading state_dict"):
            return "ModelMismatch"
        if isinstance(error, OSError) and _is_data(error.filename):
            return "DataUnreadable"
        error = error.__cause__
    return "Failed"


def _is_data(file: object) -> bool:
    if not isinstance(file, (str, Path)) or not os.environ.get("TRIBUTARY_DATA"):
        return False
    return data_path() in (Path(file), *Path(file).parents)
