"""Converts between tasks and FLModels."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from typing import Any

from nvflare.app_common.abstract.fl_model import FLModel, MetaKey, ParamsType

from .._files import to_array
from .._process import log_once
from .._report import round_weight
from .._task import Task
from .._unsent import watch
from ._layers import from_layers, has_layer_names, to_layers

SAMPLES_KEY = "samples"


def choose_exchange(task: Task, handles_layers: bool) -> str:
    """A script that converts between layers and tensors by itself needs the tensors."""
    exchange = "pytorch" if "torch" in sys.modules else "numpy"
    # The import also reveals a conversion in one of the script's modules.
    handles_layers = handles_layers or "nvflare.app_opt.tf.utils" in sys.modules
    if has_layer_names(task.names) and not handles_layers:
        exchange = "keras"
    log_once(f"the script receives parameters in the {exchange} format: see --exchange")
    return exchange


def make_model(task: Task, exchange: str) -> FLModel:
    parameters: dict[str, Any] = task.parameters()
    if exchange == "keras":
        parameters = to_layers(parameters)
    elif exchange == "pytorch":
        import torch

        parameters = {name: torch.from_numpy(array) for name, array in parameters.items()}
    planned = dict(zip(("learning_rate", "epochs", "batch_size"), task._get_written(), strict=True))
    meta = {**{key: value for key, value in planned.items() if value is not None}, **task.config}
    # NVFlare counts rounds from 0.
    return FLModel(params=parameters, current_round=task.round - 1, total_rounds=task.rounds, meta=watch(meta))


def send_model(task: Task, model: FLModel, logged: Mapping[str, Any], exchange: str) -> None:
    # The script may send the meta that it received, in which the lookups below would warn.
    meta = dict(model.meta or {})
    metrics = {**logged, **(model.metrics or {})}
    steps = round_weight(MetaKey.NUM_STEPS_CURRENT_ROUND, meta.get(MetaKey.NUM_STEPS_CURRENT_ROUND))
    # NVFlare's FedAvg weighs by steps, and equally without them.
    samples = round_weight(SAMPLES_KEY, meta.get(SAMPLES_KEY, steps or 1))
    if SAMPLES_KEY not in meta:
        weight = "its steps" if steps else "1"
        log_once(f"the {task.kind} reply has no meta[{SAMPLES_KEY!r}], so its samples and weight are {weight}")
    if model.optimizer_params is not None:
        log_once("optimizer_params is dropped: Tributary merges only params")
    if task.kind == "train":
        parameters = _read_parameters(task, model, exchange)
        # NVFlare takes the metrics beside params as an evaluation of the global model.
        task.done(parameters, samples=samples, steps=steps, metrics=metrics, before_training=list(model.metrics or {}))
        return
    if model.params is not None:
        log_once("the params of an evaluate reply are dropped: check flare.is_evaluate() to save the training")
    task.done(samples=samples if metrics else 0, metrics=metrics)


def _read_parameters(task: Task, model: FLModel, exchange: str) -> Any:
    if model.params is None:
        raise ValueError("the reply to a train task has no params: send FLModel(params=...)")
    sent = from_layers(model.params) if exchange == "keras" else model.params
    if model.params_type != ParamsType.DIFF:
        return sent
    if not isinstance(sent, Mapping):
        raise TypeError(f"params is a {type(sent).__name__}: send a DIFF as a dict of tensors")
    try:
        # Read again, because the script may have trained the received arrays in place.
        parameters = task.parameters()
    except FileNotFoundError:
        # The task is over, and Tributary has removed its files. It will say so.
        return {}
    for name, tensor in sent.items():
        difference = to_array(name, tensor)
        if name not in parameters or parameters[name].shape != difference.shape:
            # Tributary rejects it, with the reason. Adding would broadcast a wrong shape.
            parameters[name] = difference
        elif parameters[name].dtype.kind == "f":
            parameters[name] += difference
    return parameters
