"""NVFlare's format for Keras: scripts get a list of arrays for each layer, and the model has them as LAYER_nvf_0, …"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any

from .._files import ModelMismatch

NAME = re.compile(r"(.+)_nvf_([0-9]+)")


def has_layer_names(names: Iterable[str]) -> bool:
    return all(NAME.fullmatch(name) for name in names)


def to_layers(tensors: Mapping[str, Any]) -> dict[str, list[Any]]:
    """Orders each list by the index in the names, because the model's file need not record an order."""
    layers: dict[str, dict[int, Any]] = {}
    for name, tensor in tensors.items():
        match = NAME.fullmatch(name)
        if not match:
            raise ModelMismatch(f"--exchange keras needs names such as dense_nvf_0, but the model has {name!r}")
        layers.setdefault(match[1], {})[int(match[2])] = tensor
    for layer, arrays in layers.items():
        if max(arrays) >= len(arrays):
            raise ModelMismatch(f"layer {layer!r} has the arrays {sorted(arrays)}: number them from 0, without gaps")
    return {layer: [arrays[index] for index in sorted(arrays)] for layer, arrays in layers.items()}


def from_layers(layers: Any) -> dict[str, Any]:
    if not isinstance(layers, Mapping) or not all(isinstance(arrays, (list, tuple)) for arrays in layers.values()):
        raise ModelMismatch("the script received a list for each layer: send the same, or pass --exchange numpy")
    return {f"{layer}_nvf_{index}": array for layer, arrays in layers.items() for index, array in enumerate(arrays)}
