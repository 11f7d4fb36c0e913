"""Edits the exporter's graph so that its initializers are exactly the model's tensors."""

from collections.abc import Iterator
from itertools import count
from typing import Any

import onnx
import onnx_ir as ir
import torch
from onnx_ir.passes import common as passes

from ._state import State, identify

# The compiler finds layers and their parameters by these. The others include stack traces with local paths.
KEPT_NODE_METADATA = ("pkg.torch.onnx.name_scopes", "pkg.torch.onnx.fx_node")


def convert(program: Any, state: State, input_names: list[str], output_names: list[str]) -> onnx.ModelProto:
    model = program.model
    passes.InlinePass()(model)
    graph = model.graph
    for node in graph.all_nodes():
        kept = {key: node.metadata_props[key] for key in KEPT_NODE_METADATA if key in node.metadata_props}
        node.metadata_props.clear()
        node.metadata_props.update(kept)
        node.doc_string = None
        # Without its input training_mode, Dropout is off in predictions. The compiler still trains with it.
        if node.op_type == "Dropout" and len(node.inputs) > 2:
            node.resize_inputs(2)
    _merge_aliases(graph, state)
    _remove_unused_nodes(graph)
    _rename(graph, state, input_names, output_names)
    return ir.serde.serialize_model(model)


def write_tensors(proto: onnx.ModelProto, state: State) -> None:
    """Writes the model's own values, also of tensors that the graph does not use. Raises if a shape or type differs."""
    existing = {tensor.name: tensor for tensor in proto.graph.initializer}
    for name, tensor in state.stored.items():
        value = ir.serde.serialize_tensor(ir.tensor(tensor.detach().cpu().contiguous(), name=name))
        found = existing.get(name)
        if found is None:
            proto.graph.initializer.append(value)
        elif (found.dims, found.data_type) == (value.dims, value.data_type):
            found.CopyFrom(value)
        else:
            raise ValueError(f"the exporter changed the shape or type of {name}; forward must not replace it")


def _merge_aliases(graph: ir.Graph, state: State) -> None:
    """Stores each tensor once, under its first name.

    The exporter picks any name of a tied parameter. If forward reaches a parameter through a plain list, the exporter
    makes it a constant, which trained weights would not replace.
    """
    by_memory = {identify(tensor): name for name, tensor in state.stored.items()}
    for name, value in list(graph.initializers.items()):
        raw = getattr(value.const_value, "raw", None)
        shared = by_memory.get(identify(raw)) if isinstance(raw, torch.Tensor) else None
        stored = state.stored_as.get(name, shared)
        if stored is None or stored == name:
            continue
        if stored in graph.initializers:
            value.replace_all_uses_with(graph.initializers[stored], replace_graph_outputs=True)
            del graph.initializers[name]
        else:
            value.name = stored


def _remove_unused_nodes(graph: ir.Graph) -> None:
    # The library's pass also removes unused initializers.
    for node in reversed(list(graph)):
        if not any(value.uses() or value.is_graph_output() for value in node.outputs):
            graph.remove(node, safe=True)


def _rename(graph: ir.Graph, state: State, input_names: list[str], output_names: list[str]) -> None:
    """Names the inputs and outputs. Values are named after operators, so `mean` may collide with a buffer."""
    for at, value in enumerate(list(graph.outputs)):
        # An output that is also an input, a weight or another output needs a value of its own.
        if value.producer() is None or value in list(graph.outputs)[:at]:
            copy = ir.node("Identity", [value])
            copy.outputs[0].type, copy.outputs[0].shape = value.type, value.shape
            graph.append(copy)
            graph.outputs[at] = copy.outputs[0]
    reserved = {*state.tensors, *input_names, *output_names}
    computed = [value for node in graph.all_nodes() for value in node.outputs]
    constants = [value for name, value in graph.initializers.items() if name not in state.stored]
    used = reserved | {value.name for value in [*computed, *constants]}
    fresh: Iterator[str] = (name for at in count() if (name := f"val_{at}") not in used)
    for value in [*computed, *constants]:
        if value.name in reserved:
            value.name = next(fresh)
    for value, name in zip([*graph.inputs, *graph.outputs], [*input_names, *output_names], strict=True):
        value.name = name
