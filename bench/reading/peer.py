"""Reads a file of numbers as float32 and prints the CPU time and peak memory.

    python peer.py pandas|polars FILE.csv
    python peer.py numpy FILE.npz
"""

import json
import sys
import time
from collections.abc import Callable
from typing import Any

library, path = sys.argv[1:]


def memory(field: str) -> int:
    with open("/proc/self/status") as status:
        return next(int(line.split()[1]) * 1024 for line in status if line.startswith(field))


def read_pandas() -> Callable[[], list[Any]]:
    import pandas

    return lambda: [pandas.read_csv(path, dtype="float32").to_numpy()]


def read_polars() -> Callable[[], list[Any]]:
    import polars

    with open(path) as file:
        names = file.readline().strip().split(",")
    return lambda: [polars.read_csv(path, schema=dict.fromkeys(names, polars.Float32)).to_numpy()]


def read_numpy() -> Callable[[], list[Any]]:
    import zipfile  # noqa: F401 (numpy.load would import it while it is timed)

    import numpy

    return lambda: [array.astype("float32", copy=False) for array in numpy.load(path).values()]


read = {"pandas": read_pandas, "polars": read_polars, "numpy": read_numpy}[library]()
before = memory("VmRSS")
start = time.process_time()
arrays = read()
seconds = time.process_time() - start
used = memory("VmHWM") - before
print(json.dumps({"seconds": seconds, "memory": used, "sum": sum(float(array.sum(dtype="float64")) for array in arrays)}))
