"""Acts as a microcontroller that follows the model which a Tributary node offers. Prints one JSON line per event."""

import argparse
import queue
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from cryptography.hazmat.primitives.serialization import load_pem_public_key
from paho.mqtt.client import Client
from paho.mqtt.enums import CallbackAPIVersion

from device import Device, Settings, report
from flash import Flash
from verify import Rejected

FIRST_RETRY_SECONDS, MAX_RETRY_SECONDS = 1, 60


def read_key(path: str) -> Ed25519PublicKey:
    key = load_pem_public_key(Path(path).read_bytes())
    if not isinstance(key, Ed25519PublicKey):
        raise argparse.ArgumentTypeError(f"{path}: expected an Ed25519 public key")
    return key


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--broker", required=True, help="host of the MQTT broker")
    parser.add_argument("--port", type=int, default=1883, help="port of the broker")
    parser.add_argument("--topic", required=True, help="topic of the announcement")
    parser.add_argument("--model", required=True, help="NAMESPACE/NAME of the only model to accept")
    parser.add_argument("--key", required=True, type=read_key, action="append", help="PEM file with a trusted key")
    parser.add_argument("--flash", required=True, type=Path, help="directory that stands in for flash memory")
    parser.add_argument("--scheme", choices=["coap", "http"], default="coap")
    parser.add_argument("--block-bytes", type=int, choices=[16 << shift for shift in range(7)], default=512)
    parser.add_argument("--slot-bytes", type=int, default=1024 * 1024)
    parser.add_argument("--arena-bytes", type=int, default=256 * 1024)
    parser.add_argument("--sample", type=float, nargs="+", default=[0.0], help="input values, repeated to fit")
    parser.add_argument(
        "--follow-node",
        action="store_true",
        help="also accept a higher version or the previous one with an older signature, which may be a replay",
    )
    return parser.parse_args()


def follow(device: Device, announcements: queue.SimpleQueue[bytes]) -> None:
    pending, wait_seconds = b"", FIRST_RETRY_SECONDS
    while True:
        try:
            pending = announcements.get(timeout=wait_seconds if pending else None)
            wait_seconds = FIRST_RETRY_SECONDS
        except queue.Empty:
            wait_seconds = min(2 * wait_seconds, MAX_RETRY_SECONDS)
        # An empty message withdraws the offer. The installed model keeps running.
        if not pending or not announcements.empty():
            continue
        try:
            device.update(pending)
        except (Rejected, ValueError, RecursionError) as error:
            report("rejected", reason=str(error))
        except OSError as error:
            report("interrupted", reason=str(error))
            continue
        pending = b""


def main() -> None:
    args = parse_arguments()
    settings = Settings(
        model=args.model,
        keys=args.key,
        scheme=args.scheme,
        block_bytes=args.block_bytes,
        slot_bytes=args.slot_bytes,
        arena_bytes=args.arena_bytes,
        follow_node=args.follow_node,
        sample=args.sample,
    )
    device = Device(Flash(args.flash), settings)
    device.boot()
    announcements: queue.SimpleQueue[bytes] = queue.SimpleQueue()
    client = Client(CallbackAPIVersion.VERSION2)
    client.on_connect = lambda *_: client.subscribe(args.topic, qos=1)
    client.on_message = lambda _client, _data, message: announcements.put(message.payload)
    client.connect_async(args.broker, args.port)
    client.loop_start()
    follow(device, announcements)


if __name__ == "__main__":
    main()
