"""Runs quantized files in LiteRT on real values. Reads the requests from standard input and prints the outputs."""

import base64
import json
import sys

import numpy as np
from ai_edge_litert.interpreter import Interpreter, OpResolverType


def run(file: str, x: list[float], kernels: OpResolverType) -> list[float]:
    interpreter = Interpreter(model_content=base64.b64decode(file), experimental_op_resolver_type=kernels)
    interpreter.allocate_tensors()
    source, result = interpreter.get_input_details()[0], interpreter.get_output_details()[0]
    samples = np.reshape(x, (-1, *source["shape"]))
    scale, zero_point = source["quantization"]
    if scale:
        limits = np.iinfo(source["dtype"])
        samples = np.clip(np.round(samples / scale) + zero_point, limits.min, limits.max)
    scale, zero_point = result["quantization"]
    outputs: list[float] = []
    for sample in samples.astype(source["dtype"]):
        interpreter.set_tensor(source["index"], sample)
        interpreter.invoke()
        outputs.extend((scale or 1) * (interpreter.get_tensor(result["index"]).astype(float).ravel() - zero_point))
    return outputs


# The default is XNNPACK. Only the reference kernels check that tied scales are equal.
KERNELS = [OpResolverType.AUTO, OpResolverType.BUILTIN_REF]
print(json.dumps([[run(each["file"], each["x"], kernels) for kernels in KERNELS] for each in json.load(sys.stdin)]))
