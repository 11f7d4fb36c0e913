"""Reads and writes safetensors files. A file appears under its name only when it is complete."""

from __future__ import annotations

import importlib
import json
import os
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np
from safetensors import safe_open
from safetensors.numpy import save_file

from ._process import log

if TYPE_CHECKING:
    from numpy.typing import NDArray

METADATA_KEY = "tributary.tensors"
# NumPy lacks these types. The values are their names in ml_dtypes.
FLOAT8 = {"F8_E4M3": "float8_e4m3fn", "F8_E5M2": "float8_e5m2", "F8_E8M0": "float8_e8m0fnu"}


class ModelMismatch(ValueError):
    """The campaign's tensors do not fit the trainer's model."""


def save(
    tensors: Mapping[str, Any] | Sequence[Any],
    path: str | os.PathLike[str],
    *,
    frozen: Iterable[str] = (),
    buffers: Iterable[str] = (),
    tied: Mapping[str, str] | None = None,
) -> None:
    """Writes initial weights, and records their order.

    `tensors` holds arrays or PyTorch tensors, by name or as a list. A list gets the names "0", "1" and so on, as in
    Flower. `frozen` tensors never change, and `buffers` are averaged exactly. `tied` maps a name to the name of the
    tensor whose values it shares; tensors that are the same memory are tied without it. Bfloat16 is stored as float32.
    """
    if hasattr(tensors, "state_dict"):
        raise TypeError("tensors is a model: pass its state_dict(), or use tributary_fl.torch.save")
    named = dict(tensors) if isinstance(tensors, Mapping) else {str(i): one for i, one in enumerate(tensors)}
    aliases = dict(tied or {})
    if not named:
        raise ValueError("tensors is empty: pass the model's weights")
    marks = {"frozen": list(frozen), "buffers": list(buffers), "tied": aliases}
    for field, names in (*marks.items(), ("tied", aliases.values())):
        unknown = [name for name in names if name not in named]
        if unknown:
            raise ValueError(f"{field} has {unknown[0]!r}, which is not in tensors: use names such as {[*named][0]!r}")
    for alias, target in aliases.items():
        if target in aliases or not np.array_equal(to_array(alias, named[alias]), to_array(target, named[target])):
            raise ValueError(f"tied maps {alias!r} to {target!r}, which must have the same values and not be tied")
    aliases = _add_shared(named, aliases)
    marks["tied"] = aliases
    for field in ("frozen", "buffers"):
        marks[field] = list(dict.fromkeys(aliases.get(name, name) for name in marks[field]))
    description = {"version": 1, "names": list(named), **{field: value for field, value in marks.items() if value}}
    stored = {name: tensor for name, tensor in named.items() if name not in aliases}
    write_tensors(stored, Path(path), {METADATA_KEY: json.dumps(description)})


def _add_shared(named: Mapping[str, Any], tied: Mapping[str, str]) -> dict[str, str]:
    """Stored separately, the copies of a shared tensor would drift apart, and no longer load into the model."""
    first: dict[Hashable, str] = {}
    shared = {}
    for name, tensor in named.items():
        stored = name if name in tied else first.setdefault(_locate(tensor) or name, name)
        if stored != name:
            shared[name] = stored
            log(f"{name!r} is tied to {stored!r}, because they are the same memory: pass a copy to train them apart")
    return {**{alias: shared.get(target, target) for alias, target in tied.items()}, **shared}


def _locate(tensor: Any) -> Hashable:
    """Equal for tied tensors, even after state_dict() or numpy(), which make new objects. None if it has no memory."""
    if hasattr(tensor, "data_ptr") and tensor.numel():
        return (tensor.device, tensor.data_ptr(), tensor.dtype, tensor.shape, tensor.stride())
    if isinstance(tensor, np.ndarray) and tensor.size:
        return (tensor.ctypes.data, tensor.dtype, tensor.shape, tensor.strides)
    return None


def to_array(name: str, tensor: Any) -> NDArray[Any]:
    """Copies only if it must. safetensors writes an array's memory as it is, which would scramble a transposed one."""
    if hasattr(tensor, "detach"):
        tensor = tensor.detach().cpu()
        if tensor.is_floating_point() and str(tensor.dtype) not in ("torch.float16", "torch.float64"):
            tensor = tensor.float()
        tensor = tensor.numpy()
    array: NDArray[Any] = np.asarray(tensor)
    if array.dtype.name.startswith(("bfloat16", "float8")):
        array = array.astype(np.float32)
    if array.dtype.kind not in "fiub" or array.dtype.itemsize > 8:
        raise TypeError(f"tensor {name!r} has the type {array.dtype}: use floats, integers or booleans")
    # Not ascontiguousarray, which gives a scalar one dimension.
    return np.asarray(array, dtype=array.dtype.newbyteorder("<"), order="C")


def read_tensors(path: Path, names: Sequence[str]) -> dict[str, NDArray[Any]]:
    with path.open("rb") as file:
        size = int.from_bytes(file.read(8), "little")
        header = json.loads(file.read(size))
        tensors = {}
        with safe_open(str(path), "np") as stored:
            for name in names:
                entry = header[name]
                if entry["dtype"] in FLOAT8:
                    start, end = entry["data_offsets"]
                    file.seek(8 + size + start)
                    tensors[name] = _widen(name, entry["dtype"], file.read(end - start)).reshape(entry["shape"])
                else:
                    tensors[name] = stored.get_tensor(name)
    return tensors


def _widen(name: str, dtype: str, data: bytes) -> NDArray[Any]:
    """Float32 has every 8-bit value, and unlike the types of ml_dtypes, Flower and PyTorch take it."""
    try:
        narrow = getattr(importlib.import_module("ml_dtypes"), FLOAT8[dtype])
    except (ImportError, AttributeError):
        problem = f"tensor {name!r} has the type {dtype}, which NumPy lacks"
        raise ModelMismatch(f"{problem}: pip install 'ml_dtypes>=0.5'") from None
    return np.frombuffer(data, narrow).astype(np.float32)


def write_tensors(tensors: Mapping[str, Any], path: Path, metadata: dict[str, str] | None = None) -> None:
    arrays = {name: to_array(name, tensor) for name, tensor in tensors.items()}
    with replacing(path) as partial:
        save_file(arrays, str(partial), metadata)


@contextmanager
def replacing(path: Path) -> Iterator[Path]:
    """Yields a temporary name, and renames that file to `path` on success."""
    # With this prefix, Tributary removes what a killed trainer leaves behind.
    partial = path.with_name(f"{path.name}.{os.getpid()}.partial")
    try:
        # Newer safetensors make a file that only its owner can read. This one has the usual mode.
        partial.touch()
        mode = partial.stat().st_mode
        yield partial
        partial.chmod(mode)
        partial.replace(path)
    finally:
        with suppress(FileNotFoundError):
            partial.unlink()
