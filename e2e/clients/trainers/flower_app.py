"""One ClientApp in each API style. Each round adds lr times a count of the node's rounds to `w`."""

from typing import Any

import numpy as np
from flwr.app import Array, ArrayRecord, ConfigRecord, Context, Message, MetricRecord, RecordDict
from flwr.client import NumPyClient
from flwr.clientapp import ClientApp
from flwr.supercore import telemetry

assert telemetry.FLWR_TELEMETRY_ENABLED == "0"


def step(w: Any, lr: float, context: Context) -> Any:
    record = context.state.config_records.setdefault("memory", ConfigRecord({"rounds": 0}))
    record["rounds"] += 1
    return w + np.float32(lr * record["rounds"])


messages = ClientApp()


@messages.train()
def train(message: Message, context: Context) -> Message:
    arrays = dict(message.content["arrays"])
    arrays["w"] = Array(step(arrays["w"].numpy(), message.content["config"]["lr"], context))
    metrics = MetricRecord({"num-examples": 4, "loss": 0.5})
    return Message(RecordDict({"arrays": ArrayRecord(arrays), "metrics": metrics}), reply_to=message)


@messages.evaluate()
def evaluate(message: Message, context: Context) -> Message:
    metrics = MetricRecord({"num-examples": 2, "loss": float(message.content["arrays"]["w"].numpy().sum())})
    return Message(RecordDict({"metrics": metrics}), reply_to=message)


class Client(NumPyClient):
    def __init__(self, context: Context) -> None:
        self.own = context

    def fit(self, parameters: list[Any], config: dict[str, Any]) -> Any:
        return [step(parameters[0], config["lr"], self.own), *parameters[1:]], 4, {"loss": 0.5}

    def evaluate(self, parameters: list[Any], config: dict[str, Any]) -> Any:
        return float(parameters[0].sum()), 2, {}


positional = ClientApp(lambda context: Client(context).to_client())
