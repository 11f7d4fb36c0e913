"""Two model slots and a boot record, as files. After a power cut at any point, the record names a complete slot."""

import hashlib
import os
from collections.abc import Iterator
from pathlib import Path

from verify import File


def digest_of(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


class Slot:
    def __init__(self, folder: Path, name: str) -> None:
        self.name = name
        self._model = folder / f"{name}.tflite"
        self._manifest = folder / f"{name}.manifest"
        self._target = folder / f"{name}.target"

    def read_model(self) -> bytes:
        return read_or_empty(self._model)

    def read_manifest(self) -> bytes:
        return read_or_empty(self._manifest)

    def write_manifest(self, envelope: bytes) -> None:
        replace(self._manifest, envelope)

    def prepare(self, file: File, block_bytes: int) -> int:
        """Returns the offset at which the download continues. Erases the slot if it holds another file."""
        if read_or_empty(self._target) != file.digest.encode():
            self.erase()
            replace(self._target, file.digest.encode())
        written = len(self.read_model())
        return written if written == file.size else written - written % block_bytes

    def write(self, offset: int, blocks: Iterator[bytes]) -> None:
        with self._model.open("ab", buffering=0) as model:
            model.truncate(offset)
            for block in blocks:
                model.write(block)
            os.fsync(model.fileno())

    def erase(self) -> None:
        for path in (self._manifest, self._model):
            path.unlink(missing_ok=True)


class Flash:
    def __init__(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self._boot = folder / "boot"
        self.active, self.spare = Slot(folder, "a"), Slot(folder, "b")
        if read_or_empty(self._boot) == b"b":
            self.active, self.spare = self.spare, self.active

    def switch(self) -> None:
        replace(self._boot, self.spare.name.encode())
        self.active, self.spare = self.spare, self.active


def read_or_empty(path: Path) -> bytes:
    return path.read_bytes() if path.exists() else b""


def replace(path: Path, data: bytes) -> None:
    temporary = path.with_suffix(".new")
    with temporary.open("wb") as file:
        file.write(data)
        file.flush()
        os.fsync(file.fileno())
    temporary.replace(path)
