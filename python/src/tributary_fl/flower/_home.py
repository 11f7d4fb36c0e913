"""Gives a dry run a temporary home directory, so that its made-up weights cannot overwrite the user's saved results.

HOME changes after Python has started, so shims such as pyenv's and the user's site-packages are found as usual.
"""

from __future__ import annotations

import os
import shutil
import site
import sys
from glob import escape, iglob
from itertools import chain, islice
from pathlib import Path
from typing import Any

# Cache directories, linked to the real home to avoid new downloads. Hugging Face, PyTorch and most others use .cache.
CACHES = (".cache", ".keras", ".torch", ".flwr", "tensorflow_datasets", "scikit_learn_data", "nltk_data")
# Limits on the directories that are recreated in the temporary home, so that a large home does not slow the start.
MAX_DEPTH, MAX_DIRECTORIES = 3, 2000
# Maps each temporary home directory to the real one.
_originals: dict[str, str] = {}


def enter_temporary_home(home: Path) -> None:
    original = Path.home()
    home.mkdir()
    _originals[str(home)] = str(original)
    for name in CACHES:
        if os.path.isdir(original / name):
            (home / name).symlink_to(original / name)
    # Native code such as torch.save bypasses `_copy_on_open`, so create the real home's subdirectories here in advance.
    levels = (iglob(f"{escape(str(original))}/{'*/' * depth}") for depth in range(1, MAX_DEPTH + 1))
    for directory in list(islice(chain.from_iterable(levels), MAX_DIRECTORIES)):
        (home / Path(directory).relative_to(original)).mkdir(exist_ok=True)
    os.environ.setdefault("XDG_CACHE_HOME", str(original / ".cache"))
    # PYTHONUSERBASE lets a Python subprocess of the app find the packages that are installed in the real home.
    os.environ.update(HOME=str(home), PYTHONUSERBASE=site.getuserbase())
    for name in ("XDG_DATA_HOME", "XDG_STATE_HOME"):
        os.environ.pop(name, None)
    sys.addaudithook(_copy_on_open)


def to_original(path: str) -> str:
    """Maps a path in the temporary home directory to the real one. Any other string stays as it is."""
    homes = [home for home in _originals if f"{path}/".startswith(f"{home}/")]
    return _originals[homes[0]] + path.removeprefix(homes[0]) if homes else path


def _copy_on_open(event: str, arguments: tuple[Any, ...]) -> None:
    """Audit hook: before Python opens a file in the temporary home, copies the file there from the real home."""
    if event != "open" or isinstance(arguments[0], int):
        return
    path = os.path.abspath(os.fsdecode(arguments[0]))
    original = to_original(path)
    if original == path or os.path.lexists(path) or not os.path.isdir(os.path.dirname(original)):
        return
    os.makedirs(os.path.dirname(path), exist_ok=True)
    if os.path.isfile(original) and not arguments[2] & (os.O_TRUNC | os.O_EXCL):
        shutil.copyfile(original, path)
