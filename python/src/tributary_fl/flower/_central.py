"""Runs the ServerApp's central evaluation on a node that only evaluates.

The app runs once, until it hands over its evaluation function. Each task then calls that function, in any order.
"""

from __future__ import annotations

import threading
from typing import Any, NoReturn

from flwr.app import Message, RecordDict
from flwr.common import GetParametersRes, ndarrays_to_parameters

from .._process import log_once
from .._report import round_weight
from .._task import Task
from ._app import load_server_app
from ._messages import compat
from ._server import OK, Evaluate, StandIn


class _Handover(StandIn):
    def __init__(self, task: Task) -> None:
        super().__init__()
        self._task = task

    def answer(self, message: Message, batch: int) -> RecordDict:
        if message.metadata.message_type != "get_parameters":
            raise RuntimeError("the ServerApp sends messages before it evaluates: give its strategy an evaluate_fn")
        parameters = ndarrays_to_parameters(list(self._task.parameters().values()))
        return compat.getparametersres_to_recorddict(GetParametersRes(OK, parameters), False)

    def replace_evaluation(self, evaluate: Evaluate) -> NoReturn:
        self.settle(evaluate)
        # If the app went on or unwound, it could close what the function needs.
        while True:
            threading.Event().wait()


class CentralEvaluation:
    def __init__(self, reference: str, weight_key: str) -> None:
        self._reference, self._weight_key = reference, weight_key
        self._evaluate: Evaluate | None = None

    def run(self, task: Task, run_config: dict[str, Any], node_config: dict[str, Any]) -> None:
        if self._evaluate is None:
            self._evaluate = _Handover(task).launch(load_server_app(self._reference), run_config, node_config)
        if self._evaluate is None:
            raise RuntimeError(f"{self._reference} ended without an evaluation: give its strategy an evaluate_fn")
        metrics = self._evaluate(task.round, task.parameters())
        if not metrics:
            log_once("the ServerApp's evaluation returned no metrics for a round, so that round has no score")
            task.done(samples=0)
        else:
            # Flower's central evaluation need not count its samples.
            task.done(samples=round_weight(self._weight_key, metrics.pop(self._weight_key, 1)), metrics=metrics)
