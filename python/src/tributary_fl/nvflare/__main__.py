from __future__ import annotations

import argparse
from pathlib import Path

from .. import tasks
from .._frameworks import add_version_flag, prepare_framework
from .._workdir import enter_writable_directory


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m tributary_fl.nvflare", description="Runs an NVFlare Client API script.")
    add = parser.add_argument
    add(
        "--exchange",
        choices=["auto", "pytorch", "numpy"],
        default="auto",
        help="the type of the received parameters (auto: pytorch if the script has imported it)",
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
    pending = tasks()
    prepare_framework("nvflare", options.allow_untested_version)
    from ._api import ClientAPI
    from ._script import mentions_evaluation, run_forever

    script = options.script.absolute()
    evaluate = "always" if options.evaluate == "auto" and mentions_evaluation(script) else options.evaluate
    enter_writable_directory()
    run_forever(script, options.arguments, ClientAPI(pending, options.exchange, evaluate))


if __name__ == "__main__":
    main()
