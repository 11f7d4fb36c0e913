"""Warns when an app looks up a key that its server would have sent, because the app then uses a default in silence.

A key is named only if it is a literal in the running code. Any other key may hold data, so not even the log has it.
"""

from __future__ import annotations

import sys
import traceback
from collections.abc import KeysView
from copy import deepcopy
from typing import Any

from ._process import log_once, warn, warnings

CODE = "KeyNotSent"
LIBRARIES = ("tributary_fl.", "flwr.", "nvflare.", "collections.abc")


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
        return KeysView(self)

    def copy(self) -> Any:
        return type(self)(self)

    __copy__ = copy

    def __deepcopy__(self, memo: dict[int, Any]) -> Any:
        return type(self)(deepcopy(dict(self), memo))

    def __reduce__(self) -> Any:
        # A checkpoint that holds the config must load without this package, and with PyTorch's `weights_only`.
        return dict, (dict(self),)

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
    """Use this where the app expects a plain dict. OmegaConf and PyYAML reject subclasses of dict."""
    if "omegaconf" in sys.modules:
        log_once("OmegaConf needs a plain dict, so keys that are missing from the run config or meta get no warning")
        return config
    yaml = sys.modules.get("yaml")
    for dumper in (yaml.Dumper, yaml.SafeDumper) if yaml else ():
        dumper.add_representer(WatchedDict, dumper.represent_dict)
    return WatchedDict(config)
