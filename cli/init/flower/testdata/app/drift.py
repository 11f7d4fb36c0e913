"""A Flower app whose one weight moves towards the number in each node's file, with a rate that halves in round 3."""

import os
from pathlib import Path
from typing import Any

import numpy as np
from flwr.app import ArrayRecord, ConfigRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg

client, server = ClientApp(), ServerApp()


def load() -> float:
    return float(Path(os.environ["TRIBUTARY_DATA"]).read_text())


@client.train()
def train(message: Message, _context: Context) -> Message:
    [weight] = message.content["model"].to_numpy_ndarrays()
    arrays = ArrayRecord([weight + message.content["config"]["lr"] * (load() - weight)])
    metrics = MetricRecord({"train_loss": 1.0, "rows": 10})
    return Message(RecordDict({"model": arrays, "metrics": metrics}), reply_to=message)


class Halving(FedAvg):
    def configure_train(self, server_round: int, arrays: ArrayRecord, config: ConfigRecord, grid: Grid) -> Any:
        config["lr"] = 0.5 if server_round < 3 else 0.25
        return super().configure_train(server_round, arrays, config, grid)


def evaluate(_round: int, arrays: ArrayRecord) -> MetricRecord:
    return MetricRecord({"centralized_loss": abs(load() - arrays.to_numpy_ndarrays()[0].item())})


@server.main()
def main(grid: Grid, context: Context) -> None:
    Path("checkpoint").touch(exist_ok=False)
    strategy = Halving(fraction_evaluate=0, arrayrecord_key="model", weighted_by_key="rows")
    initial = ArrayRecord([np.zeros(1, np.float32)])
    strategy.start(grid, initial, context.run_config["num-server-rounds"], evaluate_fn=evaluate)
