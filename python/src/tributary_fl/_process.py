"""Makes the process behave well in a container: its log is not delayed, SIGTERM ends it, and serving outlives it."""

from __future__ import annotations

import contextlib
import io
import os
import signal
import sys
from pathlib import Path

MAX_REMEMBERED = 1024
already_logged: set[str] = set()
# The codes go with every result of this process.
warnings: set[str] = set()


def log(message: str) -> None:
    # Not the logging module, whose configuration belongs to the trainer and could hide these lines.
    print(f"tributary: {message}", file=sys.stderr, flush=True)


def log_once(message: str) -> None:
    if message not in already_logged:
        log(message)
    if len(already_logged) < MAX_REMEMBERED:
        already_logged.add(message)


def warn(code: str, message: str) -> None:
    """The code reaches the campaign's status. The message stays in the log."""
    warnings.add(code)
    log_once(f"warning: {message}")


def prepare_process() -> None:
    """Does nothing outside a trainer."""
    if not os.environ.get("TRIBUTARY_TRAINER"):
        return
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(line_buffering=True)
    # When the node runs out of memory, Linux then kills the trainer or its children rather than the agent.
    with contextlib.suppress(OSError):
        Path("/proc/self/oom_score_adj").write_text("1000")
    if os.getpid() == 1 and signal.getsignal(signal.SIGTERM) == signal.SIG_DFL:
        exit_on_sigterm()


def exit_on_sigterm() -> None:
    """Linux drops the signals that PID 1 has no handler for, so the pod would linger for its whole grace period.

    The handler is libc's `_exit`, because one in Python would wait for the running native call, such as a long `fit`.
    """
    import ctypes

    libc = ctypes.CDLL(None)
    libc.signal(int(signal.SIGTERM), libc._exit)
