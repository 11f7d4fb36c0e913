"""NVFlare's Client API on top of tasks. A task is held from the first call that needs it until `send`."""

from __future__ import annotations

import gc
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from nvflare.apis.analytix import AnalyticsDataType
from nvflare.app_common.abstract.fl_model import FLModel
from nvflare.client.api_spec import APISpec
from nvflare.client.config import ConfigKey

from .._process import log, log_once, warn
from .._task import Task, classify
from ._models import choose_exchange, make_model, send_model

JOB_ID = "tributary"
TASK_NAMES = {"train": "train", "evaluate": "validate"}


@dataclass
class Held:
    task: Task
    model: FLModel | None = None
    exchange: str = ""
    logged: dict[str, Any] = field(default_factory=dict)
    # These show that the script's loop has come round without a reply. It would spin on this task forever.
    kind_asked: bool = False
    looped: bool = False
    repeated: bool = False

    @property
    def declined(self) -> bool:
        return self.kind_asked and self.task.kind == "evaluate"


class ClientAPI(APISpec):
    def __init__(self, pending: Iterator[Task], exchange: str, evaluate: str, handles_layers: bool) -> None:
        super().__init__()
        self._pending, self._exchange, self._evaluate = pending, exchange, evaluate
        self._handles_layers = handles_layers
        self._held: Held | None = None
        self._latest: Task | None = None
        self._stopped = False
        self._trainings = 0
        self._failed = False
        self.finished = 0
        # Whether the next training may be of a later round than the first without a warning.
        self.has_begun = False

    def init(self, rank: str | None = None) -> None:
        if rank not in (None, "0"):
            raise RuntimeError(f"the rank is {rank}, but a node has one trainer process: run without torchrun")
        self._stopped = False

    def is_running(self) -> bool:
        if self._stopped:
            return False
        held = self._held
        if held and held.model is not None:
            held.looped = True
        elif held and held.declined:
            self._abandon(held)
        self._hold()
        return True

    def receive(self, timeout: float | None = None) -> FLModel | None:
        if self._stopped:
            return None
        if timeout is not None:
            log_once("receive() waits for the next task, whatever its timeout")
        if self._held and self._held.looped:
            # The first repeat gets the cached model, as in NVFlare: a script may receive once before its loop.
            if self._held.repeated:
                self._abandon(self._held)
            else:
                self._held.looped, self._held.repeated = False, True
        held = self._hold()
        if held.model is None:
            if held.task.kind == "train":
                self._begin_training(held.task)
            is_auto = self._exchange == "auto"
            held.exchange = choose_exchange(held.task, self._handles_layers) if is_auto else self._exchange
            held.model = make_model(held.task, held.exchange)
        return held.model

    def send(self, model: FLModel, clear_cache: bool = True) -> None:
        held = self._held
        if held is None or held.model is None:
            raise RuntimeError("send() has no task to answer: call receive() first, and send once for each task")
        send_model(held.task, model, held.logged, held.exchange)
        self._release()

    def log(self, key: str, value: Any, data_type: AnalyticsDataType, **kwargs: Any) -> None:
        """The last value of each scalar becomes a metric of the task."""
        if self._held is None:
            log_once(f"the logged {key!r} is dropped: it belongs to no task")
        elif data_type in (AnalyticsDataType.SCALAR, AnalyticsDataType.METRIC):
            self._held.logged[key] = value
        elif data_type in (AnalyticsDataType.SCALARS, AnalyticsDataType.METRICS) and isinstance(value, Mapping):
            prefix = f"{key}/" if data_type == AnalyticsDataType.SCALARS else ""
            self._held.logged.update({f"{prefix}{name}": one for name, one in value.items()})
        else:
            log_once(f"the logged {key!r} is dropped: only scalars become metrics")

    def system_info(self) -> dict[str, str]:
        return {"site_name": self.get_site_name(), "job_id": JOB_ID}

    def get_config(self) -> dict[str, Any]:
        exchange = {
            ConfigKey.TRAIN_TASK_NAME: TASK_NAMES["train"],
            ConfigKey.EVAL_TASK_NAME: TASK_NAMES["evaluate"],
            ConfigKey.TRAIN_WITH_EVAL: False,
        }
        return {**self.system_info(), ConfigKey.TASK_EXCHANGE: exchange}

    def get_job_id(self) -> str:
        return JOB_ID

    def get_site_name(self) -> str:
        return (self._latest or self._hold().task).node

    def get_task_name(self) -> str:
        self._expect_evaluation()
        return TASK_NAMES[self._kind()]

    def is_train(self) -> bool:
        return self._kind() == "train"

    def is_evaluate(self) -> bool:
        self._expect_evaluation()
        return self._kind() == "evaluate"

    def is_submit_model(self) -> bool:
        return False

    def clear(self) -> None:
        """`send` has already released the model."""

    def shutdown(self) -> None:
        self._stopped = True

    def script_ended(self, error: BaseException | None) -> None:
        """A task that the script has not received waits for its next run, unless the script failed."""
        held, self._failed = self._held, error is not None
        if held and error is not None:
            if held.task.open:
                held.task.fail(classify(error))
            self._release()
        elif held and (held.model is not None or held.declined):
            self._abandon(held)

    def carry_over(self) -> dict[str, Any]:
        """What the script's next run needs."""
        # A script that ends after each training is written to start anew. Any other one loses its setup.
        has_begun = self.has_begun and self._trainings <= 1 and not self._failed
        return {"task": self._held.task._fields if self._held else None, "evaluate": self._evaluate, "begun": has_begun}

    def _begin_training(self, task: Task) -> None:
        if task.round > 1 and not self.has_begun:
            warn("MissedFirstRound", f"the script starts in round {task.round - 1}, so it skips any setup of round 0")
        self.has_begun = True
        self._trainings += 1

    def _expect_evaluation(self) -> None:
        if self._evaluate == "auto":
            self._evaluate = "always"

    def _kind(self) -> str:
        # After `send`, the answer is still about that task, so that a chain of `if` statements takes one branch.
        if self._held is None and self._latest is not None:
            return self._latest.kind
        held = self._hold()
        held.kind_asked = True
        return held.task.kind

    def _hold(self) -> Held:
        while self._held is None:
            task = self._latest = next(self._pending)
            if task.kind == "train" or self._evaluate == "always":
                self._held = Held(task)
            else:
                log_once("the script gets no evaluate tasks, so this node reports no evaluation: see --evaluate")
                task.done(samples=0)
        return self._held

    def _abandon(self, held: Held) -> None:
        log(f"the script sent no reply to {held.task}")
        if held.task.kind == "evaluate":
            held.task.done(samples=0)
        else:
            held.task.fail()
        self._release()

    def _release(self) -> None:
        self._held = None
        self.finished += 1
        # Earlier rounds' models may be in reference cycles, and Python's collector does not count bytes.
        gc.collect()
