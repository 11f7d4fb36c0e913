"""Compares Tributary's files with LiteRT and TensorFlow Lite Micro, and prints JSON.

    compare.py import FILE.tflite FILE.onnx
    compare.py campaign FOLDER
"""

import json
import sys
from pathlib import Path
from typing import Any

import flatbuffers
import numpy as np
import onnxruntime
from ai_edge_litert import schema_py_generated as schema
from ai_edge_litert.interpreter import Interpreter
from tflite_micro.python.tflite_micro import runtime

Array = Any
STORED = {schema.TensorType.INT8: np.int8, schema.TensorType.UINT8: np.uint8, schema.TensorType.INT32: np.int32}


def quantize(values: Array, port: dict[str, Any]) -> Array:
    scale, zero_point = port["quantization"]
    if scale:
        limits = np.iinfo(port["dtype"])
        values = np.clip(np.round(values / scale) + zero_point, limits.min, limits.max)
    return values.astype(port["dtype"]).reshape(port["shape"])


def dequantize(values: Array, port: dict[str, Any]) -> Array:
    scale, zero_point = port["quantization"]
    return ((scale or 1) * (values.astype(float) - zero_point)).astype(np.float32)


def run_tflite(file: bytes, samples: Array, is_micro: bool = False) -> Array:
    """Each sample has one array for each input. Returns the first output of each."""
    litert = Interpreter(model_content=file)
    litert.allocate_tensors()
    inputs, output = litert.get_input_details(), litert.get_output_details()[0]
    micro = runtime.Interpreter.from_bytes(file) if is_micro else None
    results = []
    for sample in samples:
        for index, port in enumerate(inputs):
            litert.set_tensor(port["index"], quantize(sample[index], port))
            if micro:
                micro.set_input(quantize(sample[index], port), index)
        (micro or litert).invoke()
        results.append(dequantize(micro.get_output(0) if micro else litert.get_tensor(output["index"]), output).ravel())
    return np.array(results)


def run_onnx(path: Path, samples: Array) -> Array:
    session = onnxruntime.InferenceSession(path)
    names = [port.name for port in session.get_inputs()]
    return np.array([session.run(None, dict(zip(names, sample, strict=True)))[0].ravel() for sample in samples])


def pack(model: Any) -> bytes:
    builder = flatbuffers.Builder()
    builder.Finish(model.Pack(builder), b"TFL3")
    return bytes(builder.Output())


def remove_quantization(model: Any) -> Any:
    """Gives LiteRT the same weights in float32, without any code of Tributary."""
    graph = model.subgraphs[0]
    for tensor in graph.tensors:
        grid, data = tensor.quantization, model.buffers[tensor.buffer].data
        if grid is None or grid.scale is None:
            continue
        if data is not None and len(data) > 0:
            values = np.moveaxis(data.view(STORED[tensor.type]).reshape(tensor.shape), grid.quantizedDimension, -1)
            real = np.moveaxis((values - grid.zeroPoint) * grid.scale, -1, grid.quantizedDimension)
            tensor.buffer = len(model.buffers)
            model.buffers.append(schema.BufferT(np.frombuffer(real.astype(np.float32).tobytes(), np.uint8)))
        tensor.type, tensor.quantization = schema.TensorType.FLOAT32, None
    for code in model.operatorCodes:
        if code.deprecatedBuiltinCode in (schema.BuiltinOperator.QUANTIZE, schema.BuiltinOperator.DEQUANTIZE):
            code.builtinCode = code.deprecatedBuiltinCode = schema.BuiltinOperator.CAST
            code.version = 1
    return model


def compare_import(tflite: Path, onnx: Path) -> dict[str, float]:
    model = schema.ModelT.InitFromPackedBuf(tflite.read_bytes(), 0)
    for tensor in model.subgraphs[0].tensors:
        # LiteRT rejects the axis that old converters gave to biases. TensorFlow Lite Micro ignores it.
        if tensor.quantization is not None and tensor.shape is not None and len(tensor.shape) == 1:
            tensor.quantization.quantizedDimension = 0
    file, random = pack(model), np.random.default_rng(1)
    ports = Interpreter(model_content=file).get_input_details()

    def draw(port: dict[str, Any]) -> Array:
        return dequantize(quantize(random.normal(0, 8 * port["quantization"][0] or 1, port["shape"]), port), port)

    samples = [[draw(port) for port in ports] for _ in range(32)]
    stored, exact = run_tflite(file, samples), run_tflite(pack(remove_quantization(model)), samples)
    ours = run_onnx(onnx, samples)
    pairs = {"error": ours - stored, "noise": exact - stored, "floatError": ours - exact}
    return {name: float(np.linalg.norm(values) / np.linalg.norm(exact)) for name, values in pairs.items()}


def compare_campaign(folder: Path) -> dict[str, dict[str, float]]:
    nodes = [np.load(path) for path in sorted(folder.glob("data/*/samples.npz"))]
    parts = [*nodes, np.load(folder / "unseen.npz")]
    x, labels = (np.concatenate([part[name] for part in parts]) for name in ("x", "label"))
    counts = [len(node["label"]) for node in nodes]
    held_out = np.flatnonzero(np.concatenate([np.arange(count) >= count - count // 5 for count in counts]))
    samples = x[:, None, None]
    expected = run_onnx(folder / "out/tiny.onnx", samples)

    def score(name: str, is_micro: bool = False) -> dict[str, float]:
        outputs = run_tflite((folder / name).read_bytes(), samples, is_micro)
        metric = ((outputs - x) ** 2).mean(1) if outputs.shape == x.shape else outputs.argmax(1) == labels
        return {
            "agreement": float(np.mean(outputs.argmax(1) == expected.argmax(1))),
            "heldOut": float(metric[held_out].mean()),
            "unseen": float(metric[sum(counts) :].mean()),
        }

    return {
        "source": score("model.tflite"),
        "uncalibrated": score("out/uncalibrated.tflite"),
        "litert": score("out/tiny.tflite"),
        "micro": score("out/tiny.tflite", True),
    }


paths = [Path(argument) for argument in sys.argv[2:]]
print(json.dumps(compare_import(*paths) if sys.argv[1] == "import" else compare_campaign(*paths)))
