"""Copies weights between a model and files or tasks. A mismatch raises before the model changes."""

from __future__ import annotations

import json
import os
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import numpy as np
import safetensors.torch
import torch
from torch import nn

from .._files import ModelMismatch
from ._state import METADATA_KEY, State, list_names, require


def save(
    model: nn.Module | Mapping[str, torch.Tensor], path: str | os.PathLike[str], *, trainable_only: bool = False
) -> None:
    """Writes initial weights as safetensors, with their order, ties, frozen parameters and buffers.

    A state dict records only order and ties. With `trainable_only`, the file has just the parameters that require a
    gradient, such as LoRA adapters, and nothing else travels.
    """
    state = State(model, trainable_only=trainable_only)
    if not state.stored:
        raise ValueError(f"the model has no {'trainable ' if trainable_only else ''}tensors to save")
    # The copy also separates views of one storage, which safetensors rejects.
    copies = {
        name: tensor.detach().to("cpu", copy=True, memory_format=torch.contiguous_format).contiguous()
        for name, tensor in state.stored.items()
    }
    Path(path).write_bytes(safetensors.torch.save(copies, {METADATA_KEY: state.to_metadata()}))


def load(model: nn.Module, path: str | os.PathLike[str], *, trainable_only: bool = False) -> None:
    """Loads a published version, ONNX or safetensors, into the model.

    The file must have all of the model's tensors, and no others. With `trainable_only`, it may lack frozen parameters
    and buffers.
    """
    state = State(model)
    with open(path, "rb") as file:
        start = file.read(9)
    # A safetensors file starts with the length of its JSON header, as 8 bytes.
    is_safetensors = start[4:] == b"\0\0\0\0{"
    tensors = _read_safetensors(path) if is_safetensors else _read_onnx(path, state)
    # As in load_state_dict, BatchNorm's counter is optional.
    counters = {name for name in state.stored if name.rpartition(".")[2] == "num_batches_tracked"}
    if not is_safetensors:
        remedy = "start the campaign from a file that tributary_fl.torch.export wrote for this model"
    elif trainable_only:
        remedy = "freeze them, or build the model as for the initial file"
    else:
        remedy = "for a file with only adapters, pass trainable_only=True"
    _assign(state, tensors, state.trainable if trainable_only else set(state.stored) - counters, str(path), remedy)


def set_parameters(model: nn.Module, parameters: Mapping[str, np.ndarray]) -> None:
    """Copies `task.parameters()` into the model. They must include every parameter that requires a gradient."""
    state = State(model)
    tensors = {name: _to_tensor(array) for name, array in parameters.items()}
    remedy = "they would train without being merged: freeze them, or add them to the EdgeModel's file"
    _assign(state, tensors, state.trainable, "the task", remedy)


def get_parameters(model: nn.Module, names: Iterable[str]) -> dict[str, np.ndarray]:
    """Returns copies of the tensors in `task.names`, for `task.done`. Bfloat16 and float8 become float32."""
    tensors, wanted = State(model).tensors, list(names)
    unknown = [name for name in wanted if name not in tensors]
    if unknown:
        raise ModelMismatch(f"the model lacks {list_names(unknown)}; it has {list_names(tensors)}")
    return {name: to_array(tensors[name]) for name in wanted}


def to_array(tensor: torch.Tensor) -> np.ndarray:
    is_float8 = tensor.is_floating_point() and tensor.element_size() == 1
    dtype = torch.float32 if tensor.dtype == torch.bfloat16 or is_float8 else tensor.dtype
    array: np.ndarray = tensor.detach().to("cpu", dtype, copy=True).contiguous().numpy()
    return array


def _to_tensor(array: np.ndarray) -> torch.Tensor:
    # ONNX returns bfloat16 as an extension type of NumPy. PyTorch warns of read-only arrays.
    dtype = np.float32 if array.dtype.name == "bfloat16" else None
    return torch.from_numpy(np.require(array, dtype, ["C", "W"]))


def _assign(state: State, tensors: Mapping[str, torch.Tensor], required: set[str], source: str, remedy: str) -> None:
    unknown = [name for name in tensors if name not in state.tensors]
    if unknown:
        known = list_names(state.tensors)
        raise ModelMismatch(f"{source} has {list_names(unknown)}, which the model lacks; the model has {known}")
    values: dict[str, torch.Tensor] = {}
    for name, value in tensors.items():
        stored, target = state.stored_as[name], state.tensors[name]
        if value.shape != target.shape or value.is_floating_point() != target.is_floating_point():
            found, expected = (f"{each.dtype} {list(each.shape)}" for each in (value, target))
            raise ModelMismatch(f"{name} is {found} in {source}, but {expected} in the model")
        if values.setdefault(stored, value) is not value and not torch.equal(values[stored], value):
            raise ModelMismatch(f"{name} and {stored} are tied in the model, but differ in {source}")
    missing = [name for name in state.stored if name not in values and (name in required or not values)]
    if missing:
        count = f"{len(missing)} of the model's {len(state.stored)} tensors"
        raise ModelMismatch(f"{source} lacks {count} ({list_names(missing)}); {remedy}")
    with torch.no_grad():
        for name, value in values.items():
            state.tensors[name].copy_(value)


def _parse_metadata(text: str, path: str | os.PathLike[str]) -> dict[str, Any]:
    metadata: dict[str, Any] = json.loads(text)
    if metadata.get("version") != 1:
        raise ValueError(f"{path}: {METADATA_KEY} has version {metadata.get('version')}; upgrade tributary-fl")
    return metadata


def _select(tensors: Mapping[str, Any], metadata: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the tensors that the metadata names, also under their aliases."""
    stored_as = {name: metadata.get("tied", {}).get(name, name) for name in metadata["names"]}
    return {name: tensors[stored] for name, stored in stored_as.items() if stored in tensors}


def _read_safetensors(path: str | os.PathLike[str]) -> dict[str, torch.Tensor]:
    with safetensors.safe_open(os.fspath(path), "pt") as file:
        tensors = {name: file.get_tensor(name) for name in file.keys()}
        text = (file.metadata() or {}).get(METADATA_KEY)
    return tensors if text is None else {**tensors, **_select(tensors, _parse_metadata(text, path))}


def _read_onnx(path: str | os.PathLike[str], state: State) -> dict[str, torch.Tensor]:
    require(f"{path} is not a safetensors file; reading ONNX", "onnx")
    import onnx
    from google.protobuf.message import DecodeError

    try:
        proto = onnx.load(os.fspath(path), format="protobuf")
    except DecodeError as error:
        raise ValueError(f"{path} is neither an ONNX nor a safetensors file") from error
    # A version keeps the parameters of the model's own loss beside the served graph.
    graphs = [*(info.algorithm for info in proto.training_info), proto.graph]
    found = {tensor.name: tensor for graph in graphs for tensor in graph.initializer}
    # The built-in engine names a copy NAME.NODE.INPUT if it trains the uses of one initializer separately.
    copies = (name.rsplit(".", 2) for name in found if name not in state.tensors)
    split = {base for base, *rest in copies if base in state.tensors and rest and all(map(str.isdigit, rest))}
    if split:
        raise ModelMismatch(f"{path} has separately trained copies of {list_names(sorted(split))}; the model has one")
    text = next((entry.value for entry in proto.metadata_props if entry.key == METADATA_KEY), None)
    # Without metadata, weights that the model lacks cannot be told from the graph's constants.
    metadata = {"names": state.tensors} if text is None else _parse_metadata(text, path)
    return {name: _to_tensor(onnx.numpy_helper.to_array(each)) for name, each in _select(found, metadata).items()}
