"""Makes `context.node_config`: the path of the node's data, and what --node-config sets."""

from __future__ import annotations

import os
from collections.abc import Container
from typing import Any

from flwr.common.config import parse_config_args

from .._task import Task
from .._unsent import WatchedDict
from ._partition import observed

PARTITION = {"partition-id": 0, "num-partitions": 1}


class NodeConfig(WatchedDict):
    """The partition keys can be read, but `in` and iteration do not find them.

    Flower's guide has apps take these keys as the sign of a simulation, in which they load demo data.
    """

    remedy = "set it with --node-config"
    # The keys of the run config. An app looks for one of these here only to let a node override it.
    shared: Container[object] = ()

    def __missing__(self, key: str) -> int:
        if key not in PARTITION:
            self._report(key)
            raise KeyError(f"node_config has no {key!r}, only {list(self)}: {self.remedy}")
        observed.add("read partition")
        return PARTITION[key]

    def get(self, key: str, default: Any = None) -> Any:
        # Many apps read the partition this way, as Flower itself does for `client_fn(cid)`, and fail without it.
        return self[key] if key in self or key in PARTITION else default

    def __reduce__(self) -> Any:
        # A worker process needs the partition too.
        return NodeConfig, (dict(self),)

    def _report(self, key: object) -> None:
        # An app that tests for these keys gets the right answer: this is no simulation.
        if key not in PARTITION and key not in self.shared:
            super()._report(key)


def make_node_config(task: Task, options: list[str], run_config: dict[str, Any]) -> NodeConfig:
    """All nodes run the same command, so `{node}` and `{data}` stand for what differs between them."""
    config = NodeConfig({"data-path": str(task.data)} if os.environ.get("TRIBUTARY_DATA") else {})
    config.shared = frozenset(run_config)

    def expand(text: str) -> str:
        text = text.replace("{node}", task.node)
        return text.replace("{data}", str(task.data)) if "{data}" in text else text

    for option in options:
        is_file = option.endswith(".toml")
        given = parse_config_args([expand(option) if is_file else option])
        if not given and not is_file:
            raise ValueError(f"--node-config is {option!r}: use pairs such as 'key=\"text\" count=2', or a .toml file")
        config.update({key: expand(value) if isinstance(value, str) else value for key, value in given.items()})
    return config
