"""Turns the values of a result, which often are NumPy's or PyTorch's, into JSON."""

from __future__ import annotations

import math
import numbers
from collections.abc import Mapping
from typing import Any

from ._process import log_once


def to_json(value: Any) -> Any:
    """JSON has no NaN or infinity, so they become null."""
    if hasattr(value, "tolist"):
        value = value.tolist()
    if isinstance(value, Mapping):
        return {str(key): to_json(one) for key, one in value.items()}
    if isinstance(value, (list, tuple)):
        return [to_json(one) for one in value]
    if isinstance(value, numbers.Integral):
        return int(value)
    if isinstance(value, numbers.Real):
        return float(value) if math.isfinite(value) else None
    return value


def to_count(field: str, value: Any) -> int:
    count = to_json(value)
    if not isinstance(count, (int, float)) or count < 0 or count != int(count):
        raise ValueError(f"{field} is {value!r}: it must be a whole number, and not negative")
    return int(count)


def round_weight(field: str, value: Any) -> Any:
    """The frameworks accept any number as a weight, and the protocol only a count. A positive one stays positive."""
    number = to_json(value)
    if not isinstance(number, float) or number < 0 or number.is_integer():
        return value
    log_once(f"{field} is not a whole number, so it is rounded, to at least 1")
    return max(1, round(number))


def to_metrics(metrics: Mapping[str, Any]) -> dict[str, Any]:
    converted = {}
    for name, given in metrics.items():
        value = to_json(given)
        while isinstance(value, list) and len(value) == 1 and hasattr(given, "shape"):
            value = value[0]
        is_number = isinstance(value, (int, float)) or (value is None and given is not None)
        if is_number or (isinstance(value, dict) and set(value) == {"sum", "count"}):
            converted[str(name)] = value
        else:
            log_once(f"the metric {name!r} is dropped: it is neither a number nor a sum with a count")
    return converted
