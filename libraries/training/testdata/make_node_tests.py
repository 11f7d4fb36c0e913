"""Writes node-tests.jsonl: the ONNX conformance cases for the operators that training supports.

    pip install onnx==1.23.2 && python make_node_tests.py

The operator list comes from the registry in ../operators, so node_modules must be installed. Each line is one case: the
base64 model (with its inputs as initializers) and the reference outputs. A case uses the opset of the operator's latest
version, or the newest supported opset in which the node is valid; float64 is converted to float32. All small cases are kept,
plus the smallest large ones for operators with few cases. Skipped: element types other than float32, int64, int32 and bool,
empty tensors, expanded functions, random Dropout, and Mod and Resize cases that ONNX Runtime lacks or computes differently.
"""
import base64
import json
import pathlib
import re
import subprocess

import numpy as np
import onnx
from onnx import numpy_helper
from onnx.backend.test.case.node import collect_testcases

OLDEST, NEWEST = 13, 24
# Cases with tensors of up to SMALL elements are always kept; up to LARGE only among an operator's first FEW.
SMALL, LARGE, FEW = 200, 1000, 24
TYPES = {np.dtype(np.float32): "float32", np.dtype(np.int64): "int64", np.dtype(np.int32): "int32", np.dtype(bool): "bool"}
NOT_FINITE = {"inf": "Infinity", "-inf": "-Infinity", "nan": "NaN"}
here = pathlib.Path(__file__).parent
registry = (here / "../operators/index.ts").resolve().as_uri()
script = f"import('{registry}').then((registry) => console.log(registry.SUPPORTED_OPERATORS.join()))"
node = here.parents[3] / "node_modules/.bin/node"
supported = set(subprocess.run([node, "-e", script], check=True, capture_output=True, text=True).stdout.strip().split(","))


def numbers(array):
    values = array.flatten().tolist()
    if array.dtype == np.float32:
        values = [float(f"{value:.7g}") for value in values]
    return [NOT_FINITE.get(str(v)) or (int(v) if v == int(v) else v) for v in values]


def converted(model, inputs):
    """Returns the model with its inputs turned into initializers, in the order of the data."""
    copy = onnx.ModelProto()
    copy.CopyFrom(model)
    tensors = [numpy_helper.from_array(array, info.name) for array, info in zip(inputs, copy.graph.input)]
    del copy.graph.input[:]
    for info in copy.graph.output:
        if info.type.tensor_type.elem_type == onnx.TensorProto.DOUBLE:
            info.type.tensor_type.elem_type = onnx.TensorProto.FLOAT
    copy.graph.initializer.extend(tensors)
    copy.graph.doc_string = copy.producer_name = ""
    copy.ir_version = 10
    [imported] = copy.opset_import
    imported.version = min(max(imported.version, OLDEST), NEWEST)
    return copy


def is_valid(model):
    """Whether the node is valid in the chosen opset."""
    try:
        onnx.checker.check_model(model)
        return True
    except onnx.checker.ValidationError:
        return False


def suits(model, inputs, outputs):
    [node, *others] = model.graph.node
    arrays = [*inputs, *outputs]
    return (not others and node.op_type in supported and node.domain == ""
            and all(isinstance(array, np.ndarray) and array.dtype in TYPES for array in arrays)
            and all(array.size > 0 for array in arrays))


def plain(value):
    value = np.asarray(value) if isinstance(value, np.generic) else value
    return value.astype(np.float32) if isinstance(value, np.ndarray) and value.dtype == np.float64 else value


LEFT_OUT = re.compile("training_dropout|mod_float.*fmod_0|resize_downsample_scales_linear_align_corners")
cases, left_out = {}, 0
for case in collect_testcases(None):
    model = case.model
    if model is None or len(model.graph.node) != 1:
        continue
    for inputs, outputs in case.data_sets:
        inputs, outputs = [[plain(value) for value in values] for values in (inputs, outputs)]
        if LEFT_OUT.search(case.name) or not suits(model, inputs, outputs) or not is_valid(converted(model, inputs)):
            left_out += 1
            continue
        operator = model.graph.node[0].op_type
        size = max(array.size for array in [*inputs, *outputs])
        cases.setdefault(operator, []).append((size, {
            "name": re.sub("^test_", "", case.name),
            "op": operator,
            "model": base64.b64encode(converted(model, inputs).SerializeToString()).decode(),
            "outputs": [{"type": TYPES[v.dtype], "shape": list(v.shape), "data": numbers(v)} for v in outputs],
        }))
lines = []
for operator, own in cases.items():
    for place, (size, entry) in enumerate(sorted(own, key=lambda found: found[0])):
        if size <= SMALL or (size <= LARGE and place < FEW):
            lines.append(json.dumps(entry, separators=(",", ":")))
        else:
            left_out += 1
path = here / "node-tests.jsonl"
path.write_text("".join(line + "\n" for line in lines))
print(f"{len(lines)} cases of {len(cases)} operators, {path.stat().st_size} bytes; {left_out} left out")
print(f"without a case: {sorted(supported - set(cases))}")
