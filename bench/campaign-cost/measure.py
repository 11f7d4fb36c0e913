"""Runs a command, and prints the processor time and peak memory of all its processes as JSON.

Node.js cannot read the resource usage of its children.
"""

import contextlib
import ctypes
import json
import os
import resource
import subprocess
import sys

PR_SET_CHILD_SUBREAPER = 36


def main() -> None:
    # Adopt the processes that outlive their parent, so that their time counts too.
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise OSError("cannot become a subreaper")
    subprocess.run(sys.argv[1:], stdout=sys.stderr, check=True)
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(json.dumps({"seconds": usage.ru_utime + usage.ru_stime, "megabytes": usage.ru_maxrss * 1024 / 1e6}))


if __name__ == "__main__":
    main()
