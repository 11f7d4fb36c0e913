"""Converts between real values and a model's tensors. Training never changes these scales, so firmware may fix them."""

from typing import Any

import numpy as np
from numpy.typing import NDArray

Details = dict[str, Any]


def quantize(sample: list[float], details: Details) -> NDArray[Any]:
    values = np.resize(np.array(sample, np.float32), details["shape"])
    if details["dtype"] == np.float32:
        return values
    scale, zero_point = read_scale(details)
    limits = np.iinfo(details["dtype"])
    # Without the clamp, a value beyond the range would wrap around.
    return np.array(np.clip(np.round(values / scale) + zero_point, limits.min, limits.max), details["dtype"])


def dequantize(output: NDArray[Any], details: Details) -> NDArray[Any]:
    scale, zero_point = read_scale(details)
    return np.ravel(scale * (output.astype(np.float64) - zero_point))


def read_scale(details: Details) -> tuple[float, int]:
    parameters = details["quantization_parameters"]
    if len(parameters["scales"]) == 0:
        return 1.0, 0
    return float(parameters["scales"][0]), int(parameters["zero_points"][0])
