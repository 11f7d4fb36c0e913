"""Prints the reports of both dry runs for many ServerApps. They share a process, because importing Flower is slow."""

import json
import logging
import sys
import types
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
from flwr.app import ArrayRecord, ConfigRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.common import ndarrays_to_parameters
from flwr.server import ServerAppComponents, ServerConfig
from flwr.server import strategy as old
from flwr.server.strategy.aggregate import aggregate_krum
from flwr.serverapp import ServerApp
from flwr.serverapp import strategy as new

from tributary_fl._report import to_json
from tributary_fl.flower.record import explain, parse_arguments, record

ROUNDS = 4
MODEL = [np.linspace(-1, 1, 600, dtype=np.float32).reshape(20, 30), np.ones(3, np.float32)]


def with_main(main: Callable[[Any], object]) -> ServerApp:
    app = ServerApp()
    app.main()(lambda grid, _context: main(grid))
    return app


def start(kind: Any, *arguments: Any, model: Any = MODEL, **settings: Any) -> ServerApp:
    return with_main(lambda grid: kind(*arguments, **settings).start(grid, ArrayRecord(model), ROUNDS))


def legacy(kind: Any, **settings: Any) -> ServerApp:
    def compose(_context: Any) -> ServerAppComponents:
        strategy = kind(initial_parameters=ndarrays_to_parameters(MODEL), **settings)
        return ServerAppComponents(strategy=strategy, config=ServerConfig(ROUNDS))

    return ServerApp(server_fn=compose)


def loop(merge: Callable[[Any, Any, int], Any], config: Any = lambda node: {}, kind: str = "train") -> ServerApp:
    """A server without a strategy."""

    def main(grid: Any) -> None:
        model = MODEL[1]
        for number in range(1, ROUNDS + 1):
            messages = [
                Message(RecordDict({"arrays": ArrayRecord([model]), "config": ConfigRecord(config(node))}), node, kind)
                for node in grid.get_node_ids()
            ]
            replies = [reply.content for reply in grid.send_and_receive(messages)]
            model = merge(model, np.array([reply["arrays"].to_numpy_ndarrays()[0] for reply in replies]), number)

    return with_main(main)


def mean(_model: Any, results: Any, _number: int) -> Any:
    return results.mean(axis=0)


class Plateau(new.FedAvg):
    loss = 0.0

    def aggregate_evaluate(self, server_round: int, replies: Any) -> Any:
        self.loss = super().aggregate_evaluate(server_round, replies)["loss"]

    def configure_train(self, server_round: int, arrays: Any, config: Any, grid: Any) -> Any:
        config["lr"] = 0.1 if self.loss > 0.5 else 0.01
        return super().configure_train(server_round, arrays, config, grid)


def halve_in_evaluation(grid: Any) -> None:
    config = ConfigRecord({"lr": 1.0})

    def evaluate(_round: int, _arrays: Any) -> MetricRecord:
        config["lr"] /= 2
        return MetricRecord({"loss": 1.0})

    new.FedAvg().start(grid, ArrayRecord(MODEL), ROUNDS, train_config=config, evaluate_fn=evaluate)


class Capped(new.FedAvg):
    def aggregate_train(self, server_round: int, replies: Any) -> Any:
        replies = list(replies)
        for reply in replies:
            reply.content["metrics"]["num-examples"] = min(1000, reply.content["metrics"]["num-examples"])
        return super().aggregate_train(server_round, replies)


class Filtered(new.FedAvg):
    def aggregate_train(self, server_round: int, replies: Any) -> Any:
        replies = list(replies)
        kept = [reply for reply in replies if reply.content["metrics"]["loss"] < 0.5]
        return super().aggregate_train(server_round, kept or replies)


def evaluate_state(grid: Any) -> None:
    config = ConfigRecord({"server-round": 0})
    scores = lambda _round, _arrays: MetricRecord({"loss": config["server-round"]})  # noqa: E731
    new.FedAvg().start(grid, ArrayRecord(MODEL), ROUNDS, train_config=config, evaluate_fn=scores)


def save_and_test(grid: Any) -> None:
    def scores(server_round: int, _arrays: Any) -> MetricRecord:
        return MetricRecord({"test_loss" if server_round == ROUNDS else "val_loss": 1.0})

    config = ConfigRecord({"save_path": str(Path.cwd() / "results")})
    new.FedAvg().start(grid, ArrayRecord(MODEL), ROUNDS, train_config=config, evaluate_fn=scores)


class ByCount(new.FedAvg):
    def configure_train(self, server_round: int, arrays: Any, config: Any, grid: Any) -> Any:
        config["lr"] = 1 / len(grid.get_node_ids())
        return super().configure_train(server_round, arrays, config, grid)


SERVERS = {
    "FedAvg": start(new.FedAvg, fraction_train=0.5, min_train_nodes=3, min_available_nodes=4),
    "float16": start(new.FedAvg, model=[MODEL[0].astype(np.float16), np.array([7])]),
    "FedProx": start(new.FedProx, proximal_mu=0.1),
    "FedAvgM": start(new.FedAvgM, server_learning_rate=0.7, server_momentum=0.8),
    "FedAdagrad": start(new.FedAdagrad),
    "FedAdam": start(new.FedAdam, eta=0.2),
    "FedYogi": start(new.FedYogi),
    "FedMedian": start(new.FedMedian),
    "FedTrimmedAvg": start(new.FedTrimmedAvg, beta=0.25),
    "Krum": start(new.Krum, num_malicious_nodes=1),
    "MultiKrum": start(new.MultiKrum, num_malicious_nodes=1, num_nodes_to_select=3),
    "Bulyan": start(new.Bulyan, num_malicious_nodes=1),
    "older FedAvg": legacy(old.FedAvg),
    "older FedAvgM": legacy(old.FedAvgM, server_momentum=0.9),
    "older FedAdam": legacy(old.FedAdam),
    "older Krum": legacy(old.Krum, num_malicious_clients=1, num_clients_to_keep=2),
    "older Bulyan": legacy(old.Bulyan, num_malicious_clients=1, first_aggregation_rule=aggregate_krum, to_keep=0),
    "plain mean": loop(mean),
    "QFedAvg": start(new.QFedAvg, 0.1, train_loss_key="loss"),
    "noise": start(lambda: new.DifferentialPrivacyServerSideFixedClipping(new.FedAvg(), 1.0, 1.0, 5)),
    "late change": loop(lambda model, results, number: results.mean(axis=0) if number < 3 else results[0]),
    "clipping": loop(lambda model, results, _: model + np.clip(results - model, -5, 5).mean(axis=0)),
    "by node": loop(mean, lambda node: {"region": node}),
    "query": loop(mean, kind="query"),
    "plateau": start(Plateau),
    "capped": start(Capped),
    "filtered": start(Filtered),
    "final test": with_main(save_and_test),
    "stateful": with_main(evaluate_state),
    "side effect": with_main(halve_in_evaluation),
}


def run(server: ServerApp, *flags: str) -> dict[str, Any]:
    sys.modules["app"] = types.SimpleNamespace(server=server, client=ClientApp(), __file__="app.py")  # type: ignore
    try:
        return record(parse_arguments([".", "--out=.", "--metric=loss", "--nodes=5", *flags]))
    except Exception as error:
        return explain(error)


logging.disable()
Path("app.py").touch()
Path("pyproject.toml").write_text('tool.flwr.app.components = { serverapp = "app:server", clientapp = "app:client" }')
reports = {name: [run(server), run(server, "--contrary")] for name, server in SERVERS.items()}
reports["by count"] = [run(start(ByCount), "--nodes=2", *flags) for flags in ([], ["--contrary"])]
Path("reports.json").write_text(json.dumps(to_json(reports)))
