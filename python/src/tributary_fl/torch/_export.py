"""Exports a model as one ONNX file that both engines can train. Nothing is written unless all checks pass."""

from __future__ import annotations

import logging
import os
import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from inspect import signature
from pathlib import Path
from typing import TYPE_CHECKING, Any

import torch
from torch import nn
from torch.utils._pytree import tree_leaves

from ._state import METADATA_KEY, State, list_names, require, unwrap

if TYPE_CHECKING:
    from typing import TypeAlias

    Example: TypeAlias = torch.Tensor | Sequence[torch.Tensor] | Mapping[str, torch.Tensor]

MIN_TORCH = (2, 10)
MAX_BYTES = 256 * 2**20


class ExportError(ValueError):
    """The exported file would not behave like the model."""


@dataclass
class Inputs:
    """The arguments of forward: all by position, or all by keyword."""

    tensors: dict[str, torch.Tensor]
    by_keyword: bool

    def with_batch(self, size: int) -> Inputs:
        resized = {name: each[torch.arange(size) % len(each)] for name, each in self.tensors.items()}
        return Inputs(resized, self.by_keyword)

    def split(self) -> tuple[tuple[torch.Tensor, ...], dict[str, torch.Tensor]]:
        return ((), self.tensors) if self.by_keyword else (tuple(self.tensors.values()), {})


def export(
    model: nn.Module,
    example: Example,
    path: str | os.PathLike[str],
    *,
    input_names: Sequence[str] | None = None,
    output_names: Sequence[str] | None = None,
    dynamic_batch: bool = True,
    dropout: bool = True,
    verify: bool = True,
) -> None:
    """Writes the model in evaluation mode, with every tensor of its state dict under its name. The model is unchanged.

    Args:
        example: a batch of any size: a tensor, a tuple of positional arguments, or a dict of keyword arguments.
        input_names: default: the names of forward's arguments.
        output_names: default: the keys or fields of the result, or else `output`, or `output_0`, `output_1`, ...
        dynamic_batch: whether the first axis of all inputs may have any size.
        dropout: whether the built-in engine trains with the model's dropout. It is never active in predictions.
        verify: compare the file's outputs with the model's, if onnxruntime is installed.
    """
    if torch.__version__ < MIN_TORCH:
        raise ExportError(f"PyTorch is {torch.__version__}; export needs 2.10 or later. Export on another machine")
    require("tributary_fl.torch.export", "onnx", "onnxscript")
    # ONNX Runtime reads this when it is first imported.
    os.environ.setdefault("ORT_DISABLE_TELEMETRY", "1")
    from . import _graph, _verify

    model = unwrap(model)
    state, inputs = State(model), _read_example(model, example, dynamic_batch)
    _check_size(sum(tensor.nbytes for tensor in state.stored.values()))
    # PyTorch treats an axis of size 1 as fixed. Two other sizes show that the batch really varies.
    traced, *checked = [inputs.with_batch(size) for size in (2, 1, 3)] if dynamic_batch else [inputs, inputs]
    results = [_predict(model, each) for each in checked]
    names = _choose_names(state, list(inputs.tensors), results[0], input_names, output_names)
    with _evaluating(model, dropout=dropout), _quietly():
        proto = _graph.convert(_trace(model, traced, dynamic_batch), state, *names)
    _graph.write_tensors(proto, state)
    proto.metadata_props.add(key=METADATA_KEY, value=state.to_metadata())
    data = proto.SerializeToString()
    _check_size(len(data))
    if verify:
        cases = [(list(each.tensors.values()), _flatten(result)) for each, result in zip(checked, results, strict=True)]
        problem = _verify.find_difference(proto, data, cases)
        if problem is not None:
            raise ExportError(problem)
    if dropout:
        _warn_of_lost_dropout(model)
    Path(path).write_bytes(data)


def _trace(model: nn.Module, inputs: Inputs, dynamic_batch: bool) -> Any:
    args, kwargs = inputs.split()
    shapes = tuple({0: "batch"} for _ in inputs.tensors) if dynamic_batch else None
    try:
        # The optimizer folds BatchNorm into convolutions, and merges or drops parameters.
        return torch.onnx.export(
            model, args, kwargs=kwargs, dynamic_shapes=shapes, dynamo=True, optimize=False, verbose=False
        )
    except torch.onnx.OnnxExporterError as error:
        if "inferred a static shape" not in str(error.__cause__):
            raise
        raise ExportError(
            "forward fixes the batch size, for example by a loop over the batch: "
            "use tensor operations, or pass dynamic_batch=False"
        ) from error


def _check_size(size: int) -> None:
    if size > MAX_BYTES:
        raise ExportError(
            f"the model has {size / 2**20:.0f} MiB, and an EdgeModel takes {MAX_BYTES // 2**20}: "
            "use a container trainer and tributary_fl.torch.save(model, path, trainable_only=True)"
        )


def _read_example(model: nn.Module, example: Example, dynamic_batch: bool) -> Inputs:
    declared = [name for name, each in signature(model.forward).parameters.items() if each.kind < each.VAR_POSITIONAL]
    if isinstance(example, Mapping):
        # The exporter matches dynamic axes and orders inputs by the signature.
        tensors = {name: example[name] for name in [*declared, *example] if name in example}
    else:
        values = list(example) if isinstance(example, tuple | list) else [example]
        tensors = {declared[at] if at < len(declared) else f"input_{at}": each for at, each in enumerate(values)}
    if not tensors:
        raise ValueError("example is empty; expected a tensor for each input")
    for name, value in tensors.items():
        if not isinstance(value, torch.Tensor):
            raise TypeError(f"example: {name} is a {type(value).__name__}; expected a tensor")
    batches = {value.shape[0] if value.ndim > 0 else 0 for value in tensors.values()}
    if dynamic_batch and (len(batches) > 1 or 0 in batches):
        shapes = ", ".join(f"{name} {list(value.shape)}" for name, value in tensors.items())
        raise ValueError(f"example: {shapes}; expected the same batch as the first axis of all, or dynamic_batch=False")
    # The exporter would merge two inputs that are the same tensor.
    return Inputs({name: value.detach().clone() for name, value in tensors.items()}, isinstance(example, Mapping))


def _predict(model: nn.Module, inputs: Inputs) -> Any:
    # forward may change its arguments in place.
    args, kwargs = Inputs({name: each.clone() for name, each in inputs.tensors.items()}, inputs.by_keyword).split()
    with _evaluating(model, dropout=False), torch.no_grad():
        return model(*args, **kwargs)


def _flatten(result: Any) -> list[torch.Tensor]:
    leaves = [leaf for leaf in tree_leaves(result) if leaf is not None]
    for leaf in leaves:
        if not isinstance(leaf, torch.Tensor):
            raise ExportError(f"forward returns a {type(leaf).__name__}; expected tensors, or a tuple or dict of them")
    return leaves


def _choose_names(
    state: State, arguments: list[str], result: Any, inputs: Sequence[str] | None, outputs: Sequence[str] | None
) -> tuple[list[str], list[str]]:
    count = len(_flatten(result))
    keys = [str(key) for key in result] if isinstance(result, Mapping) else list(getattr(result, "_fields", []))
    numbered = ["output"] if count == 1 else [f"output_{at}" for at in range(count)]
    outputs = (keys if len(keys) == count else numbered) if outputs is None else outputs
    inputs = arguments if inputs is None else inputs
    for option, names, expected in (("input_names", inputs, len(arguments)), ("output_names", outputs, count)):
        if isinstance(names, str) or len(names) != expected:
            raise ValueError(f"{option} is {names!r}; expected a list of {expected}")
    both = [*inputs, *outputs]
    taken = [name for at, name in enumerate(both) if name in state.tensors or name in both[:at]]
    if taken:
        raise ValueError(f"{list_names(taken)} names two inputs, outputs or tensors; set input_names and output_names")
    return list(inputs), list(outputs)


class _ForceDropout(torch.overrides.TorchFunctionMode):
    """Switches nn.Dropout and F.dropout on or off. train() would also change BatchNorm and the model's own branches."""

    def __init__(self, is_active: bool) -> None:
        super().__init__()
        self.is_active = is_active

    def __torch_function__(
        self, func: Callable[..., Any], types: Any, args: Sequence[Any] = (), kwargs: dict[str, Any] | None = None
    ) -> Any:
        if func is nn.functional.dropout:
            kwargs = {**(kwargs or {}), "training": self.is_active, "inplace": False}
        return func(*args, **(kwargs or {}))


@contextmanager
def _evaluating(model: nn.Module, *, dropout: bool) -> Iterator[None]:
    """Restores the modes, the buffers and the CPU's random numbers afterwards."""
    modes = [(module, module.training) for module in model.modules()]
    buffers = [
        (module, name, buffer, buffer.clone())
        for module in model.modules()
        for name, buffer in module.named_buffers(recurse=False)
    ]
    try:
        model.eval()
        with torch.random.fork_rng(devices=[]), _ForceDropout(dropout):
            yield
    finally:
        for module, training in modes:
            module.training = training
        for module, name, buffer, saved in buffers:
            if not torch.equal(buffer, saved):
                buffer.detach().copy_(saved)
            setattr(module, name, buffer)


@contextmanager
def _quietly() -> Iterator[None]:
    """The exporter warns of its own internals, of torchvision's operators, and of the axis that all inputs share."""
    loggers = [logging.getLogger(f"torch.onnx._internal.exporter.{name}") for name in ("_schemas", "_registration")]
    levels = {logger: logger.level for logger in loggers}
    try:
        for logger in levels:
            logger.setLevel(logging.ERROR)
        with warnings.catch_warnings():
            warnings.filterwarnings("ignore", ".*(LeafSpec|_flat_weights|The axis name: batch will not be used)")
            yield
    finally:
        for logger, level in levels.items():
            logger.setLevel(level)


def _warn_of_lost_dropout(model: nn.Module) -> None:
    def is_lost(module: nn.Module) -> bool:
        if isinstance(module, nn.MultiheadAttention | nn.RNNBase):
            return bool(module.dropout > 0)
        is_random = isinstance(module, nn.modules.dropout._DropoutNd) or type(module).__name__ == "StochasticDepth"
        return is_random and not isinstance(module, nn.Dropout) and module.p > 0

    lost = [name or type(module).__name__ for name, module in model.named_modules() if is_lost(module)]
    if lost:
        message = f"the built-in engine trains without the dropout of {list_names(lost)}; a container trainer keeps it"
        warnings.warn(message, stacklevel=3)
