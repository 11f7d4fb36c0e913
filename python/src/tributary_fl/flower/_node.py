"""Stands in for a SuperNode: it gives the app a message and a context for each task."""

from __future__ import annotations

import hashlib
import time
from argparse import Namespace
from typing import TYPE_CHECKING, Any

from flwr.app import ConfigRecord, Context, Message, Metadata, RecordDict
from flwr.clientapp import ClientApp
from flwr.common.serde import recorddict_from_proto, recorddict_to_proto
from flwr.proto.recorddict_pb2 import RecordDict as ProtoRecordDict

from .._process import log_once, warn
from .._task import Task
from .._unsent import watch
from ._config import make_configs
from ._content import watch_content
from ._ids import RUN_ID, SERVER_NODE_ID
from ._messages import STEPS_KEY, make_content, make_legacy_content, read_legacy_reply, read_reply
from ._node_config import make_node_config
from ._partition import check_partition, watch_data
from ._recording import Recording

if TYPE_CHECKING:
    from ._central import CentralEvaluation

# Tributary enforces the round's deadline, so messages need not expire.
TTL_SECONDS = 365 * 86400.0
# The record of the local state that counts the arrays of a shortened model. The app does not see it.
SHORTENED = "tributary.shortened"


class Node:
    def __init__(
        self, app: ClientApp, defaults: dict[str, Any], options: Namespace, recording: Recording | None = None
    ) -> None:
        self._app, self._defaults, self._options = app, defaults, options
        self._recording = recording
        self._central: CentralEvaluation | None = None
        self._is_legacy = app._call is not None
        self._types = {kind: self._find_type(kind) for kind in ("train", "evaluate")}
        # Only an update can store state. What `evaluate` changes waits here, with the stored state that it is based on.
        self._evaluated: tuple[bytes | None, bytes] | None = None

    def run(self, task: Task) -> None:
        run_config, config = make_configs(self._defaults, task)
        node_config = make_node_config(task, self._options.node_config, run_config)
        if self._recording is None:
            return self._run_client(task, watch(run_config), config, node_config)
        recorded = self._recording.make_config(task, run_config)
        if task.evaluator and self._recording.evaluating_app:
            # Only this node needs Flower's server.
            from ._central import CentralEvaluation

            self._central = self._central or CentralEvaluation(self._recording.evaluating_app, self._options.weight_key)
            self._central.run(task, run_config, node_config)
        elif recorded is None and not task.evaluator:
            log_once("the ServerApp did not ask the nodes to evaluate a round, so this node skips that round too")
            task.done(samples=0)
        else:
            self._run_client(task, run_config, config if recorded is None else recorded, node_config)

    def _run_client(
        self, task: Task, run_config: dict[str, Any], config: dict[str, Any], node_config: dict[str, Any]
    ) -> None:
        if task.kind == "evaluate" and not self._is_legacy and not self._has(self._types["evaluate"]):
            return _skip_evaluation(task)
        stored = task.state()
        state = self._evaluated[1] if self._evaluated and self._evaluated[0] == stored else stored
        context = _make_context(task, run_config, node_config, state)
        count = context.state.pop(SHORTENED, {}).get("arrays")
        with watch_data():
            content = self._call(task, config, context, count)
        if task.kind == "train":
            check_partition()
        reply = read_legacy_reply(task, content) if self._is_legacy else read_reply(task, content, self._options)
        if reply is None:
            return _skip_evaluation(task)
        if self._recording and self._is_legacy and 0 < len(reply.parameters or []) < len(task.names):
            # Flower's model shrinks to what the clients return, as when FedRep keeps its head. A campaign's cannot.
            returned = list(reply.parameters or [])
            count = len(returned)
            reply = reply._replace(parameters=[*returned, *list(task.parameters().values())[count:]])
        if count is not None:
            warn("PartialModel", f"the app returns only {count} arrays, so it gets only those, and no others change")
            context.state[SHORTENED] = ConfigRecord({"arrays": count})
        state = recorddict_to_proto(context.state).SerializeToString()
        steps = reply.metrics.pop(STEPS_KEY, None)
        if task.kind == "evaluate":
            # An evaluator scores each model as it is, whichever rounds it has seen.
            self._evaluated = None if task.evaluator else (stored, state)
            task.done(samples=reply.samples, metrics=reply.metrics)
        else:
            changed = None if state == (stored or b"") else state
            self._evaluated = None
            task.done(reply.parameters, samples=reply.samples, steps=steps, metrics=reply.metrics, state=changed)

    def _has(self, message_type: str) -> bool:
        return (message_type if "." in message_type else f"{message_type}.default") in self._app._registered_funcs

    def _find_type(self, kind: str) -> str:
        action = getattr(self._options, f"{kind}_action")
        message_type = f"{kind}.{action}" if action else kind
        others = [name for name in self._app._registered_funcs if name.startswith(f"{kind}.")]
        if (action or others) and not self._has(message_type):
            raise SystemExit(f"tributary: the app has no {message_type}, only {others}: choose with --{kind}-action")
        return message_type

    def _call(self, task: Task, config: dict[str, Any], context: Context, count: int | None) -> RecordDict:
        if self._is_legacy:
            content = make_legacy_content(task, config, count)
        else:
            content = make_content(task, config, self._options)
        metadata = Metadata(
            run_id=RUN_ID,
            message_id=f"{task.kind}-{task.round}",
            src_node_id=SERVER_NODE_ID,
            dst_node_id=context.node_id,
            reply_to_message_id="",
            group_id=str(task.round),
            created_at=time.time(),
            ttl=TTL_SECONDS,
            message_type=self._types[task.kind],
        )
        # A key that a recording lacks is one that the ServerApp does not send either.
        content = content if self._recording else watch_content(content)
        # The public constructor works only in a process that Flower has started.
        reply = self._app(Message(content=content, metadata=metadata), context)
        if not isinstance(reply, Message):
            raise TypeError(f"the app's {task.kind} function returned a {type(reply).__name__}: return a Message")
        if reply.has_error():
            raise RuntimeError(f"the app answered with error {reply.error.code}: {reply.error.reason}")
        return reply.content


def _make_context(task: Task, run_config: dict[str, Any], node_config: dict[str, Any], state: bytes | None) -> Context:
    node_id = int.from_bytes(hashlib.sha256(task.node.encode()).digest()[:7], "big")
    records = recorddict_from_proto(ProtoRecordDict.FromString(state or b""))
    return Context(run_id=RUN_ID, node_id=node_id, node_config=node_config, state=records, run_config=run_config)


def _skip_evaluation(task: Task) -> None:
    log_once("the app has no evaluate function, so this node reports no evaluation")
    task.done(samples=0)
