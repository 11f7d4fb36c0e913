"""Compares an exported file's outputs with its model's."""

import warnings
from collections.abc import Sequence
from importlib.util import find_spec

import numpy as np
import onnx
import torch

from ._weights import to_array

Case = tuple[Sequence[torch.Tensor], Sequence[torch.Tensor]]

RANDOM_OPERATORS = ("Random", "Bernoulli", "Multinomial")
# Relative to an output's largest value. Rounding stays below this, also with a GPU's TF32 convolutions.
TOLERANCE = {torch.float16: 5e-2, torch.bfloat16: 5e-2}
DEFAULT_TOLERANCE = 5e-3


def find_difference(proto: onnx.ModelProto, data: bytes, cases: Sequence[Case]) -> str | None:
    """Describes the first problem, if there is one."""
    if find_spec("onnxruntime") is None:
        warnings.warn("the exported outputs are not verified: pip install onnxruntime", stacklevel=3)
        return None
    import onnxruntime

    onnxruntime.disable_telemetry_events()
    options = onnxruntime.SessionOptions()
    # Errors are raised anyway, and it would warn of each unused tensor.
    options.log_severity_level = 4
    options.intra_op_num_threads = torch.get_num_threads()
    names = [value.name for value in proto.graph.input]
    try:
        session = onnxruntime.InferenceSession(data, options, providers=["CPUExecutionProvider"])
        results = [session.run(None, dict(zip(names, map(to_array, inputs), strict=True))) for inputs, _ in cases]
    except Exception as error:  # ONNX Runtime's errors have no common base class.
        return f"ONNX Runtime cannot run the file, so agents could not serve it; is the model float32? {error}"
    is_random = any(node.op_type.startswith(RANDOM_OPERATORS) for node in proto.graph.node)
    if is_random:
        warnings.warn("the model draws random numbers, so only the shapes of its outputs are verified", stacklevel=3)
    for (_, expected), found in zip(cases, results, strict=True):
        for value, tensor, array in zip(proto.graph.output, expected, found, strict=True):
            problem = _compare(array, tensor, is_random)
            if problem is not None:
                return (
                    f"output {value.name} {problem}: the exporter mistranslated an operation, such as "
                    "label_smoothing; rewrite it. If the model ranks nearly equal scores, pass verify=False"
                )
    return None


def _compare(found: np.ndarray, tensor: torch.Tensor, is_random: bool) -> str | None:
    expected = to_array(tensor).astype(np.float64)
    if found.shape != expected.shape:
        return f"has the shape {list(found.shape)} in the file and {list(expected.shape)} in PyTorch"
    scale = np.abs(expected[np.isfinite(expected)]).max(initial=0)
    allowed = 1e-6 + TOLERANCE.get(tensor.dtype, DEFAULT_TOLERANCE) * scale if tensor.is_floating_point() else 0
    wrong = ~np.isclose(found, expected, rtol=0, atol=allowed, equal_nan=True)
    if is_random or not wrong.any():
        return None
    return f"differs from PyTorch's by {np.abs(found[wrong] - expected[wrong]).max():.3g}"
