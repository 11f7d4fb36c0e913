"""Gives the adapters a writable working directory. Code saves checkpoints there, but in a pod it is read-only."""

from __future__ import annotations

import atexit
import os
import shutil
import sys
import tempfile
from collections import deque
from itertools import islice
from pathlib import Path

from ._process import log

MAX_ENTRIES = 10_000


def enter_app_directory(folder: Path) -> None:
    """An app imports its modules and opens its files relative to its own directory."""
    if not folder.is_dir():
        raise SystemExit(f"tributary: the app's directory {folder} is not in {Path.cwd()}: start there")
    os.chdir(folder)
    sys.path.insert(0, os.getcwd())


def enter_writable_directory(earlier: str | None = None) -> None:
    """`earlier` is the working directory that this process chose before an exec."""
    original = Path.cwd()
    if earlier is not None:
        if Path(earlier) != original:
            _enter(Path(earlier))
        return
    if os.access(original, os.W_OK):
        return
    names = _list(original, MAX_ENTRIES)
    if names is None:
        log(f"{original} stays read-only, because it is unreadable or has over {MAX_ENTRIES} entries: write to $HOME")
        return
    scratch = Path(tempfile.mkdtemp(prefix="tributary-"))
    _enter(scratch)
    linked = _mirror(original, names, scratch)
    log(f"{original} is read-only, so the working directory is {scratch}, with its folders and links to its files")
    if linked:
        log(f"{len(linked)} large or unreadable folders stay read-only, such as {linked[0]}")


def _enter(scratch: Path) -> None:
    atexit.register(shutil.rmtree, scratch, ignore_errors=True)
    os.chdir(scratch)


def _mirror(original: Path, names: list[str], scratch: Path) -> list[Path]:
    """Goes level by level, so that the folders near the top come first. Returns those that were only linked."""
    queue = deque(Path(name) for name in names)
    to_read = MAX_ENTRIES - len(names)
    linked = []
    while queue:
        relative = queue.popleft()
        source = original / relative
        if _is_read_only_folder(source):
            # One large folder, such as a data set, must not use up the limit.
            limit = to_read // 2
            children = _list(source, limit)
            to_read -= limit if children is None else len(children)
            if children is not None:
                (scratch / relative).mkdir()
                queue.extend(relative / name for name in children)
                continue
            linked.append(source)
        (scratch / relative).symlink_to(source)
    return linked


def _is_read_only_folder(path: Path) -> bool:
    # Mounts, such as /proc and /data, change while the trainer runs.
    return os.path.isdir(path) and not (os.path.islink(path) or os.path.ismount(path) or os.access(path, os.W_OK))


def _list(folder: Path, limit: int) -> list[str] | None:
    """None if the folder is unreadable, or has more entries than the limit."""
    try:
        with os.scandir(folder) as entries:
            names = sorted(entry.name for entry in islice(entries, limit + 1))
    except OSError:
        return None
    return names if len(names) <= limit else None
