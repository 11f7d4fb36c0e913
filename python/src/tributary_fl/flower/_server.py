"""Runs an unchanged ServerApp in a thread, against a stand-in for Flower's Grid, and intercepts its strategy."""

from __future__ import annotations

import inspect
import threading
from collections.abc import Callable, Iterable
from concurrent.futures import Future, InvalidStateError
from contextlib import suppress
from importlib import import_module
from types import SimpleNamespace
from typing import Any, ClassVar, Dict, Optional

from flwr.app import Array, ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.common import Code, Status, ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server.strategy import Strategy as LegacyStrategy
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import Strategy

from ._ids import RUN_ID, SERVER_NODE_ID

Arrays = Dict[str, Any]
# The central evaluation of both APIs: from a round and its model to the metrics, if there are any.
Evaluate = Callable[[int, Arrays], Optional[Dict[str, Any]]]
OK = Status(Code.OK, "")
_evaluating = threading.local()


class StandIn(Grid):
    """A subclass answers the messages. `outcome` is the app's end, or whatever the subclass settles first."""

    current: ClassVar[StandIn]

    def __init__(self) -> None:
        self.outcome: Future[Any] = Future()
        self.strategies: list[Any] = []
        self.timeout: float | None = None
        self._replies: dict[str, Message] = {}
        self._pushed = 0
        # The older API sends each message from its own thread.
        self._lock = threading.Lock()

    def count_nodes(self) -> int:
        return 1

    def answer(self, message: Message, batch: int) -> RecordDict:
        """Messages that were sent in one call have the same `batch`."""
        raise NotImplementedError

    def replace_evaluation(self, evaluate: Evaluate) -> Evaluate:
        raise NotImplementedError

    def see_model(self, arrays: Arrays) -> None:
        """Receives the result of a strategy."""

    def launch(self, app: ServerApp, run_config: dict[str, Any], node_config: dict[str, Any]) -> Any:
        """Waits for the outcome. The app's thread may outlive it."""
        StandIn.current = self
        Strategy.__new__ = LegacyStrategy.__new__ = staticmethod(_create_strategy)
        # Newer releases create a Message only in a process that has an identity.
        with suppress(ImportError):
            identity = import_module("flwr.supercore.task_identity").TaskIdentity
            identity.task_id, identity.run_id, identity.node_id = 1, RUN_ID, SERVER_NODE_ID
        context = Context(RUN_ID, SERVER_NODE_ID, node_config, RecordDict(), run_config)

        def work() -> None:
            try:
                app(self, context)
                self.settle(None)
            except BaseException as error:
                self.settle(error)

        threading.Thread(target=work, daemon=True).start()
        return self.outcome.result()

    def settle(self, outcome: Any) -> None:
        with suppress(InvalidStateError):
            (self.outcome.set_exception if isinstance(outcome, BaseException) else self.outcome.set_result)(outcome)

    def set_run(self, run: Any) -> None:
        pass

    @property
    def run(self) -> Any:
        return SimpleNamespace(run_id=RUN_ID)

    def create_message(
        self, content: RecordDict, message_type: str, dst_node_id: int, group_id: str, ttl: float | None = None
    ) -> Message:
        return Message(content, dst_node_id, message_type, ttl=ttl, group_id=group_id)

    def get_node_ids(self) -> list[int]:
        return [SERVER_NODE_ID + 1 + index for index in range(self.count_nodes())]

    def push_messages(self, messages: Iterable[Message]) -> list[str]:
        ids, listed = [], list(messages)
        with self._lock:
            batch = self._pushed
            for message in listed:
                self._pushed += 1
                ids.append(str(self._pushed))
                vars(message.metadata)["_message_id"] = ids[-1]
                try:
                    self._replies[ids[-1]] = Message(self.answer(message, batch), reply_to=message)
                except Exception as error:
                    # The older API would take this for a failed node, and go on.
                    self.settle(error)
                    raise
        return ids

    def pull_messages(self, message_ids: Iterable[str]) -> list[Message]:
        return [self._replies.pop(one) for one in message_ids if one in self._replies]

    def send_and_receive(self, messages: Iterable[Message], *, timeout: float | None = None) -> list[Message]:
        self.timeout = self.timeout or timeout
        return self.pull_messages(self.push_messages(messages))


def to_arrays(record: ArrayRecord) -> Arrays:
    # The older API marks an empty model with an array that has no bytes.
    return {name: array.numpy() for name, array in record.items() if array.data}


def to_record(arrays: Arrays) -> ArrayRecord:
    return ArrayRecord({name: Array(array) for name, array in arrays.items()})


def _create_strategy(kind: type, *_arguments: Any, **_named: Any) -> Any:
    """Replaces methods of the instance, because apps override them in subclasses and mixins."""
    strategy: Any = object.__new__(kind)
    stand_in = StandIn.current
    stand_in.strategies.append(strategy)
    if isinstance(strategy, Strategy):
        strategy.start = _intercept_start(strategy.start, stand_in)
    else:
        strategy.evaluate = _intercept_evaluate(strategy.evaluate, stand_in)
    return strategy


def _intercept_start(start: Callable[..., Any], stand_in: StandIn) -> Callable[..., Any]:
    def intercepted(*arguments: Any, **named: Any) -> Any:
        bound = inspect.signature(start).bind(*arguments, **named)
        # An override may pass its arguments on as **kwargs.
        holder = named if "evaluate_fn" in named else bound.arguments
        original = holder.get("evaluate_fn")
        if original is not None:
            replaced = stand_in.replace_evaluation(lambda number, arrays: _to_dict(original(number, to_record(arrays))))

            def evaluate_fn(server_round: int, arrays: ArrayRecord) -> MetricRecord | None:
                metrics = replaced(server_round, to_arrays(arrays))
                return None if metrics is None else MetricRecord(metrics)

            holder["evaluate_fn"] = evaluate_fn
        result = start(*arguments, **named) if holder is named else start(*bound.args, **bound.kwargs)
        if getattr(result, "arrays", None):
            stand_in.see_model(to_arrays(result.arrays))
        return result

    return intercepted


def _to_dict(record: MetricRecord | None) -> dict[str, Any] | None:
    return None if record is None else dict(record)


def _intercept_evaluate(original: Callable[..., Any], stand_in: StandIn) -> Callable[..., Any]:
    def intercepted(server_round: int, parameters: Any, *others: Any, **named: Any) -> Any:
        # A strategy may hand the call to one that it wraps, which is intercepted too.
        if getattr(_evaluating, "is_active", False):
            return original(server_round, parameters, *others, **named)

        def evaluate(number: int, arrays: Arrays) -> dict[str, Any] | None:
            _evaluating.is_active = True
            try:
                result = original(number, ndarrays_to_parameters(list(arrays.values())), *others, **named)
            finally:
                _evaluating.is_active = False
            return None if result is None else {**result[1], "loss": result[0]}

        arrays = {str(index): array for index, array in enumerate(parameters_to_ndarrays(parameters))}
        metrics = stand_in.replace_evaluation(evaluate)(server_round, arrays)
        return None if metrics is None else (metrics["loss"], metrics)

    return intercepted
