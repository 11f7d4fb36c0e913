"""Decides whether a version may be installed. Only the signed manifest is trusted, never the announcement."""

import base64
import json
from dataclasses import dataclass

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

PAYLOAD_TYPE = b"application/vnd.tributary.model-version+json"


class Rejected(Exception):
    """The offer is invalid, so trying it again will not help."""


@dataclass(frozen=True)
class File:
    digest: str
    size: int


@dataclass(frozen=True)
class Manifest:
    uid: str
    version: int
    created: str
    """The signing time, in UTC with a fixed width. Times are compared as text, so the device needs no clock."""
    tflite: File


def verify_manifest(envelope: bytes, keys: list[Ed25519PublicKey], model: str) -> Manifest:
    """Checks the DSSE signature, and that it is for `model` (NAMESPACE/NAME): one key signs all models."""
    try:
        fields = json.loads(envelope)
        payload = base64.b64decode(fields["payload"])
        signatures = [base64.b64decode(each["sig"]) for each in fields["signatures"]]
    except (ValueError, KeyError, TypeError) as error:
        raise Rejected("the manifest is not a DSSE envelope") from error
    signed = b"DSSEv1 %d %s %d %s" % (len(PAYLOAD_TYPE), PAYLOAD_TYPE, len(payload), payload)
    if not any(is_signed(key, signature, signed) for key in keys for signature in signatures):
        raise Rejected("no trusted key has signed the manifest")
    manifest = json.loads(payload)
    name = f"{manifest['namespace']}/{manifest['name']}"
    if name != model:
        raise Rejected(f"the manifest is for {name}, not {model}")
    if "tflite" not in manifest:
        raise Rejected("the version has no .tflite form")
    tflite = File(manifest["tflite"]["digest"], manifest["tflite"]["size"])
    return Manifest(manifest.get("uid", ""), manifest["version"], manifest["created"], tflite)


def is_signed(key: Ed25519PublicKey, signature: bytes, message: bytes) -> bool:
    try:
        key.verify(signature, message)
    except InvalidSignature:
        return False
    return True


def check_order(offered: Manifest, installed: Manifest, previous: Manifest | None, follow_node: bool) -> None:
    """The hub signs a version again when it rolls back to it, so a rollback is newer and a replay is not."""
    if offered.created > installed.created:
        return
    if follow_node and offered.uid == installed.uid:
        is_previous = previous is not None and offered.tflite == previous.tflite
        if is_previous or offered.version > installed.version:
            return
    raise Rejected(f"version {offered.version} was signed no later than the installed version {installed.version}")
