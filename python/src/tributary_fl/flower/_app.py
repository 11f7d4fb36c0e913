"""Loads a ClientApp, and refuses one whose mods would be ineffective without their part in the ServerApp."""

from __future__ import annotations

import importlib
import inspect
from collections.abc import Iterator
from operator import attrgetter
from pathlib import Path
from types import ModuleType
from typing import Any

from flwr.clientapp import ClientApp

SERVER_MODS = {
    "secagg_mod": "secure aggregation",
    "secaggplus_mod": "secure aggregation",
    "fixedclipping_mod": "central differential privacy",
    "adaptiveclipping_mod": "central differential privacy",
}


def load_app(reference: str) -> tuple[ClientApp, Path]:
    """Returns the app and its module's file."""
    app, module = _load(reference, ClientApp)
    for mod in _list_mods(app):
        feature = SERVER_MODS.get(getattr(mod, "__name__", ""))
        if feature and mod.__module__.startswith("flwr."):
            raise SystemExit(
                f"tributary: {reference} uses {mod.__name__}, but {feature} needs Flower's server, "
                "which does not run: remove the mod"
            )
    return app, Path(module.__file__ or "module")


def load_server_app(reference: str) -> Any:
    # A node that trains does not need Flower's server.
    from flwr.serverapp import ServerApp

    return _load(reference, ServerApp)[0]


def _load(reference: str, kind: type) -> tuple[Any, ModuleType]:
    name, _, attribute = reference.partition(":")
    if not name or not attribute:
        raise SystemExit(f"tributary: the app is {reference!r}: use MODULE:ATTRIBUTE, such as app.client_app:app")
    try:
        module = importlib.import_module(name)
    except ModuleNotFoundError as error:
        if not f"{name}.".startswith(f"{error.name}."):
            raise
        raise SystemExit(f"tributary: there is no module {name} in {Path.cwd()}: install it, or start there") from None
    try:
        app = attrgetter(attribute)(module)
    except AttributeError:
        raise SystemExit(f"tributary: the module {name} has no {attribute}: name its {kind.__name__}") from None
    if not isinstance(app, kind):
        raise SystemExit(f"tributary: {reference} is a {type(app).__name__}: name a {kind.__name__}")
    return app, module


def _list_mods(app: ClientApp) -> Iterator[Any]:
    yield from app._mods
    # The mods of a single function exist only in the closures that Flower wraps around it.
    for function in app._registered_funcs.values():
        while inspect.isfunction(function) and function.__module__.startswith("flwr."):
            captured = inspect.getclosurevars(function).nonlocals
            yield captured.get("_mod")
            function = captured.get("_ffn")
