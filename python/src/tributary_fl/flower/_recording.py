"""The file in which `tributary init --flower` records what a ServerApp sends in each round.

It never answers for a round that it lacks, or for a run config with which the ServerApp might send something else.
"""

from __future__ import annotations

import json
from base64 import b64decode, b64encode
from pathlib import Path
from typing import Any

from .._process import log_once
from .._task import Task
from ._config import BATCH_SIZE_KEYS, EPOCHS_KEYS, LEARNING_RATE_KEYS, ROUNDS_KEYS, parse_value

VERSION = 1
RECORD_AGAIN = "change the app's pyproject.toml and run `tributary init --flower` again"


def write_recording(path: Path, server_app: str | None, run_config: dict[str, Any], rounds: list[Any]) -> None:
    """`server_app` is None without a central evaluation. `run_config` has the keys that the ServerApp has read."""
    head = json.dumps({"version": VERSION, "evaluatingApp": server_app, "runConfig": run_config}, indent=2)
    lines = ",\n".join(f"    {encode(one)}" for one in rounds)
    path.write_text(f'{head[:-2]},\n  "rounds": [\n{lines}\n  ]\n}}\n', encoding="utf-8")


def encode(value: Any) -> str:
    return json.dumps(value, default=lambda data: {"$base64": b64encode(data).decode()})


def _decode(fields: dict[str, Any]) -> Any:
    return b64decode(fields["$base64"]) if set(fields) == {"$base64"} else fields


class Recording:
    def __init__(self, path: Path) -> None:
        self._path = path
        try:
            fields = json.loads(path.read_text(encoding="utf-8"), object_hook=_decode)
            if fields["version"] != VERSION:
                raise ValueError(f"its version is {fields['version']!r}, and this adapter reads {VERSION}")
            self.evaluating_app: str | None = fields["evaluatingApp"]
            self._run_config = dict(fields["runConfig"])
            self._rounds = [{kind: one[kind] for kind in ("train", "evaluate")} for one in fields["rounds"]]
            self._sent = {key for one in self._rounds for config in one.values() for key in config or {}}
        except (OSError, ValueError, KeyError, TypeError) as error:
            problem = f"cannot read --recording {path} ({type(error).__name__}: {error})"
            raise SystemExit(f"tributary: {problem}: write it with `tributary init --flower`") from None

    def make_config(self, task: Task, run_config: dict[str, Any]) -> dict[str, Any] | None:
        """Returns None if the ServerApp sent no such message in this round."""
        count = len(self._rounds)
        if task.rounds > count:
            raise ValueError(
                f"spec.rounds is {task.rounds}, but {self._path} has the config of only {count} rounds: "
                f"lower spec.rounds, or {RECORD_AGAIN}"
            )
        if task.rounds < count:
            log_once(f"spec.rounds is {task.rounds}, so the app gets the first of the {count} recorded rounds")
        recorded = self._rounds[max(task.round, 1) - 1][task.kind]
        planned = self._check_changes(task, run_config)
        if recorded is None:
            return None
        given = {key: parse_value(key, text, recorded.get(key, run_config[key])) for key, text in task.config.items()}
        return {**recorded, **{key: value for key, value in planned.items() if key in recorded}, **given}

    def _check_changes(self, task: Task, run_config: dict[str, Any]) -> dict[str, Any]:
        """Returns the keys that spec.training sets."""
        planned: dict[str, Any] = {}
        replaced = {*ROUNDS_KEYS, *(self._sent & set(task.config))}
        for keys, value in zip((LEARNING_RATE_KEYS, EPOCHS_KEYS, BATCH_SIZE_KEYS), task._get_written(), strict=True):
            if value is not None and self._sent.intersection(keys):
                planned.update(dict.fromkeys(keys, value))
                replaced.update(keys)
        for key in sorted(self._sent & {*planned, *task.config}):
            log_once(f"the campaign sets {key}, which replaces the recorded value in every round")
        for key, value in self._run_config.items():
            if key not in replaced and run_config.get(key) != value:
                raise ValueError(
                    f"{key} is {run_config.get(key)!r} in the run config, but the ServerApp was recorded with "
                    f"{value!r}: {RECORD_AGAIN}, or set a key that it sends ({', '.join(sorted(self._sent))}) in "
                    f"trainer.container.config. If {key} changes nothing that it sends, remove it from {self._path}"
                )
        return planned
