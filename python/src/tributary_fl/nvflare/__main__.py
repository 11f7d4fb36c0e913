from __future__ import annotations

import argparse
from itertools import chain
from pathlib import Path

from .. import tasks
from .._frameworks import add_version_flag, prepare_framework
from .._loop import resume
from ._rerun import Rerun


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m tributary_fl.nvflare", description="Runs an NVFlare Client API script.")
    add = parser.add_argument
    add(
        "--exchange",
        choices=["auto", "pytorch", "numpy", "keras"],
        default="auto",
        help="the type of the received parameters (auto: keras if the names fit, or pytorch if it is imported)",
    )
    add(
        "--evaluate",
        choices=["auto", "always", "never"],
        default="auto",
        help="whether the script gets evaluate tasks (auto: if it uses is_evaluate or get_task_name)",
    )
    add_version_flag(parser, "nvflare")
    add("script", type=Path)
    add("arguments", nargs=argparse.REMAINDER, help="the script's own arguments")
    options = parser.parse_args()
    if not options.script.is_file():
        parser.error(f"there is no script {options.script} in {Path.cwd()}")
    return options


def main() -> None:
    options = parse_arguments()
    script = options.script.absolute()
    pending = tasks()
    rerun = Rerun()
    if rerun.carried.get("task"):
        pending = chain([resume(rerun.carried["task"])], pending)
    prepare_framework("nvflare", options.allow_untested_version)
    from ._api import ClientAPI
    from ._script import mentions, run_script

    # The first task is an evaluation, so this must be known before the script has asked for a task's kind.
    evaluates = options.evaluate == "auto" and mentions(script, "is_evaluate", "get_task_name")
    evaluate = rerun.carried.get("evaluate", "always" if evaluates else options.evaluate)
    api = ClientAPI(pending, options.exchange, evaluate, mentions(script, "unflat_layer_weights_dict"))
    api.has_begun = rerun.carried.get("begun", False)
    run_script(script, options.arguments, api)
    rerun.request(**api.carry_over())


if __name__ == "__main__":
    main()
