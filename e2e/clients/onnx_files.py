"""Runs the full `onnx.checker` check on ONNX files, and prints the file count and any errors.

usage: onnx_files.py <folder>
"""

import json
import pathlib
import sys

import onnx

complaints = {}
paths = sorted(pathlib.Path(sys.argv[1]).iterdir())
for path in paths:
    try:
        onnx.checker.check_model(onnx.load(path), full_check=True)
    except Exception as error:
        complaints[path.name] = str(error)
print(json.dumps({"checked": len(paths), "complaints": complaints}))
