"""Answers a ServerApp with made-up updates and metrics, and records what it sends and how it merges.

Nothing of the size of the model is kept for past rounds: a merge is recorded at a few positions of each tensor.
"""

from __future__ import annotations

import math
import numbers
import os
import traceback
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

import numpy as np
from flwr.app import ConfigRecord, Message, MetricRecord, RecordDict
from flwr.common import EvaluateRes, FitRes, ndarrays_to_parameters

from ._home import to_original
from ._messages import compat
from ._recording import encode
from ._server import OK, Arrays, Evaluate, StandIn, to_arrays, to_record

# Enough to tell a mean from a median and from a selection.
MIN_UPDATES = 5
MIN_PROBES = 128
# An update repeats this many values. It is prime, so that the rows of a matrix differ.
PERIOD = 31
# More than the usual patience of a schedule that waits for progress.
MAX_REAL_ROUNDS = 12
# The metrics of the nodes in round 1. They lie on both sides of the usual thresholds for dropping an update.
SPREAD = (0.05, 0.35, 0.65, 0.95, 70.0)
# The samples of the nodes in the contrary run, which reveal a lower or an upper limit on a node's weight.
SIZES = (1, 300_000, 20, 1_000_000, 5000)


class Refusal(Exception):
    """The app does something that a campaign would not do. The message continues "the ServerApp"."""


@dataclass
class Round:
    base: Any
    configs: dict[str, Any] = field(default_factory=lambda: {"train": None, "evaluate": None})
    updates: list[dict[str, Any]] = field(default_factory=list)
    merged: Any = None


class Probes:
    """Chooses the recorded positions among the floating-point values."""

    def __init__(self, model: Arrays) -> None:
        self._shapes = {name: array.shape for name, array in model.items()}
        sizes = {name: array.size for name, array in model.items() if array.dtype.kind == "f" and array.size}
        if not sizes:
            raise Refusal("sends no floating-point weights, and only those can be merged")
        each = max(2, MIN_PROBES // len(sizes))
        self._positions = {name: np.linspace(0, n - 1, min(n, each)).astype(int) for name, n in sizes.items()}
        self.epsilon = max(float(np.finfo(model[name].dtype).eps) for name in sizes)
        counts = sum((size - np.arange(PERIOD) + PERIOD - 1) // PERIOD for size in sizes.values())
        probed = np.bincount(np.concatenate(list(self._positions.values())) % PERIOD, minlength=PERIOD)
        self._rest = np.sqrt(counts - probed)

    def read(self, model: Arrays) -> Any:
        if {name: array.shape for name, array in model.items()} != self._shapes:
            raise Refusal("changes the names or shapes of the model's tensors, which must stay the same")
        return np.concatenate([model[name].flat[at] for name, at in self._positions.items()]).astype(float)

    def perturb(self, model: Arrays, noise: Any) -> tuple[Arrays, Any]:
        """Also returns the update at the probes, and further values that give it the distances of the whole update."""
        changed = dict(model)
        for name in self._positions:
            array = model[name]
            tiled = np.tile(noise.astype(array.dtype), array.size // PERIOD + 1)[: array.size]
            changed[name] = np.asarray(array + tiled.reshape(array.shape))
        return changed, np.concatenate([self.read(changed) - self.read(model), noise * self._rest])


class DryRun(StandIn):
    """`metrics` maps each name to a fixed value, or to None. `is_contrary` reverses the trend and enlarges updates."""

    def __init__(
        self, metrics: dict[str, Any], nodes: int, is_contrary: bool, ask_client: Callable[[Message], RecordDict]
    ) -> None:
        super().__init__()
        self._metrics, self._nodes, self._is_contrary, self._ask_client = metrics, nodes, is_contrary, ask_client
        self._directory = os.getcwd()
        self.rounds: list[Round] = []
        self.initial: Arrays = {}
        self.keys: dict[str, str] = {}
        self.central: dict[str, Any] | None = None
        self.failure: str | None = None
        self._evaluate: Evaluate | None = None
        self._evaluated: Arrays = {}
        self._first: tuple[int, dict[str, Any]] | None = None
        self._batch: object = None
        self._sent: list[bytes] = []
        self._model: Arrays = {}

    def setting(self, default: Any, *names: str) -> Any:
        """Reads an attribute of the strategy, which the two APIs name differently."""
        found = (getattr(one, name, None) for one in reversed(self.strategies) for name in names)
        return next((value for value in found if value is not None), default)

    def describe_sampling(self) -> dict[str, Any]:
        return {
            "fraction": float(self.setting(1, "fraction_train", "fraction_fit")),
            "minAsked": int(self.setting(1, "min_train_nodes", "min_fit_clients")),
            "minAvailable": int(self.setting(1, "min_available_nodes", "min_available_clients")),
        }

    def count_nodes(self) -> int:
        fraction, *minimums = self.describe_sampling().values()
        byzantine = self.setting(0, "num_malicious_nodes", "num_malicious_clients")
        selected = self.setting(0, "num_nodes_to_select", "num_clients_to_keep")
        updates = max(MIN_UPDATES, 4 * byzantine + 3, byzantine + selected)
        evaluating = self.setting(1, "min_evaluate_nodes", "min_evaluate_clients")
        enough = math.ceil(updates / fraction) if fraction and minimums[0] < updates else 0
        known = int(max(self._nodes, evaluating, *minimums))
        # A made-up number differs between the runs, so that a config which follows it is noticed.
        return enough + self._is_contrary if enough > known else known

    def answer(self, message: Message, batch: int) -> RecordDict:
        message_type = message.metadata.message_type
        if message_type == "get_parameters" and not self.rounds:
            return self._ask_client(message)
        kind, _, action = message_type.partition(".")
        if kind not in ("train", "evaluate"):
            raise Refusal(f"sends {message_type!r} messages, but nodes only train and evaluate")
        content = message.content
        if len(content.array_records) != 1 or len(content.config_records) > 1 or content.metric_records:
            raise Refusal(f"sends the records {list(content)} to {kind}, but nodes get only one model and one config")
        arrays_key, config_key = next(iter(content.array_records)), next(iter(content.config_records), "")
        is_legacy = arrays_key in ("fitins.parameters", "evaluateins.parameters")
        config = {key: self._to_portable(value) for key, value in content.config_records.get(config_key, {}).items()}
        if not is_legacy:
            self._keep_keys({"arrays-key": arrays_key, f"{kind}-action": action})
            self._keep_keys({"config-key": config_key} if config_key else {})
        self._record(kind, (kind, message.metadata.group_id if is_legacy else batch), content[arrays_key], config)
        return self._reply(kind, message.metadata.dst_node_id, None if is_legacy else arrays_key)

    def _to_portable(self, value: Any) -> Any:
        """Makes a path from the dry run valid on a node, by removing the dry run's temporary directories from it."""
        if not isinstance(value, str):
            return value
        is_inside = f"{value}/".startswith(f"{self._directory}/")
        return f".{value.removeprefix(self._directory)}" if is_inside else to_original(value)

    def _keep_keys(self, keys: dict[str, str]) -> None:
        for flag, value in keys.items():
            if self.keys.setdefault(flag, value) != value:
                raise Refusal(f"uses both {self.keys[flag]!r} and {value!r} as its {flag}, but nodes get only one")

    def _record(self, kind: str, batch: object, record: Any, config: dict[str, Any]) -> None:
        sent = [array.data for array in record.values()]
        if batch != self._batch:
            self._batch, self._sent, self._model = batch, sent, to_arrays(record)
            if not self.initial:
                self.initial, self.probes = self._model, Probes(self._model)
            self.see_model(self._model)
            if kind == "train":
                self.rounds.append(Round(self.probes.read(self._model)))
        if not self.rounds:
            raise Refusal("has the nodes evaluate before any training, but a round starts with training")
        place = f"to {kind} in round {len(self.rounds)}"
        if sent != self._sent:
            raise Refusal(f"sends different weights to its nodes {place}, but all nodes get the same model")
        earlier = self.rounds[-1].configs[kind]
        self.rounds[-1].configs[kind] = config
        for key in [] if earlier is None else sorted({*earlier, *config}):
            if encode(earlier.get(key)) != encode(config.get(key)):
                raise Refusal(f"sends a config whose {key!r} differs by node {place}, but all nodes get the same")

    def _reply(self, kind: str, node: int, arrays_key: str | None) -> RecordDict:
        number = len(self.rounds)
        byzantine = self.setting(None, "num_malicious_nodes", "num_malicious_clients")
        # Bulyan breaks ties by the order of arrival, which does not matter if the honest nodes agree.
        is_bulyan = self.setting(None, "selection_rule", "first_aggregation_rule") is not None
        source = min(len(self.rounds[-1].updates), byzantine or 0) if is_bulyan else node
        random = np.random.default_rng([number, source])
        # Robust strategies differ from Flower's in how they weigh, which init reports. Equal weights confirm the rest.
        drawn = int(random.integers(10, 1000))
        samples = 100 if byzantine is not None else SIZES[node % 5] if self._is_contrary and number == 1 else drawn
        is_spread = number == 1 and not self._is_contrary
        made_up = SPREAD[node % 5] if is_spread else self._make_up(number) * (1 + node % 5 / 20)
        metrics = {name: made_up if value is None else value for name, value in self._metrics.items()}
        model: Arrays = {}
        if kind == "train":
            # Large updates reveal clipping.
            scale = (10 if self._is_contrary else 0.02) * 1.5 ** (source % 7)
            model, update = self.probes.perturb(self._model, scale * random.standard_normal(PERIOD))
            self.rounds[-1].updates.append({"node": node, "samples": samples, "values": update})
        if arrays_key is None and kind == "train":
            parameters = ndarrays_to_parameters(list(model.values()))
            return compat.fitres_to_recorddict(FitRes(OK, parameters, samples, metrics), False)
        if arrays_key is None:
            return compat.evaluateres_to_recorddict(EvaluateRes(OK, made_up, samples, metrics))
        others = {name: metrics.pop(name) for name, value in self._metrics.items() if isinstance(value, (bool, str))}
        metrics[self.setting("num-examples", "weighted_by_key")] = samples
        records = {"metrics": MetricRecord(metrics), **({"config": ConfigRecord(others)} if others else {})}
        return RecordDict({**records, **({arrays_key: to_record(model)} if model else {})})

    def _make_up(self, number: int) -> float:
        """Large and rising, or small and falling: a threshold or a test for progress sees a difference."""
        return 1 / (number + 1.0) ** 4 if self._is_contrary else 100.0 * (number + 1)

    def see_model(self, arrays: Arrays) -> None:
        if not self.rounds:
            return
        values, last = self.probes.read(arrays), self.rounds[-1]
        if last.merged is not None and not np.array_equal(values, last.merged, equal_nan=True):
            raise Refusal(f"uses two different models after round {len(self.rounds)}, but a campaign has only one")
        last.merged = values

    def replace_evaluation(self, evaluate: Evaluate) -> Evaluate:
        self._evaluate = evaluate

        def replaced(number: int, arrays: Arrays) -> dict[str, Any] | None:
            self.see_model(arrays)
            # Made-up updates may break the function, so it always gets the first weights.
            self._evaluated = self._evaluated or arrays
            # One run needs only the names of its metrics. The other shows whether further calls change the config.
            if not self.failure and (not self.central or (self._is_contrary and number <= MAX_REAL_ROUNDS)):
                self._try_evaluation(evaluate, number)
            if self._is_contrary and self.central and not self.failure and number <= MAX_REAL_ROUNDS:
                self._check_state(evaluate, number)
            if self.central and number != len(self.rounds):
                raise Refusal(f"evaluates round {number} after {len(self.rounds)} rounds, but a campaign counts once")
            made_up = self._make_up(number)
            return self.central and {
                name: made_up if isinstance(value, numbers.Real) else value for name, value in self.central.items()
            }

        return replaced

    def add_final_metrics(self) -> None:
        """Some apps evaluate their last round on other data, and give those metrics other names."""
        if self._evaluate is None or not self.central or self.failure or self._is_contrary:
            return
        # The app has ended, and may have closed what the function needs. A run still counts undeclared metrics.
        with suppress(Exception):
            self.central = {**self.central, **(self._evaluate(len(self.rounds), self._evaluated) or {})}

    def _check_state(self, evaluate: Evaluate, number: int) -> None:
        """The evaluator's copy of the app never merges, so a metric must not change with the merges alone."""
        if self._first is None:
            # A metric that differs between two calls in a row is random, or a duration.
            self._first = number, _keep_equal(self.central or {}, evaluate(number, self._evaluated))
            return
        earlier, stable = self._first
        changed = stable and stable.keys() - _keep_equal(stable, evaluate(earlier, self._evaluated)).keys()
        self._first = earlier, {}
        if changed:
            raise Refusal(
                f"computes {min(changed)!r} in its central evaluation from the state of its strategy, which the "
                "evaluator lacks; compute it from the given weights alone"
            )

    def _try_evaluation(self, evaluate: Evaluate, number: int) -> None:
        """The test set may not be on this machine. The run then goes on with the names that it knows."""
        try:
            metrics = evaluate(number, self._evaluated)
        except Exception as error:
            traceback.print_exc()
            self.failure = f"{type(error).__name__}: {error}"
            metrics = {"loss": 0.0, **{name: 0.0 for name, value in self._metrics.items() if value is None}}
        self.central = self.central or metrics


def _keep_equal(metrics: dict[str, Any], others: dict[str, Any] | None) -> dict[str, Any]:
    numeric = {name: value for name, value in (others or {}).items() if isinstance(value, numbers.Real)}
    return {
        name: value
        for name, value in metrics.items()
        if name in numeric and math.isclose(value, numeric[name], rel_tol=1e-3, abs_tol=1e-9)
    }
