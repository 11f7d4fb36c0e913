from __future__ import annotations

import copy
import json
import os
import pickle
import pickletools
import subprocess
import sys
import types
import weakref
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeAlias

import numpy as np
import pytest
import yaml
from conftest import END, Tributary
from flwr.app import Array, ArrayRecord, ConfigRecord, Context, Error, Message, MetricRecord, RecordDict
from flwr.client import NumPyClient
from flwr.client.mod import secaggplus_mod
from flwr.clientapp import ClientApp
from flwr.clientapp.mod import LocalDpMod, arrays_size_mod, fixedclipping_mod

from tributary_fl.flower.__main__ import main
from tributary_fl.flower._partition import MAX_WATCHES, observed

Capture: TypeAlias = pytest.CaptureFixture[str]
Run = Callable[..., None]
DONE = {"samples": 4, "metrics": {}}
PYPROJECT = """
[tool.flwr.app.config]
learning-rate = 0.1
local-epochs = 1
decay = 0
name = "a"
model.wide = false
"""


@pytest.fixture
def run(tributary: Tributary, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Run:
    (tmp_path / "pyproject.toml").write_text(PYPROJECT)
    observed.clear()

    def run_app(app: Any, *options: str, reference: str = "client:app") -> None:
        module = types.SimpleNamespace(app=app, __file__=str(tmp_path / "package" / "client.py"))
        monkeypatch.setitem(sys.modules, "client", module)
        monkeypatch.setattr(sys, "argv", ["flower", reference, *options])
        with pytest.raises(RuntimeError, match=END):
            main()

    return run_app


def reply(message: Message, **records: Any) -> Message:
    return Message(RecordDict({"metrics": MetricRecord({"num-examples": 4}), **records}), reply_to=message)


def echo(message: Message, _context: Context) -> Message:
    return reply(message, arrays=message.content["arrays"])


def make_app(function: Any = echo, **options: Any) -> ClientApp:
    app = ClientApp()
    app.train(**options)(function)
    return app


def see_configs(tributary: Tributary, run: Run, **fields: Any) -> tuple[dict[str, Any], dict[str, Any]]:
    seen = []

    def train(message: Message, context: Context) -> Message:
        seen.append((dict(context.run_config), dict(message.content["config"])))
        return echo(message, context)

    tributary.offer("train", **fields)
    run(make_app(train))
    return seen[0]


def test_config_overrides_pyproject_with_the_type_of_the_default(tributary: Tributary, run: Run) -> None:
    given = {"learning-rate": "1", "decay": "1e-2", "name": "5", "model.wide": "True", "n": "3", "id": "007"}
    run_config, sent = see_configs(tributary, run, config=given)
    expected = {"learning-rate": 1.0, "local-epochs": 1, "decay": 0.01, "name": "5", "model.wide": True}
    assert repr(run_config) == repr({**expected, "n": 3, "id": "007", "num-server-rounds": 5})
    assert sent == {**run_config, "lr": 1.0, "server-round": 2}


def test_training_overrides_pyproject_but_not_config(tributary: Tributary, run: Run, capsys: Capture) -> None:
    given = {"local-epochs": "2"}
    run_config, sent = see_configs(tributary, run, learningRate=0.5, epochs=3, batchSize=8, config=given)
    assert [run_config["learning-rate"], sent["lr"], sent["local-epochs"], sent["batch-size"]] == [0.5, 0.5, 2, 8]
    assert "local-epochs of trainer.container.config takes the place of training.epochs" in capsys.readouterr().err


def test_keeps_the_settings_that_the_manifest_leaves_out(tributary: Tributary, run: Run) -> None:
    own, _ = see_configs(tributary, run)
    defaulted = ["learningRate", "batchSize"]
    run_config, _ = see_configs(tributary, run, learningRate=0.77, epochs=3, batchSize=32, defaulted=defaulted)
    assert run_config == {**own, "local-epochs": 3}


@pytest.mark.parametrize("key", ["num-server-rounds", "num_server_rounds"])
@pytest.mark.parametrize(("given", "expected"), [(None, 5), ("9", 9)])
def test_the_rounds_follow_the_campaign_unless_config_has_them(
    tributary: Tributary, run: Run, key: str, given: str | None, expected: int
) -> None:
    Path("pyproject.toml").write_text(f"{PYPROJECT}{key} = 3")
    run_config, sent = see_configs(tributary, run, config={key: given} if given else {})
    assert run_config[key] == sent[key] == expected


def read_node_config(tributary: Tributary, run: Run, read: Callable[[Any], Any], *options: str) -> list[Any]:
    seen = []

    def train(message: Message, context: Context) -> Message:
        seen.append(read(context.node_config))
        return echo(message, context)

    tributary.offer("train", "evaluate")
    run(make_app(train), *options)
    return seen


@pytest.mark.parametrize(
    ("read", "expected", "warned"),
    [
        (lambda config: "partition-id" in config or "num-partitions" in config.keys(), False, False),
        (lambda config: [*config, *dict(config), len(config)], ["data-path", "data-path", 1], False),
        (lambda config: (Path(config["data-path"]).name, config.get("data-path") is None), ("data", False), False),
        (lambda config: (config["partition-id"], config["num-partitions"]), (0, 1), True),
        (lambda config: (config.copy()["partition-id"], list(config.copy())), (0, ["data-path"]), True),
        (lambda config: pickle.loads(pickle.dumps(config))["partition-id"], 0, True),
        (lambda config: (config.get("partition-id"), config.get("num-partitions", 10)), (0, 1), True),
    ],
)
def test_hides_the_partition_and_warns_an_app_that_reads_it(
    tributary: Tributary, run: Run, read: Any, expected: Any, warned: bool
) -> None:
    assert read_node_config(tributary, run, read) == [expected]
    assert tributary.warnings == [["SamePartition"] if warned else []] * 2


@pytest.mark.parametrize(
    ("file", "load", "warned"),
    [
        ("data", lambda data: data.read_text(), False),
        ("data", lambda data: subprocess.run(["cat", data], check=True), False),
        ("data/train/a.csv", lambda data: (data / "train/a.csv").read_text(), False),
        ("data/a.csv", os.listdir, False),
        ("data", lambda data: print(data, data.exists()), True),
        ("data", lambda data: Path("pyproject.toml").read_text(), True),
        ("data/train/a.csv", lambda data: None, True),
    ],
)
def test_warns_of_the_partition_only_if_the_app_does_not_open_its_data(
    tributary: Tributary, run: Run, tmp_path: Path, file: str, load: Any, warned: bool
) -> None:
    (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / file).write_text("1")
    assert read_node_config(tributary, run, lambda config: (config["partition-id"], load(Path(config["data-path"]))))
    assert tributary.warnings == [["SamePartition"] if warned else []] * 2


def test_accepts_data_that_the_app_opens_only_in_its_first_training(
    tributary: Tributary, run: Run, tmp_path: Path
) -> None:
    (tmp_path / "data").mkdir()
    for index in range(2 * MAX_WATCHES):
        (tmp_path / "data" / str(index)).touch()
    unread = [tmp_path / "data" / "300"]

    def train(message: Message, context: Context) -> Message:
        if unread:
            unread.pop().read_text()
        return echo(message, context)

    app = make_app(train)
    app.evaluate()(lambda message, context: reply(message) if context.node_config["num-partitions"] else None)
    tributary.offer("evaluate", "train", "train")
    run(app)
    assert [result["samples"] for result in tributary.results] == [4] * 3
    assert tributary.warnings == [[]] * 3


def test_accepts_data_that_the_app_opens_on_import(tributary: Tributary, run: Run, tmp_path: Path) -> None:
    (tmp_path / "data").touch()
    (tmp_path / "eager.py").write_text("from client import app\nopen('data').close()")
    tributary.offer("train")
    app = make_app(lambda message, context: context.node_config["num-partitions"] and echo(message, context))
    run(app, reference="eager:app")
    assert tributary.results == [DONE] and tributary.warnings == [[]]


def test_lets_an_app_fall_back_from_the_node_config_to_the_run_config(tributary: Tributary, run: Run) -> None:
    assert read_node_config(tributary, run, lambda config: config.get("num-server-rounds", 7)) == [7]
    assert tributary.warnings == [[], []]


def test_takes_the_node_config_from_pairs_and_files(tributary: Tributary, run: Run, tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "edge-a.toml").write_text("partition-id = 3\nnum-partitions = 4")
    options = ['--node-config=data-path="{data}/train" site="{node}" gpu=true', "--node-config={data}/{node}.toml"]
    [seen] = read_node_config(tributary, run, lambda config: {key: config[key] for key in config}, *options)
    given = {"data-path": f"{tmp_path}/data/train", "site": "edge-a", "gpu": True}
    assert seen == {**given, "partition-id": 3, "num-partitions": 4}
    assert tributary.warnings == [[], []]


@pytest.mark.parametrize(
    ("option", "logged"),
    [("a=1", "has no 'site', only ['data-path', 'a']"), ("site", "--node-config is 'site'"), ("no.toml", "no.toml")],
)
def test_explains_a_wrong_node_config(
    tributary: Tributary, run: Run, capsys: Capture, option: str, logged: str
) -> None:
    assert read_node_config(tributary, run, lambda config: config["site"], f"--node-config={option}") == []
    assert tributary.results[0] == {"error": "Failed"} and logged in capsys.readouterr().err


def test_leaves_a_read_only_directory(run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "access", lambda *_: False)
    run(make_app())
    assert Path.cwd() != tmp_path and Path("pyproject.toml").read_text() == PYPROJECT


def by_position(message: Message, _context: Context) -> Message:
    return reply(message, arrays=ArrayRecord([np.array(a + 1) for a in message.content["arrays"].to_numpy_ndarrays()]))


def test_names_numbered_arrays_by_their_position(tributary: Tributary, run: Run) -> None:
    tributary.offer("train")
    run(make_app(by_position, mods=[arrays_size_mod]))
    assert tributary.output() == {"w": [2, 3], "b": [11, 21], "count": 8}


def test_runs_a_mod_that_clips_on_the_node(tributary: Tributary, run: Run) -> None:
    tributary.offer("train", names=["w"])

    def train(message: Message, _context: Context) -> Message:
        return reply(message, arrays=ArrayRecord({"w": Array(np.array([31, 42], np.float32))}))

    run(make_app(train, mods=[LocalDpMod(clipping_norm=5, sensitivity=0, epsilon=1, delta=0.1)]))
    assert tributary.output()["w"] == pytest.approx([4, 6])


@pytest.mark.parametrize(
    ("function", "fields", "code", "logged"),
    [
        (echo, {"config": {"local-epochs": "two"}}, "Failed", "local-epochs: 'two', but its default is 1"),
        (by_position, {"ordered": False}, "ModelMismatch", "records no order"),
        (lambda message, _: Message(message.content, reply_to=message), {}, "Failed", "--weight-key"),
        (lambda message, _: reply(message), {}, "Failed", "--arrays-key"),
        (lambda message, _: Message(Error(7, "no luck"), reply_to=message), {}, "Failed", "error 7: no luck"),
        (lambda *_: None, {}, "Failed", "return a Message"),
        (lambda *_: bytearray(2**62), {}, "OutOfMemory", "MemoryError"),
    ],
)
def test_an_error_fails_only_its_task(
    tributary: Tributary, run: Run, capsys: Capture, function: Any, fields: Any, code: str, logged: str
) -> None:
    tributary.offer("train", **fields)
    tributary.offer("evaluate")
    run(make_app(function))
    assert tributary.results == [{"error": code}, {"samples": 0, "metrics": {}}]
    log = capsys.readouterr().err
    assert "Traceback" in log and logged in log and "the app has no evaluate function" in log


def test_takes_other_record_and_action_names(tributary: Tributary, run: Run, capsys: Capture) -> None:
    def train(message: Message, _context: Context) -> Message:
        metrics = MetricRecord({"n": 5.8, "num-steps": message.content["settings"]["server-round"], "loss": 0.5})
        content = RecordDict({"trained": message.content["model"], "m": metrics, "extra": ConfigRecord()})
        return Message(content, reply_to=message)

    tributary.offer("train")
    options = ["--arrays-key=model", "--config-key=settings", "--weight-key=n", "--train-action=tune"]
    run(make_app(train, action="tune"), *options)
    assert tributary.results == [{"samples": 6, "steps": 2, "metrics": {"loss": 0.5}}]
    assert "the record 'extra' of the train reply is dropped" in capsys.readouterr().err


def test_state_follows_accepted_updates_and_includes_evaluations(tributary: Tributary, run: Run) -> None:
    seen = []

    def remember(message: Message, context: Context) -> Message:
        record = context.state.config_records.setdefault("calls", ConfigRecord({"kinds": ""}))
        seen.append(record["kinds"])
        record["kinds"] += message.metadata.message_type[0]
        return echo(message, context)

    app = make_app(remember)
    app.evaluate()(remember)
    tributary.offer("evaluate", "train")
    tributary.offer("train", "train", state="state-2")
    run(app)
    assert seen == ["", "e", "et", "et"]


class Client(NumPyClient):
    def fit(self, parameters: list[Any], config: dict[str, Any]) -> Any:
        return [parameters[0] * config["server-round"], *parameters[1:]], 4, {}


def test_runs_a_numpy_client_only_on_an_ordered_file(tributary: Tributary, run: Run) -> None:
    tributary.offer("train", "evaluate")
    tributary.offer("train", ordered=False)
    run(ClientApp(lambda context: Client().to_client()))
    assert tributary.output() == {"w": [2, 4], "b": [10, 20], "count": 7}
    assert tributary.results == [DONE, {"samples": 0, "metrics": {}}, {"error": "ModelMismatch"}]


def ask(tributary: Tributary, run: Run, source: str, lookup: Callable[[Any], Any]) -> list[Any]:
    """Returns what `lookup` finds in one of the mappings that an app receives."""
    seen = []

    def train(message: Message, context: Context) -> Message:
        content = message.content
        sources = {"config": content["config"], "content": content, "view": content.config_records, **vars(context)}
        seen.append(lookup(sources[source]))
        return echo(message, context)

    class Asking(NumPyClient):
        def fit(self, parameters: list[Any], config: dict[str, Any]) -> Any:
            seen.append(lookup(config))
            return parameters, 4, {}

        def evaluate(self, parameters: list[Any], config: dict[str, Any]) -> Any:
            return 0.0, *self.fit(parameters, config)[1:]

    tributary.offer("evaluate" if source == "evaluate" else "train")
    run(ClientApp(lambda context: Asking().to_client()) if source in ("fit", "evaluate") else make_app(train))
    return seen


def index_or_none(mapping: Any) -> Any:
    with suppress(KeyError):
        return mapping["server_round"]


REMEDIES = {
    **dict.fromkeys(["fit", "evaluate", "config"], "the round is 'server-round'"),
    **dict.fromkeys(["content", "view"], "a message has only two records"),
    "run_config": "set it in trainer.container.config",
    "node_config": "set it with --node-config",
}


@pytest.mark.parametrize("source", REMEDIES)
def test_warns_of_every_kind_of_lookup_of_an_unsent_key(
    tributary: Tributary, run: Run, capsys: Capture, source: str
) -> None:
    def lookup(sent: Any) -> list[Any]:
        found = [index_or_none(sent), sent.get("by-get", 1), "by-in" in sent, "by-keys" in sent.keys()]
        return [*found, sent.pop("by-pop", 2), copy.copy(sent).get("by-copy"), sent.copy().get("by-method")]

    assert ask(tributary, run, source, lookup) == [[None, 1, False, False, 2, None, None]]
    keys = ["by-copy", "by-get", "by-in", "by-keys", "by-method", "by-pop", "server_round"]
    assert tributary.warnings == [["KeyNotSent", *(f"KeyNotSent:{key}" for key in keys)]]
    place = f"{__file__}:{index_or_none.__code__.co_firstlineno + 2}"
    assert f"{place} asks for 'server_round', which was not sent: {REMEDIES[source]}" in capsys.readouterr().err


@pytest.mark.parametrize("source", ["run_config", "node_config"])
def test_watches_a_deep_copy_and_setdefault(tributary: Tributary, run: Run, source: str) -> None:
    assert ask(tributary, run, source, lambda sent: copy.deepcopy(sent).setdefault("mu", 3)) == [3]
    assert tributary.warnings == [["KeyNotSent", "KeyNotSent:mu"]]


@pytest.mark.parametrize("source", REMEDIES)
def test_does_not_warn_of_keys_that_were_sent_or_stored(tributary: Tributary, run: Run, source: str) -> None:
    def lookup(sent: Any) -> bool:
        sent["own"] = next(iter(sent.values()))
        return all(key in sent and sent.get(key) is sent[key] for key in sent)

    assert ask(tributary, run, source, lookup) == [True]
    assert tributary.warnings == [[]]


def test_names_a_computed_key_nowhere(tributary: Tributary, run: Run, capsys: Capture) -> None:
    def lookup(sent: Any) -> bool:
        # Two cells equal literals of this function.
        cells = b"diabetes,Smith,7".decode().split(",")
        found = [sent.get(cell) for cell in cells]
        return cells[0] == "diabetes" and cells[2] == "7" and not any(found)

    assert ask(tributary, run, "fit", lookup) == [True]
    assert tributary.warnings == [["KeyNotSent"]]
    [line] = [line for line in capsys.readouterr().err.splitlines() if "warning" in line]
    assert "asks for a key, which was not sent" in line


@pytest.mark.parametrize(
    "dump", [yaml.dump, yaml.safe_dump, json.dumps, lambda c: str(c.keys()), lambda c: [*reversed(c.keys())]]
)
def test_the_run_config_is_saved_like_a_dict(tributary: Tributary, run: Run, dump: Callable[[Any], Any]) -> None:
    assert ask(tributary, run, "run_config", lambda sent: dump(sent) == dump(dict(sent))) == [True]


def test_a_checkpoint_with_the_run_config_needs_only_what_pytorch_allows(tributary: Tributary, run: Run) -> None:
    [saved] = ask(tributary, run, "run_config", lambda sent: pickle.dumps(sent, protocol=2))
    names = [argument for code, argument, _ in pickletools.genops(saved) if code.name == "GLOBAL"]
    assert names == ["collections OrderedDict"]


def test_an_app_with_omegaconf_gets_a_plain_run_config(
    tributary: Tributary, run: Run, capsys: Capture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "omegaconf", types.ModuleType("omegaconf"))
    assert ask(tributary, run, "run_config", type) == [dict]
    assert "omegaconf needs a plain dict" in capsys.readouterr().err


@pytest.mark.usefixtures("no_automatic_collection")
def test_frees_the_client_of_each_task(tributary: Tributary, run: Run) -> None:
    alive: weakref.WeakSet[Client] = weakref.WeakSet()
    counts = []

    def make_client(context: Context) -> Any:
        client = Client()
        client.hooks = [client.fit]
        alive.add(client)
        counts.append(len(alive))
        return client.to_client()

    tributary.offer("train", "train")
    run(ClientApp(make_client))
    assert counts == [1, 1]


@pytest.mark.parametrize(
    ("app", "reference", "message"),
    [
        (ClientApp(lambda context: Client(), mods=[secaggplus_mod]), "client:app", "secure aggregation needs"),
        (make_app(mods=[arrays_size_mod, fixedclipping_mod]), "client:app", "uses fixedclipping_mod"),
        (make_app(action="tune"), "client:app", "choose with --train-action"),
        (3, "client:app", "name a ClientApp"),
        (None, "client", "use MODULE:ATTRIBUTE"),
        (None, "client:other", "has no other"),
        (None, "absent.client:app", "there is no module absent.client"),
    ],
)
def test_refuses_an_app_at_the_start(run: Run, app: Any, reference: str, message: str) -> None:
    with pytest.raises(SystemExit, match=message):
        run(app, reference=reference)
