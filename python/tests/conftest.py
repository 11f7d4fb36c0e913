"""A scripted stand-in for Tributary on a real socket. e2e/clients/tributary-fl.loopback.test.ts uses the real one."""

from __future__ import annotations

import gc
import json
import os
import socketserver
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from safetensors.numpy import load_file, save_file

from tributary_fl import _health, _loop, _process
from tributary_fl._frameworks import NO_TELEMETRY

os.environ.update(NO_TELEMETRY)
SOURCE = Path(__file__).parents[1] / "src"
# The order is not the sorted one, and two shapes are equal.
MODEL = {"w": np.array([1, 2], np.float32), "b": np.array([10, 20], np.float32), "count": np.array(7)}
BROKEN = (0, None)
END = "no more tasks"


class Tributary:
    """Once its tasks are used up it answers 404, which ends the trainer's loop with an error that contains END."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.tasks: list[dict[str, Any]] = []
        self.answers: list[tuple[int, Any]] = []
        self.requests: list[tuple[str, Any]] = []
        self.offered = 0
        self.server: socketserver.UnixStreamServer | None = None
        save_file(MODEL, folder / "global")

    def offer(self, *kinds: str, **fields: Any) -> None:
        for kind in kinds:
            self.offered += 1
            task = {"id": str(self.offered), "kind": kind, "round": 2, "rounds": 5, "node": "edge-a", "seed": 9}
            task.update(config={}, parameters="global", names=list(MODEL), ordered=True, unknown=True)
            outputs = {"output": f"output-{self.offered}", "outputState": f"state-{self.offered}"}
            self.tasks.append({**task, **(outputs if kind == "train" else {}), **fields})

    @property
    def results(self) -> list[Any]:
        """Without their warnings."""
        return [{key: value for key, value in body.items() if key != "warnings"} for body in self._sent]

    @property
    def warnings(self) -> list[list[str]]:
        return [body.get("warnings", []) for body in self._sent]

    @property
    def _sent(self) -> list[Any]:
        return [body for path, body in self.requests if path.endswith("/result")]

    def output(self, task: int = 1) -> dict[str, Any]:
        return {name: array.tolist() for name, array in load_file(self.folder / f"output-{task}").items()}

    def answer(self, path: str, body: Any) -> tuple[int, Any]:
        self.requests.append((path, body))
        if self.answers:
            return self.answers.pop(0)
        if path == "/v1/task":
            return (200, self.tasks.pop(0)) if self.tasks else (404, {"message": END})
        return (200, {"notes": []}) if path.endswith("/result") else (204, None)

    def listen(self) -> None:
        answer = self.answer

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                text = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, body = answer(self.path, json.loads(text or "null"))
                payload = b"" if body is None else json.dumps(body).encode()
                if status:
                    self.wfile.write(b"HTTP/1.1 %d \r\nContent-Length: %d\r\n\r\n%s" % (status, len(payload), payload))

            do_GET = do_POST

        self.server = socketserver.UnixStreamServer(str(self.folder / "socket"), Handler)
        threading.Thread(target=self.server.serve_forever, args=(0.005,), daemon=True).start()

    def close(self) -> None:
        if self.server:
            self.server.shutdown()
            self.server.server_close()
            (self.folder / "socket").unlink()
            self.server = None

    def start(self, code: str) -> subprocess.Popen[str]:
        environment = {**os.environ, "PYTHONPATH": str(SOURCE), "PYTHONUNBUFFERED": ""}
        command = [sys.executable, "-c", f"import tributary_fl\n{code}"]
        return subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


@pytest.fixture
def tributary(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Tributary]:
    # pytest's own directories can be too long for a socket's path.
    with tempfile.TemporaryDirectory() as folder:
        monkeypatch.setenv("TRIBUTARY_TRAINER", folder)
        monkeypatch.setenv("TRIBUTARY_DATA", str(tmp_path / "data"))
        monkeypatch.setattr(_loop, "_current", None)
        monkeypatch.setattr(_health, "_failures", None)
        monkeypatch.chdir(tmp_path)
        monkeypatch.syspath_prepend(tmp_path)
        _process.already_logged.clear()
        _process.warnings.clear()
        server = Tributary(Path(folder))
        server.listen()
        yield server
        server.close()


@pytest.fixture
def no_automatic_collection() -> Iterator[None]:
    gc.disable()
    yield
    gc.enable()
