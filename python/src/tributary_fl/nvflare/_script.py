"""Runs the script as `python SCRIPT` would."""

from __future__ import annotations

import ast
import runpy
import sys
import traceback
from pathlib import Path

from nvflare.client.api_context import APIContext

from .._process import log
from ._api import ClientAPI


def mentions(script: Path, *names: str) -> bool:
    """Whether the script's own code uses one of these functions."""
    nodes = ast.walk(ast.parse(script.read_bytes(), str(script)))
    return any(_get_name(node) in names for node in nodes)


def _get_name(node: ast.AST) -> str:
    return node.name if isinstance(node, ast.alias) else getattr(node, "attr", getattr(node, "id", ""))


def run_script(script: Path, arguments: list[str], api: ClientAPI) -> None:
    # NVFlare has no public way to supply another implementation.
    APIContext._create_client_api = lambda _context, _type: api
    sys.path.insert(0, str(script.parent))
    sys.argv = [str(script), *arguments]
    api.script_ended(_run(script))
    if not api.finished:
        raise SystemExit(f"tributary: {script.name} ended before it received a task")


def _run(script: Path) -> BaseException | None:
    try:
        runpy.run_path(str(script), run_name="__main__")
    except SystemExit as error:
        if error.code not in (None, 0):
            log(f"{script.name} exited with {error.code}")
            return error
    except Exception as error:
        traceback.print_exc()
        return error
    return None
