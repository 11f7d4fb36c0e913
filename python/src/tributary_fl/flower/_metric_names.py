"""Finds the names of a ClientApp's metrics in its source, because running it would need a node's data and time."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path


def find_metric_names(file: Path) -> list[str]:
    nodes = list(ast.walk(ast.parse(file.read_bytes())))
    values = [value for node in nodes for value in _list_metrics(node)]
    variables = {value.id for value in values if isinstance(value, ast.Name)}
    keys: list[ast.expr | None] = []
    for node in nodes:
        if not isinstance(node, (ast.Assign, ast.AnnAssign)) or node.value is None:
            continue
        for target in node.targets if isinstance(node, ast.Assign) else [node.target]:
            if getattr(target, "id", None) in variables:
                values.append(node.value)
            elif isinstance(target, ast.Subscript) and getattr(target.value, "id", None) in variables:
                keys.append(target.slice)
    keys = [*(key for value in values if isinstance(value, ast.Dict) for key in value.keys), *keys]
    names = [key.value for key in keys if isinstance(key, ast.Constant) and isinstance(key.value, str)]
    return list(dict.fromkeys(names))


def _list_metrics(node: ast.AST) -> Iterator[ast.expr]:
    """Yields the expressions that become the metrics of a reply."""
    if isinstance(node, ast.Call):
        name = getattr(node.func, "id", getattr(node.func, "attr", None))
        if name in ("MetricRecord", "FitRes", "EvaluateRes"):
            yield from (*node.args, *(keyword.value for keyword in node.keywords))
    elif isinstance(node, ast.FunctionDef) and node.name in ("fit", "evaluate"):
        for one in ast.walk(node):
            if isinstance(one, ast.Return) and isinstance(one.value, ast.Tuple):
                yield from one.value.elts[2:]
