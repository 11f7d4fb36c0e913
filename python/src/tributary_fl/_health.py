"""Decides when a process is broken for good. It then exits, so that the kubelet starts a new one."""

from __future__ import annotations

import re

CUDA_ERROR = re.compile(r"CUDA (runtime )?error|CUDA_ERROR_|cudaError|CUDNN_STATUS_|CUBLAS_STATUS_")
# Running out of memory leaves the device usable.
NO_MEMORY = re.compile(r"out.of.memory|ALLOC_FAILED|MemoryAllocation", re.IGNORECASE)
MAX_FAILURES = 2

# Failures since the last success. None before the first: a restart would not help then, and back-off would hide why.
_failures: int | None = None


def record_success() -> None:
    global _failures
    _failures = 0


def record_failure() -> None:
    global _failures
    if _failures is not None:
        _failures += 1


def exit_if_broken(error: BaseException) -> None:
    if _is_cuda_error(error):
        raise SystemExit("tributary: exiting for a restart, because a CUDA error can outlast its task")
    if _failures is not None and _failures >= MAX_FAILURES:
        raise SystemExit(f"tributary: exiting for a restart, because {_failures} tasks in a row failed after a success")


def _is_cuda_error(error: BaseException | None) -> bool:
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        if CUDA_ERROR.search(str(error)) and not NO_MEMORY.search(str(error)):
            return True
        error = error.__cause__ or error.__context__
    return False
