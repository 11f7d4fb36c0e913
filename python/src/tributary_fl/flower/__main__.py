from __future__ import annotations

import argparse
import gc
from pathlib import Path

from .. import tasks
from .._frameworks import add_version_flag, prepare_framework
from .._workdir import enter_app_directory, enter_writable_directory


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m tributary_fl.flower", description="Runs a Flower ClientApp.")
    add = parser.add_argument
    add("app", metavar="MODULE:ATTRIBUTE", help="the ClientApp, such as app.client_app:app")
    add("--app-dir", type=Path, help="the app's working directory, which has its modules")
    add("--recording", type=Path, help="what the ServerApp sends in each round, from `tributary init --flower`")
    add("--pyproject", type=Path, help="the file with the run config (default: the nearest above the module)")
    add("--node-config", action="append", default=[], help="KEY=VALUE pairs or a .toml file; may use {node} and {data}")
    add("--arrays-key", default="arrays", help="the name of the ArrayRecord (default: %(default)s)")
    add("--config-key", default="config", help="the name of the ConfigRecord (default: %(default)s)")
    add("--weight-key", default="num-examples", help="the metric that counts samples (default: %(default)s)")
    add("--train-action", help="NAME of @app.train(NAME)")
    add("--evaluate-action", help="NAME of @app.evaluate(NAME)")
    add_version_flag(parser, "flwr")
    return parser.parse_args()


def main() -> None:
    options = parse_arguments()
    pending = tasks()
    prepare_framework("flwr", options.allow_untested_version)
    # Flower reads its telemetry settings on import.
    from ._app import load_app
    from ._config import read_defaults
    from ._node import Node
    from ._partition import watch_data
    from ._recording import Recording

    recording = options.recording and Recording(options.recording)
    if options.app_dir:
        options.pyproject = options.pyproject and options.pyproject.absolute()
        enter_app_directory(options.app_dir)
    enter_writable_directory()
    # Watch the import too, because some apps open their data files while they are imported.
    with watch_data():
        app, module_file = load_app(options.app)
    node = Node(app, read_defaults(options.pyproject, module_file), options, recording)
    for task in pending:
        with task:
            node.run(task)
        # A client with a reference cycle keeps its model and data, and Python's collector does not count bytes.
        gc.collect()


if __name__ == "__main__":
    main()
