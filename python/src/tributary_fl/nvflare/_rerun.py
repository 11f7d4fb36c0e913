"""Gives each run of the script a new interpreter, as NVFlare does: process-wide settings can often be made only once.

It uses exec, because an exit would make the kubelet wait longer after every task.
"""

from __future__ import annotations

import atexit
import gc
import json
import os
import sys
import tempfile
from contextlib import suppress
from pathlib import Path
from typing import Any

from .._process import already_logged, warnings
from .._workdir import enter_writable_directory

VARIABLE = "TRIBUTARY_RERUN"


class Rerun:
    """Enters the working directory. `carried` is what the previous run passed to `request`."""

    def __init__(self) -> None:
        self.carried = _take_carried()
        already_logged.update(self.carried.get("logged", []))
        warnings.update(self.carried.get("warnings", []))
        self._start, self._environment = Path.cwd(), dict(os.environ)
        enter_writable_directory(self.carried.get("directory"))
        self._directory = str(Path.cwd())
        self._next: dict[str, Any] | None = None
        # Handlers run in reverse order: the script's threads and handlers end first, and this package's never run.
        atexit.register(self._exec)

    def request(self, **carried: Any) -> None:
        """The next run starts when Python exits."""
        self._next = {**carried, "directory": self._directory, "logged": list(already_logged), "warnings": [*warnings]}

    def _exec(self) -> None:
        if self._next is None:
            return
        # Closes the files that the script left open.
        gc.collect()
        for stream in (sys.stdout, sys.stderr):
            with suppress(ValueError):
                stream.flush()
        # A file, because a task's names can exceed the size of a variable.
        with tempfile.NamedTemporaryFile("w", prefix="tributary-rerun-", delete=False) as file:
            json.dump(self._next, file)
        os.chdir(self._start)
        os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], {**self._environment, VARIABLE: file.name})


def _take_carried() -> dict[str, Any]:
    name = os.environ.pop(VARIABLE, None)
    if name is None:
        return {}
    carried: dict[str, Any] = json.loads(Path(name).read_text())
    os.unlink(name)
    # The helpers of earlier runs, such as multiprocessing's resource tracker, would pile up as zombies.
    with suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    return carried
