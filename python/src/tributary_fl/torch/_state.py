"""Describes a model's tensors, as the `tributary.tensors` metadata of a model file does."""

from __future__ import annotations

import json
from collections.abc import Hashable, Iterable, Mapping
from importlib.util import find_spec

import torch
from torch import nn

METADATA_KEY = "tributary.tensors"
MAX_LISTED = 5


def require(purpose: str, *packages: str) -> None:
    missing = [package for package in packages if find_spec(package) is None]
    if missing:
        raise ModuleNotFoundError(f"{purpose} needs: pip install {' '.join(missing)}", name=missing[0])


def list_names(names: Iterable[str]) -> str:
    found = list(names)
    more = f" and {len(found) - MAX_LISTED} more" if len(found) > MAX_LISTED else ""
    return ", ".join(found[:MAX_LISTED]) + more


def unwrap(model: nn.Module) -> nn.Module:
    """Removes DataParallel and torch.compile, which prefix every name."""
    if not isinstance(model, nn.Module):
        raise TypeError(f"model is a {type(model).__name__}; expected a torch.nn.Module")
    if isinstance(model, (nn.DataParallel, nn.parallel.DistributedDataParallel)):
        return unwrap(model.module)
    compiled = dict(model.named_children()).get("_orig_mod")
    return model if compiled is None else unwrap(compiled)


def identify(tensor: torch.Tensor) -> Hashable:
    """Equal for tied tensors. Unlike object identity, this survives state_dict(), which detaches."""
    if tensor.numel() == 0:
        return id(tensor)
    return (tensor.device, tensor.data_ptr(), tensor.dtype, tensor.shape, tensor.stride())


class State:
    """The tensors of a model or state dict, by name and in order. They share the model's memory."""

    def __init__(self, source: nn.Module | Mapping[str, torch.Tensor], *, trainable_only: bool = False) -> None:
        self._is_model = not isinstance(source, Mapping)
        if trainable_only and not self._is_model:
            raise TypeError("trainable_only needs the model: a state dict does not say what is trainable")
        found = source if isinstance(source, Mapping) else unwrap(source).state_dict(keep_vars=True)
        self.tensors: dict[str, torch.Tensor] = {
            name: value for name, value in found.items() if not trainable_only or getattr(value, "requires_grad", False)
        }
        first: dict[Hashable, str] = {}
        self.stored_as: dict[str, str] = {}
        for name, value in self.tensors.items():
            _check_dense(name, value)
            self.stored_as[name] = first.setdefault(identify(value), name)
        self.stored = {name: self.tensors[name] for name in first.values()}
        self.trainable = {self.stored_as[name] for name, value in self.tensors.items() if value.requires_grad}

    def to_metadata(self) -> str:
        # A state dict has lost the difference between parameters and buffers.
        fixed = [name for name in self.stored if self._is_model and name not in self.trainable]
        optional = {
            "tied": {name: stored for name, stored in self.stored_as.items() if name != stored},
            "frozen": [name for name in fixed if isinstance(self.tensors[name], nn.Parameter)],
            "buffers": [name for name in fixed if not isinstance(self.tensors[name], nn.Parameter)],
        }
        present = {key: value for key, value in optional.items() if value}
        return json.dumps({"version": 1, "names": list(self.tensors), **present}, separators=(",", ":"))


def _check_dense(name: str, value: object) -> None:
    if not isinstance(value, torch.Tensor):
        raise TypeError(f"{name} is a {type(value).__name__}; expected only tensors in the state dict")
    if nn.parameter.is_lazy(value) or value.is_meta:
        raise ValueError(f"{name} has no values yet: load the weights, or run a lazy model once")
    if value.layout != torch.strided or value.is_quantized or value.is_complex():
        raise TypeError(f"{name} is sparse, quantized or complex; expected a dense tensor of real numbers")
