"""HTTP over Tributary's Unix socket. It is the only connection that this package opens."""

from __future__ import annotations

import http.client
import json
import socket
import time
from pathlib import Path
from typing import Any

from ._process import log

# Far above the 30 seconds for which Tributary holds a request for a task: a large result takes time to check.
TIMEOUT_SECONDS = 600.0
FIRST_PAUSE_SECONDS = 0.02
LONGEST_PAUSE_SECONDS = 1.0
QUIET_SECONDS = 5.0
MAX_BODY_BYTES = 64 * 1024 * 1024
UNAVAILABLE = 503
_TRANSIENT = (FileNotFoundError, ConnectionError, BlockingIOError, socket.timeout, http.client.HTTPException)


class Connection:
    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def call(self, method: str, path: str, body: object = None) -> tuple[int, Any]:
        """Returns the status and the parsed body. Repeats without a limit: the pod ends if Tributary stays away."""
        pause, started, logged = FIRST_PAUSE_SECONDS, time.monotonic(), False
        while True:
            status, answer = self.call_once(method, path, body)
            if status != UNAVAILABLE:
                return status, answer
            if not logged and time.monotonic() - started > QUIET_SECONDS:
                log(f"waiting for Tributary at {self.folder / 'socket'}")
                logged = True
            time.sleep(pause)
            pause = min(2 * pause, LONGEST_PAUSE_SECONDS)

    def call_once(self, method: str, path: str, body: object, timeout: float = TIMEOUT_SECONDS) -> tuple[int, Any]:
        """A missing socket or a broken connection gives the status 503."""
        payload = None if body is None else json.dumps(body, allow_nan=False).encode()
        client = http.client.HTTPConnection("tributary")
        client.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        try:
            client.sock.settimeout(timeout)
            client.sock.connect(str(self.folder / "socket"))
            client.request(method, path, payload, {"Content-Type": "application/json", "Connection": "close"})
            with client.getresponse() as response:
                status, text = response.status, response.read(MAX_BODY_BYTES)
                if response.length and len(text) < MAX_BODY_BYTES:
                    return UNAVAILABLE, None
        except _TRANSIENT:
            return UNAVAILABLE, None
        except OSError as error:
            raise RuntimeError(f"cannot use the socket in TRIBUTARY_TRAINER={self.folder}: {error}") from error
        finally:
            client.close()
        try:
            return status, json.loads(text)
        except ValueError:
            return status, text.decode(errors="replace")
