"""Installs the announced version in the spare slot, and switches to it only after it has run in TFLite Micro."""

import json
import re
from dataclasses import dataclass

import numpy as np
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from tflite_micro.python.tflite_micro import runtime

from flash import Flash, Slot, digest_of
from tensors import dequantize, quantize
from transfer import read_from
from verify import File, Manifest, Rejected, check_order, verify_manifest

MAX_MANIFEST_BYTES = 32 * 1024


@dataclass(frozen=True)
class Settings:
    model: str
    keys: list[Ed25519PublicKey]
    scheme: str
    block_bytes: int
    slot_bytes: int
    arena_bytes: int
    follow_node: bool
    sample: list[float]


def report(event: str, **fields: object) -> None:
    print(json.dumps({"event": event, **fields}), flush=True)


class Device:
    def __init__(self, flash: Flash, settings: Settings) -> None:
        self._flash = flash
        self._settings = settings

    def boot(self) -> None:
        """Needs no network."""
        try:
            manifest = self._read_manifest(self._flash.active)
            if manifest is None:
                raise Rejected("no model is installed")
            report("running", version=manifest.version, output=self._run(self._flash.active, manifest))
        except Rejected as error:
            report("idle", reason=str(error))

    def update(self, announcement: bytes) -> None:
        """Raises Rejected, or OSError if a later attempt may succeed."""
        settings, active, spare = self._settings, self._flash.active, self._flash.spare
        base, announced = parse_announcement(announcement, settings.scheme)
        envelope = b"".join(read_from(get_url(base, announced), 0, announced.size, settings.block_bytes))
        if digest_of(envelope) != announced.digest:
            raise OSError("the manifest was damaged in transit")
        manifest = verify_manifest(envelope, settings.keys, settings.model)
        installed = self._read_manifest(active)
        if installed and manifest != installed:
            check_order(manifest, installed, self._read_manifest(spare), settings.follow_node)
        if installed and digest_of(active.read_model()) == manifest.tflite.digest:
            # A key rotation changes only the signature, and a version whose form is withheld has the same file.
            if envelope != active.read_manifest():
                active.write_manifest(envelope)
            if manifest != installed:
                report("unchanged", version=manifest.version)
            return
        self._download(base, manifest)
        output = self._run(spare, manifest)
        spare.write_manifest(envelope)
        self._flash.switch()
        report("running", version=manifest.version, output=output)

    def _download(self, base: str, manifest: Manifest) -> None:
        settings, file, spare = self._settings, manifest.tflite, self._flash.spare
        if file.size > settings.slot_bytes:
            raise Rejected(f"the model has {file.size} bytes, but a slot has {settings.slot_bytes}")
        offset = spare.prepare(file, settings.block_bytes)
        report("downloading", version=manifest.version, offset=offset, size=file.size)
        spare.write(offset, read_from(get_url(base, file), offset, file.size, settings.block_bytes))
        if digest_of(spare.read_model()) != file.digest:
            spare.erase()
            raise OSError("the download does not have the signed digest")

    def _read_manifest(self, slot: Slot) -> Manifest | None:
        try:
            return verify_manifest(slot.read_manifest(), self._settings.keys, self._settings.model)
        except Rejected:
            return None

    def _run(self, slot: Slot, manifest: Manifest) -> list[float]:
        model = slot.read_model()
        if digest_of(model) != manifest.tflite.digest:
            raise Rejected("the slot does not have the signed digest")
        try:
            interpreter = runtime.Interpreter.from_bytes(model, arena_size=self._settings.arena_bytes)
            interpreter.set_input(quantize(self._settings.sample, interpreter.get_input_details(0)), 0)
            interpreter.invoke()
        except (RuntimeError, ValueError) as error:
            raise Rejected(f"TFLite Micro cannot run the model: {error}") from error
        output = dequantize(interpreter.get_output(0), interpreter.get_output_details(0))
        if not np.isfinite(output).all():
            raise Rejected("the model's output for the sample is not finite")
        return [float(value) for value in output]


def parse_announcement(announcement: bytes, scheme: str) -> tuple[str, File]:
    """Returns where the files are, and which of them is the manifest."""
    try:
        fields = json.loads(announcement)
        if fields["formatVersion"] != 1:
            raise Rejected("the announcement has an unknown formatVersion")
        manifest = File(fields["manifest"]["digest"], int(fields["manifest"]["size"]))
        pattern = scheme + r"://([0-9.]+|\[[0-9a-fA-F:.]+\]):[0-9]{1,5}/sha256/"
        urls = [url for url in fields["urls"] if re.fullmatch(pattern, url)]
        is_valid = re.fullmatch("sha256:[0-9a-f]{64}", manifest.digest) and 0 < manifest.size <= MAX_MANIFEST_BYTES
    except (ValueError, KeyError, TypeError, OverflowError, RecursionError) as error:
        raise Rejected("the announcement is malformed") from error
    if not urls or not is_valid:
        raise Rejected(f"the announcement names no manifest of at most {MAX_MANIFEST_BYTES} bytes at a {scheme} URL")
    return urls[0], manifest


def get_url(base: str, file: File) -> str:
    return base + file.digest.removeprefix("sha256:")
