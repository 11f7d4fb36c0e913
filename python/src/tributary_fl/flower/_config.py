"""Makes the run config and the config of a message: from pyproject.toml, then the campaign, then `config`."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import tomli
from flwr.common.config import flatten_dict

from .._process import log, log_once
from .._task import Task

LEARNING_RATE_KEYS = ("lr", "learning-rate", "learning_rate")
EPOCHS_KEYS = ("local-epochs", "local_epochs")
BATCH_SIZE_KEYS = ("batch-size", "batch_size")
ROUNDS_KEYS = ("num-server-rounds", "num_server_rounds")
BOOLEANS = {"true": True, "false": False}
NUMBER = re.compile(r"[-+]?(0|[1-9][0-9]*)(?P<fraction>(\.[0-9]+)?([eE][-+]?[0-9]+)?)")


def read_defaults(pyproject: Path | None, module_file: Path) -> dict[str, Any]:
    """Reads [tool.flwr.app.config]. The working directory counts too: an installed app has no file above it."""
    nearby = [folder / "pyproject.toml" for folder in (*module_file.absolute().parents, Path.cwd())]
    for file in [pyproject] if pyproject else filter(Path.is_file, nearby):
        try:
            app = tomli.loads(file.read_text(encoding="utf-8")).get("tool", {}).get("flwr", {}).get("app")
            if app is not None:
                log(f"the run config is from {file}")
                return dict(flatten_dict(app.get("config")))
        except (OSError, ValueError) as error:
            raise SystemExit(f"tributary: cannot read the run config in {file}: {error}") from None
    if pyproject:
        raise SystemExit(f"tributary: {pyproject} has no [tool.flwr.app]: pass the app's file to --pyproject")
    log("found no pyproject.toml with [tool.flwr.app], so the run config has no defaults: see --pyproject")
    return {}


def make_configs(defaults: dict[str, Any], task: Task) -> tuple[dict[str, Any], dict[str, Any]]:
    """Returns the run config and the message's config. The second stands in for what a ServerApp would send."""
    given = {key: parse_value(key, text, defaults.get(key)) for key, text in task.config.items()}
    run_config, sent = {**defaults, **given}, {}
    learning_rate, epochs, batch_size = task._get_written()
    for keys, field, planned in (
        (LEARNING_RATE_KEYS, "training.optimizer.learningRate", learning_rate),
        (EPOCHS_KEYS, "training.epochs", epochs),
        (BATCH_SIZE_KEYS, "training.batchSize", batch_size),
        (ROUNDS_KEYS, "spec.rounds", task.rounds),
    ):
        overriding = [key for key in keys if key in given]
        known = overriding or [key for key in keys if key in defaults]
        if planned is not None and overriding:
            log_once(f"{overriding[0]} of trainer.container.config takes the place of {field}")
        elif planned is not None:
            known = known or [keys[0]]
            run_config.update(dict.fromkeys(known, planned))
            log_once(f"{field} sets {known[0]} in the run config")
        if known:
            sent[keys[0]] = run_config[known[0]]
    return run_config, {**run_config, **sent, "server-round": task.round}


def parse_value(key: str, text: str, default: Any) -> Any:
    """A value has the type of its default. Without one, it is a number or boolean if it is written as one."""
    number = NUMBER.fullmatch(text)
    if isinstance(default, str) or (default is None and not number and text not in BOOLEANS):
        return text
    kind: type = type(default)
    if default is None:
        kind = bool if not number else float if number["fraction"] else int
    elif kind is int and number and number["fraction"]:
        # A default such as `weight-decay = 0` is an integer only by accident.
        kind = float
    try:
        return BOOLEANS[text.lower()] if kind is bool else kind(text)
    except (KeyError, ValueError):
        expected = "true or false" if kind is bool else "a number"
        raise ValueError(
            f"trainer.container.config has {key}: {text!r}, but its default is {default!r}: use {expected}"
        ) from None
