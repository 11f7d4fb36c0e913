"""Runs published versions in LiteRT and OpenVINO. Reads the requests from standard input and prints the outputs."""

import importlib.util
import json
import sys
from typing import Any

import numpy as np
from ai_edge_litert.interpreter import Interpreter

if importlib.util.find_spec("openvino_telemetry"):
    sys.exit("openvino-telemetry is installed, and would report home")

import openvino

Arrays = dict[str, Any]
CORE = openvino.Core()


def run_litert(path: str, inputs: Arrays) -> Arrays:
    return dict(Interpreter(model_path=path).get_signature_runner()(**inputs))


def run_openvino(path: str, inputs: Arrays) -> Arrays:
    # The default is bfloat16 on processors that have it.
    model = CORE.compile_model(
        path, "CPU", {"INFERENCE_PRECISION_HINT": "f32", "INFERENCE_NUM_THREADS": 1}
    )
    return {
        name: values
        for port, values in model(inputs).items()
        for name in port.get_names()
    }


def run_openvino_on_tflite(path: str, inputs: Arrays) -> Arrays:
    """OpenVINO ignores the signature and uses the names of the tensors."""
    runner = Interpreter(model_path=path).get_signature_runner()
    outputs = run_openvino(
        path,
        {
            each["name"]: inputs[name]
            for name, each in runner.get_input_details().items()
        },
    )
    return {
        name: outputs[each["name"]]
        for name, each in runner.get_output_details().items()
    }


def answer(request: dict[str, Any]) -> dict[str, Any]:
    inputs = {
        each["name"]: np.array(each["data"], "float32")
        .astype(each["type"])
        .reshape(each["shape"])
        for each in request["inputs"]
    }
    runs = {
        "LiteRT": (run_litert, "tflite"),
        "OpenVINO, .tflite": (run_openvino_on_tflite, "tflite"),
        "OpenVINO, ONNX": (run_openvino, "onnx"),
    }
    results: dict[str, Any] = {}
    for runtime, (run, form) in runs.items():
        try:
            results[runtime] = {
                name: values.ravel().tolist()
                for name, values in run(request[form], inputs).items()
            }
        except (KeyError, RuntimeError, ValueError) as error:
            results[runtime] = repr(error)
    return results


print(json.dumps([answer(request) for request in json.load(sys.stdin)]))
