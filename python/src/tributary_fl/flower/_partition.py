"""Warns if a Flower app seems to load the same data on every node, instead of each node's own data.

Reading `partition-id` proves nothing, because most apps still pass it to a loader that no longer uses it. So the
warning appears only if the app never opens the node's data. Linux's inotify also sees native code and subprocesses.
"""

from __future__ import annotations

import ctypes
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from glob import escape, iglob
from itertools import islice

from .._process import warn

IN_OPEN = 0x20
# Linux limits the number of inotify watches. Watching only some files of a large data set usually suffices, because
# the app has to list the data set's directory, and inotify reports that listing as an open too.
MAX_WATCHES = 256
# The read buffer must hold a whole inotify event: a 16-byte header and a name of up to 256 bytes.
EVENT_BYTES = 272
# What the app has done in this process: "read partition" and "opened data".
observed: set[str] = set()


@contextmanager
def watch_data() -> Iterator[None]:
    """Notes whether the node's data is opened during the block. Without inotify, the data counts as unopened."""
    data, libc = os.environ.get("TRIBUTARY_DATA"), ctypes.CDLL(None)
    is_needed = data and "opened data" not in observed and hasattr(libc, "inotify_init1")
    events = libc.inotify_init1(os.O_NONBLOCK | os.O_CLOEXEC) if is_needed else -1
    if not data or events < 0:
        yield
        return
    try:
        # List all paths before adding a watch. Otherwise our own listing would count as opening the data.
        for path in [data, *islice(iglob(f"{escape(data)}/**", recursive=True), MAX_WATCHES)]:
            libc.inotify_add_watch(events, os.fsencode(path), IN_OPEN)
        yield
    finally:
        with suppress(BlockingIOError):
            os.read(events, EVENT_BYTES)
            observed.add("opened data")
        os.close(events)


def check_partition() -> None:
    """Warns if the app read `partition-id` but never opened the node's data. Call it after training has loaded data."""
    if observed == {"read partition"}:
        problem = "the app read its partition, which is 0 of 1 on every node, and was not seen to open this node's data"
        warn("SamePartition", f"{problem}: load the path in TRIBUTARY_DATA")
