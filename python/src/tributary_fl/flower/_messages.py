"""Converts between tasks and the content of messages, for the Message API and for `client_fn` apps."""

from __future__ import annotations

from argparse import Namespace
from typing import Any, NamedTuple

from flwr.app import Array, ArrayRecord, ConfigRecord, RecordDict
from flwr.common import Code, EvaluateIns, FitIns, ndarrays_to_parameters, parameters_to_ndarrays

from .._process import log_once
from .._report import round_weight
from .._task import Task, is_numbered, require_order

try:
    from flwr.compat.common import recorddict_compat as compat
except ImportError:
    # Older releases of Flower have the module here.
    from flwr.common import recorddict_compat as compat

__all__ = ["STEPS_KEY", "compat", "make_content", "make_legacy_content", "read_legacy_reply", "read_reply"]

STEPS_KEY = "num-steps"


class Reply(NamedTuple):
    parameters: dict[str, Any] | list[Any] | None
    samples: Any
    metrics: dict[str, Any]


def make_content(task: Task, config: dict[str, Any], options: Namespace) -> RecordDict:
    class GlobalArrays(ArrayRecord):
        def to_numpy_ndarrays(self, *, keep_input: bool = True) -> Any:
            require_order(task)
            return super().to_numpy_ndarrays(keep_input=keep_input)

    # An Array is a copy, so each original is freed at once.
    parameters = task.parameters()
    arrays = {name: Array(parameters.pop(name)) for name in task.names}
    record = ArrayRecord(arrays) if task.ordered else GlobalArrays(arrays)
    return RecordDict({options.arrays_key: record, options.config_key: ConfigRecord(config)})


def read_reply(task: Task, content: RecordDict, options: Namespace) -> Reply:
    metrics = {name: value for record in content.metric_records.values() for name, value in record.items()}
    if options.weight_key not in metrics:
        raise ValueError(
            f"the reply has no metric {options.weight_key!r}, only {sorted(metrics)}: "
            "add it, or name the count of samples with --weight-key"
        )
    samples = round_weight(options.weight_key, metrics.pop(options.weight_key))
    key = _find_arrays(content, options.arrays_key) if task.kind == "train" else None
    for name in (*content.array_records, *content.config_records):
        if name != key:
            log_once(f"the record {name!r} of the {task.kind} reply is dropped: no ServerApp reads it")
    if key is None:
        return Reply(None, samples, metrics)
    arrays = {name: array.numpy() for name, array in content.array_records[key].items()}
    # ArrayRecord(list) numbers its arrays, whatever names the app received.
    by_position = is_numbered(list(arrays)) and not set(arrays) <= set(task.names)
    return Reply(list(arrays.values()) if by_position else arrays, samples, metrics)


def _find_arrays(content: RecordDict, preferred: str) -> str:
    keys: list[str] = list(content.array_records)
    if preferred in keys:
        return preferred
    if len(keys) != 1:
        raise ValueError(f"the train reply has the ArrayRecords {keys}: return one, or name it with --arrays-key")
    return keys[0]


def make_legacy_content(task: Task, config: dict[str, Any], count: int | None = None) -> RecordDict:
    require_order(task)
    parameters = ndarrays_to_parameters(list(task.parameters().values())[:count])
    if task.kind == "train":
        return compat.fitins_to_recorddict(FitIns(parameters, config), keep_input=False)
    return compat.evaluateins_to_recorddict(EvaluateIns(parameters, config), keep_input=False)


def read_legacy_reply(task: Task, content: RecordDict) -> Reply | None:
    """Returns None if the client has no `evaluate`."""
    trained = task.kind == "train"
    result = compat.recorddict_to_fitres(content, False) if trained else compat.recorddict_to_evaluateres(content)
    if result.status.code == Code.EVALUATE_NOT_IMPLEMENTED:
        return None
    if result.status.code != Code.OK:
        raise RuntimeError(f"the client answered {result.status.code.name}: {result.status.message}")
    if trained:
        return Reply(parameters_to_ndarrays(result.parameters), result.num_examples, dict(result.metrics))
    return Reply(None, result.num_examples, {**result.metrics, "loss": result.loss})
