"""The adapter with a recording, and the parts of the dry run that cli/init/flower does not test."""

from __future__ import annotations

import json
import sys
import types
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from conftest import END, Tributary
from flwr.app import ArrayRecord, ConfigRecord, Context, Message, MetricRecord, RecordDict
from flwr.client import NumPyClient
from flwr.clientapp import ClientApp
from flwr.server import ServerAppComponents, ServerConfig
from flwr.server.strategy import FedAvg as OlderFedAvg
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedAvg
from safetensors.numpy import load_file

from tributary_fl.flower.__main__ import main
from tributary_fl.flower._metric_names import find_metric_names
from tributary_fl.flower.record import explain, parse_arguments, record

PYPROJECT = """
[tool.flwr.app]
components = { serverapp = "both:server", clientapp = "both:client" }
config = { learning-rate = 0.5, local-epochs = 1 }
"""


class App:
    """The ClientApp notes its configs, and the ServerApp evaluates centrally."""

    def __init__(self, folder: Path) -> None:
        self.__file__ = str(folder / "both.py")
        Path(self.__file__).touch()
        (folder / "pyproject.toml").write_text(PYPROJECT)
        self.seen: list[dict[str, Any]] = []
        self.starts = 0
        self.client, self.server = ClientApp(), ServerApp()
        self.client.train()(self.train)
        self.server.main()(self.main)

    def train(self, message: Message, _context: Context) -> Message:
        self.seen.append(dict(message.content["config"]))
        message.content["config"].get("optional")
        records = {"arrays": message.content["arrays"], "metrics": MetricRecord({"num-examples": 4})}
        return Message(RecordDict(records), reply_to=message)

    def main(self, grid: Any, context: Context) -> None:
        self.starts += 1
        config = ConfigRecord({"lr": context.run_config["learning-rate"], "key": b"\xff"})
        FedAvg(fraction_evaluate=0).start(grid, ArrayRecord([np.ones(2)]), 5, 60, config, None, self.evaluate)

    def evaluate(self, number: int, arrays: ArrayRecord) -> MetricRecord | None:
        return None if number == 1 else MetricRecord({"score": number + arrays.to_numpy_ndarrays()[0].sum().item()})


@pytest.fixture
def app(tributary: Tributary, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> App:
    made = App(tmp_path)
    monkeypatch.setitem(sys.modules, "both", made)
    monkeypatch.setattr(sys, "argv", ["flower", "both:client", "--recording=flower-server.json"])
    return made


def dry_run(*flags: str) -> dict[str, Any]:
    return record(parse_arguments([".", "--out=.", *flags]))


def record_and_run() -> None:
    dry_run()
    with pytest.raises(RuntimeError, match=END):
        main()


def test_sends_only_what_the_server_sent_and_warns_of_no_other_key(tributary: Tributary, app: App) -> None:
    tributary.offer("train", "evaluate")
    record_and_run()
    assert app.seen == [{"lr": 0.5, "key": b"\xff", "server-round": 2}]
    assert [result["samples"] for result in tributary.results] == [4, 0]
    assert tributary.warnings == [[], []]


@pytest.mark.parametrize(
    "fields, expected",
    [
        ({"config": {"lr": "2", "local-epochs": "3"}}, {"lr": 2.0, "local-epochs": 3}),
        ({"learningRate": 0.25}, {"lr": 0.25}),
        ({"learningRate": 0.25, "epochs": 9, "defaulted": ["epochs"]}, {"lr": 0.25}),
    ],
)
def test_lets_the_campaign_replace_a_recorded_value(tributary: Tributary, app: App, fields: Any, expected: Any) -> None:
    tributary.offer("train", **fields)
    record_and_run()
    assert app.seen == [{"key": b"\xff", "server-round": 2, **expected}]


@pytest.mark.parametrize(
    "fields, reason",
    [
        ({"rounds": 6}, "spec.rounds is 6, but flower-server.json has the config of only 5 rounds"),
        ({"config": {"learning-rate": "2"}}, "is 2.0 in the run config, but the ServerApp was recorded with 0.5"),
    ],
)
def test_guesses_no_config(tributary: Tributary, app: App, capsys: Any, fields: Any, reason: str) -> None:
    tributary.offer("train", **fields)
    record_and_run()
    assert tributary.results == [{"error": "Failed"}]
    assert reason in capsys.readouterr().err


def test_rejects_a_recording_of_another_version(app: App) -> None:
    Path("flower-server.json").write_text(json.dumps({"version": 2}))
    with pytest.raises(SystemExit, match="its version is 2, and this adapter reads 1"):
        main()


def test_evaluates_any_round_centrally_with_one_start_of_the_server(tributary: Tributary, app: App) -> None:
    for number in (4, 0, 1, 4):
        tributary.offer("evaluate", round=number, evaluator=True)
    record_and_run()
    assert [result["metrics"] for result in tributary.results] == [{"score": 7}, {"score": 3}, {}, {"score": 7}]
    assert app.starts == 2


def test_takes_the_weights_of_an_older_app_from_its_client_and_evaluates(tributary: Tributary, app: App) -> None:
    class Client(NumPyClient):
        def get_parameters(self, config: Any) -> Any:
            return [np.array([5.0, 6.0])]

    def compose(_context: Context) -> ServerAppComponents:
        strategy = OlderFedAvg(
            evaluate_fn=lambda number, arrays, _: (arrays[0].sum(), {"accuracy": number / 4}),
            on_fit_config_fn=lambda number: {"round": number},
        )
        return ServerAppComponents(strategy=strategy, config=ServerConfig(5))

    app.client, app.server = ClientApp(lambda context: Client().to_client()), ServerApp(server_fn=compose)
    tributary.offer("evaluate", evaluator=True)
    record_and_run()
    assert load_file("model.safetensors")["0"].tolist() == [5, 6]
    assert json.loads(Path("flower-server.json").read_text())["rounds"][2] == {"train": {"round": 3}, "evaluate": {}}
    assert tributary.results == [{"samples": 1, "metrics": {"accuracy": 0.5, "loss": 3}}]


def test_sends_an_older_app_only_the_arrays_that_it_has_returned(tributary: Tributary, app: App) -> None:
    received = []

    class Client(NumPyClient):
        def fit(self, parameters: Any, config: Any) -> Any:
            received.append(len(parameters))
            return [parameters[0] + 1], 4, {}

    app.client = ClientApp(lambda context: Client().to_client())
    tributary.offer("train")
    tributary.offer("train", state="state-1")
    record_and_run()
    assert received == [3, 1]
    assert tributary.warnings == [["PartialModel"]] * 2
    assert tributary.output(2) == {"w": [2, 3], "b": [10, 20], "count": 7}


def test_names_a_metric_that_the_server_misses_and_sends_fixed_values(app: App) -> None:
    seen = types.SimpleNamespace()

    def summarize(replies: Any, _key: str) -> None:
        seen.values = replies[0]["metrics"]["f1"] > 0, replies[0]["config"]["trained"]

    app.server = ServerApp()
    app.server.main()(lambda grid, _: FedAvg(train_metrics_aggr_fn=summarize).start(grid, ArrayRecord([np.ones(2)]), 1))
    with pytest.raises(KeyError) as caught:
        dry_run()
    assert explain(caught.value)["key"] == "f1"
    assert dry_run("--metric=f1", "--metric=trained=true")["nodeMetrics"] == ["f1"]
    assert seen.values == (True, True)


@pytest.mark.parametrize(
    "source, names",
    [
        ('MetricRecord({"a": 1, **more}); other = {"b": 2}', ["a"]),
        ('found = {"a": 1}; found["b"] = 2; flwr.app.MetricRecord(found)', ["a", "b"]),
        ('def fit(self):\n  results: dict = {"a": 1}\n  return {"b": 2}, 5, results', ["a"]),
        ('EvaluateRes(status, 0.5, 5, metrics={"a": 1})', ["a"]),
    ],
)
def test_finds_the_names_of_metrics(tmp_path: Path, source: str, names: list[str]) -> None:
    (tmp_path / "client.py").write_text(source)
    assert find_metric_names(tmp_path / "client.py") == names
