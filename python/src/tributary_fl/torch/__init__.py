"""Moves PyTorch models into and out of Tributary. PyTorch is not a dependency of tributary-fl: install it yourself."""

from importlib.util import find_spec

if find_spec("torch") is None:
    raise ModuleNotFoundError("tributary_fl.torch needs PyTorch: pip install torch", name="torch")

from ._export import ExportError, export
from ._weights import get_parameters, load, save, set_parameters

__all__ = ["ExportError", "export", "get_parameters", "load", "save", "set_parameters"]
