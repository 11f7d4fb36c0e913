"""The dry run of `tributary init --flower`, which starts this program in a temporary copy of the app.

It writes report.json to --out. Unless that has a `problem`, it also writes the initial weights and the recording.
"""

from __future__ import annotations

import argparse
import inspect
import json
import numbers
import os
import re
import sys
import traceback
from importlib import metadata
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .._files import save
from .._frameworks import prepare_framework
from .._report import to_json
from .._workdir import enter_app_directory
from ._home import enter_temporary_home

if TYPE_CHECKING:
    from ._dry_run import DryRun


class ReadKeys(dict[str, Any]):
    """Notes which keys of the run config the ServerApp reads. Iterating reads them all."""

    def __init__(self, config: dict[str, Any]) -> None:
        super().__init__(config)
        self.read: set[str] = set()

    def __getitem__(self, key: str) -> Any:
        self.read.add(key)
        return super().__getitem__(key)

    def get(self, key: str, default: Any = None) -> Any:
        return self[key] if key in self else default

    def __iter__(self) -> Any:
        self.read.update(super().keys())
        return super().__iter__()

    def items(self) -> Any:
        return {key: self[key] for key in self}.items()


def parse_arguments(arguments: list[str] | None = None) -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m tributary_fl.flower.record", description=__doc__)
    parser.add_argument("app", type=Path)
    parser.add_argument("--out", type=lambda text: Path(text).absolute(), required=True)
    parser.add_argument("--metric", action="append", default=[], metavar="NAME[=VALUE]")
    parser.add_argument("--nodes", type=int, default=0)
    parser.add_argument("--data", help="a node's data, for a ClientApp that provides the initial weights")
    parser.add_argument("--test", help="the data of the central evaluation")
    parser.add_argument("--contrary", action="store_true")
    return parser.parse_args(arguments)


def record(options: argparse.Namespace) -> dict[str, Any]:
    prepare_framework("flwr", False)
    # Flower reads its telemetry settings on import.
    import tomli
    from flwr.app import Context, RecordDict

    from ._app import load_app, load_server_app
    from ._config import read_defaults
    from ._dry_run import DryRun
    from ._metric_names import find_metric_names
    from ._node_config import PARTITION, NodeConfig
    from ._recording import encode, write_recording

    enter_app_directory(options.app)
    project = tomli.loads(Path("pyproject.toml").read_text(encoding="utf-8"))
    components = project.get("tool", {}).get("flwr", {}).get("app", {}).get("components", {})
    for name in ("serverapp", "clientapp"):
        if name not in components:
            raise SystemExit(f"pyproject.toml has no {name} in [tool.flwr.app.components]: name it there")
    server_data = _use_data(options.test or options.data)
    client, file = load_app(components["clientapp"])
    server = load_server_app(components["serverapp"])
    defaults = read_defaults(Path("pyproject.toml"), file)

    def ask_client(message: Any) -> Any:
        node_config = NodeConfig({**PARTITION, **_use_data(options.data)})
        reply = client(message, Context(1, message.metadata.dst_node_id, node_config, RecordDict(), dict(defaults)))
        _use_data(options.test or options.data)
        return reply.content

    found = [*find_metric_names(file), *(["loss"] if client._call else [])]
    metrics = {**dict.fromkeys(found), **dict(map(_parse_metric, options.metric))}
    run, watched = DryRun(metrics, options.nodes, options.contrary, ask_client), ReadKeys(defaults)
    # OmegaConf rejects a subclass of dict, so all keys count as read.
    run.launch(server, dict(watched) if "omegaconf" in sys.modules else watched, server_data)
    run.add_final_metrics()
    report = _describe(run, metrics)
    configs = [one.configs for one in run.rounds]
    read = {key: value for key, value in defaults.items() if key in watched.read}
    evaluating_app = components["serverapp"] if report["centralMetrics"] else None
    write_recording(options.out / "flower-server.json", evaluating_app, read, configs)
    save(run.initial, options.out / "model.safetensors")
    others = [one for one in project.get("project", {}).get("dependencies", []) if not re.match(r"flwr(?![\w-])", one)]
    return {
        **report,
        "clientApp": components["clientapp"],
        "python": "{}.{}".format(*sys.version_info),
        "requirements": [f"flwr=={metadata.version('flwr')}", "safetensors>=0.4", *others],
        "outsideModules": _list_outside_modules(options.out),
        "configs": [
            {f"{kind} {key}": encode(value) for kind, config in one.items() for key, value in (config or {}).items()}
            for one in configs
        ],
    }


def _list_outside_modules(scratch: Path) -> list[str]:
    known = tuple(f"{os.path.realpath(path)}/" for path in (scratch, sys.prefix, sys.base_prefix))
    # Use getattr_static, because a plain getattr would make a lazily loaded module import its contents.
    files = [inspect.getattr_static(module, "__file__", None) for module in list(sys.modules.values())]
    paths = [os.path.realpath(file) for file in files if isinstance(file, str)]
    return [path for path in paths if not path.startswith(known) and "/site-packages/" not in path]


def _use_data(path: str | None) -> dict[str, Any]:
    os.environ.update({"TRIBUTARY_DATA": path} if path else {})
    return {"data-path": path} if path else {}


def _parse_metric(text: str) -> tuple[str, Any]:
    from ._config import parse_value

    name, equals, value = text.partition("=")
    return name, parse_value(name, value, None) if equals else None


def _describe(run: DryRun, metrics: dict[str, Any]) -> dict[str, Any]:
    from ._dry_run import Refusal

    if not run.rounds:
        raise Refusal("ended without asking a node to train")
    weight_key = run.setting("num-examples", "weighted_by_key")
    classes = [kind for one in reversed(run.strategies) for kind in type(one).__mro__]
    settings = {name: value for one in run.strategies for name, value in vars(one).items()}
    central = {name: to_json(value) for name, value in (run.central or {}).items() if name != weight_key}
    return {
        "strategies": [kind.__name__ for kind in classes if kind.__module__.startswith("flwr.")],
        "settings": {name: float(one) for name, one in settings.items() if isinstance(one, numbers.Real)},
        "sampling": {**run.describe_sampling(), "nodes": run.count_nodes()},
        "timeout": run.timeout,
        "flags": {**run.keys, "weight-key": weight_key},
        "nodeMetrics": [name for name, value in metrics.items() if value is None and name != weight_key],
        "centralMetrics": [name for name, value in central.items() if isinstance(value, (int, float))],
        "centralFailure": run.failure,
        "evaluatedRounds": sum(one.configs["evaluate"] is not None for one in run.rounds),
        "integerTensors": [name for name, array in run.initial.items() if array.dtype.kind != "f"],
        "epsilon": run.probes.epsilon,
        "merges": [
            {"base": one.base, "updates": sorted(one.updates, key=lambda each: each["node"]), "merged": one.merged}
            for one in run.rounds
        ],
    }


def explain(error: BaseException) -> dict[str, Any]:
    if type(error).__name__ == "Refusal":
        return {"problem": "Refused", "message": str(error)}
    if isinstance(error, SystemExit) and isinstance(error.code, str):
        return {"problem": "Unusable", "message": error.code.replace("tributary: ", "", 1)}
    traceback.print_exception(type(error), error, error.__traceback__)
    kinds = {KeyError: "MissingKey", ModuleNotFoundError: "MissingModule"}
    problem = "NoData" if error.args == ("TRIBUTARY_DATA",) else kinds.get(type(error), "Failed")
    key = next((one for one in error.args if isinstance(one, str)), None)
    return {"problem": problem, "message": f"{type(error).__name__}: {error}", "key": key}


def main() -> None:
    options = parse_arguments()
    # Made-up metrics must not reach the user's experiment tracker.
    os.environ["WANDB_MODE"] = "disabled"
    enter_temporary_home(options.out / "home")
    try:
        report = record(options)
    except (Exception, SystemExit) as error:
        report = explain(error)
    (options.out / "report.json").write_text(json.dumps(to_json(report)), encoding="utf-8")
    sys.stdout.flush()
    # A refused app's threads are still running.
    os._exit(0)


if __name__ == "__main__":
    main()
