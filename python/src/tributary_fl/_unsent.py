"""Warns when an app looks up a key that its server would have sent, because the app then uses a default in silence.

A key is named only if it is a literal in the running code. Any other key may hold data, so not even the log has it.
"""

from __future__ import annotations

import sys
import traceback
from collections import OrderedDict
from collections.abc import Iterator, KeysView
from copy import deepcopy
from importlib import import_module
from importlib.util import find_spec
from typing import Any

from ._process import log_once, warn, warnings

CODE = "KeyNotSent"
LIBRARIES = ("tributary_fl.", "flwr.", "nvflare.", "pydantic.", "collections.abc")
# These reject a subclass of dict, and an app may import them at any time.
STRICT_LIBRARIES = ("omegaconf", "ruamel")


class WatchedKeys(KeysView[str]):
    def __reversed__(self) -> Iterator[str]:
        return reversed(list(self))

    def __repr__(self) -> str:
        return f"dict_keys({list(self)})"


class WatchedDict(dict[str, Any]):
    remedy = "set it in trainer.container.config, or change the app"

    def __contains__(self, key: object) -> bool:
        found = super().__contains__(key)
        if not found:
            self._report(key)
        return found

    def __missing__(self, key: str) -> Any:
        self._report(key)
        raise KeyError(key)

    def get(self, key: str, default: Any = None) -> Any:
        return self[key] if key in self else default

    def pop(self, key: str, *default: Any) -> Any:
        self.__contains__(key)
        return super().pop(key, *default)

    def setdefault(self, key: str, default: Any = None) -> Any:
        self.__contains__(key)
        return super().setdefault(key, default)

    def keys(self) -> Any:
        return WatchedKeys(self)

    def copy(self) -> Any:
        return type(self)(self)

    __copy__ = copy

    def __deepcopy__(self, memo: dict[int, Any]) -> Any:
        return type(self)(deepcopy(dict(self), memo))

    def __reduce__(self) -> Any:
        # A checkpoint that holds the config must load without this package, and with PyTorch's `weights_only`,
        # which allows OrderedDict but not a call of dict.
        return OrderedDict, (), None, None, iter(self.items())

    def _report(self, key: object) -> None:
        stack = traceback.walk_stack(sys._getframe())
        frames = [frame for frame, _ in stack if not str(frame.f_globals.get("__name__")).startswith(LIBRARIES)]
        # Equality would also match a cell. Python shares strings of one character, so those prove nothing.
        is_literal = isinstance(key, str) and len(key) > 1 and any(key is c for f in frames for c in f.f_code.co_consts)
        if is_literal:
            warnings.add(f"{CODE}:{key}")
        place = f"{frames[0].f_code.co_filename}:{frames[0].f_lineno}" if frames else "the app"
        warn(CODE, f"{place} asks for {repr(key) if is_literal else 'a key'}, which was not sent: {self.remedy}")


def watch(config: dict[str, Any]) -> dict[str, Any]:
    """Use this where the app expects a plain dict."""
    strict = [name for name in STRICT_LIBRARIES if _is_installed(name)]
    if strict:
        log_once(f"{strict[0]} needs a plain dict, so keys that are missing from the run config or meta get no warning")
        return config
    yaml = import_module("yaml") if _is_installed("yaml") else None
    for name in ("Dumper", "SafeDumper", "CDumper", "CSafeDumper"):
        if dumper := getattr(yaml, name, None):
            dumper.add_representer(WatchedDict, dumper.represent_dict)
    return WatchedDict(config)


def _is_installed(package: str) -> bool:
    return package in sys.modules or find_spec(package) is not None
