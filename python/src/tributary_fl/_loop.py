"""Asks for tasks. A task without a result is failed first: Tributary would take the request for a restart."""

from __future__ import annotations

import atexit
import os
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ._connection import Connection
from ._process import log
from ._task import Task, classify

# Not in the generator, which is closed alike by `break`, by an exception and after `next(tasks())`.
_current: tuple[int, Task] | None = None


def tasks() -> Iterator[Task]:
    """Yields the campaign's tasks until Tributary ends the process.

    A task that is left without `done` or `fail` is failed when the next one is asked for, or when Python exits.
    """
    return _poll(_connect())


def resume(fields: Mapping[str, Any]) -> Task:
    """Takes over a task that this process received before an exec. Asking for it again would count as a crash."""
    global _current
    _current = os.getpid(), Task(_connect(), fields)
    return _current[1]


def _connect() -> Connection:
    folder = os.environ.get("TRIBUTARY_TRAINER")
    if not folder:
        raise RuntimeError(
            "TRIBUTARY_TRAINER is not set. Tributary starts this program: name it in "
            "spec.trainer.container.command of a FederatedRound, and try it with `tributary run --allow-trainer`"
        )
    return Connection(Path(folder).absolute())


def current_task() -> Task:
    """Returns the latest task, for code that an adapter calls: `current_task().progress(step, steps)`."""
    if _current is None:
        raise RuntimeError("there is no task yet: call current_task() while training or evaluating")
    return _current[1]


def _poll(connection: Connection) -> Iterator[Task]:
    global _current
    while True:
        _fail_abandoned(None)
        status, fields = connection.call("GET", "/v1/task")
        if status == 204:
            continue
        if status != 200 or not isinstance(fields, dict):
            raise RuntimeError(f"Tributary answered GET /v1/task with {status} {fields}: use matching versions")
        _current = os.getpid(), Task(connection, fields)
        yield _current[1]


def _fail_abandoned(error: BaseException | None) -> None:
    # A forked worker inherits the task, but does not own it.
    if _current is None or _current[0] != os.getpid() or not _current[1].open:
        return
    if error is None:
        log(f"{_current[1]} was left without done() or fail()")
    _current[1].fail(classify(error))


@atexit.register
def _fail_at_exit() -> None:
    # Python keeps the exception that ended the program here. After an interrupt, a restart may still do the task.
    error = getattr(sys, "last_value", None)
    if not isinstance(error, KeyboardInterrupt):
        _fail_abandoned(error)
