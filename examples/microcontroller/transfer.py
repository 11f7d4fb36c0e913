"""Reads a file from an offset, by CoAP block transfer (RFC 7959) or an HTTP range. Failures raise OSError."""

import http.client
import secrets
import socket
from collections.abc import Iterator
from urllib.parse import SplitResult, urlsplit

URI_PATH, BLOCK2 = 11, 23
CONFIRMABLE, ACKNOWLEDGEMENT, GET, CONTENT = 0x40, 0x60, 0x01, 0x45
TOKEN_BYTES = 4
TIMEOUTS_SECONDS = (2, 4, 8, 16)


def read_from(url: str, offset: int, size: int, block_bytes: int) -> Iterator[bytes]:
    """Yields the rest of the file. `offset` is a multiple of `block_bytes`, a power of two from 16 to 1,024."""
    parts = urlsplit(url)
    read = read_coap if parts.scheme == "coap" else read_http
    blocks = read(parts, offset, block_bytes)
    while offset < size:
        block = next(blocks)
        if len(block) != min(block_bytes, size - offset):
            raise OSError(f"the block at byte {offset} has {len(block)} bytes")
        offset += len(block)
        yield block


def read_http(url: SplitResult, offset: int, block_bytes: int) -> Iterator[bytes]:
    connection = http.client.HTTPConnection(url.netloc, timeout=sum(TIMEOUTS_SECONDS))
    try:
        connection.request("GET", url.path, headers={"Range": f"bytes={offset}-"})
        response = connection.getresponse()
        if response.status != http.client.PARTIAL_CONTENT:
            raise OSError(f"HTTP status {response.status}")
        while True:
            yield response.read(block_bytes)
    except http.client.HTTPException as error:
        raise OSError(repr(error)) from error
    finally:
        connection.close()


def read_coap(url: SplitResult, offset: int, block_bytes: int) -> Iterator[bytes]:
    family, kind, _, _, address = socket.getaddrinfo(url.hostname, url.port, type=socket.SOCK_DGRAM)[0]
    first, second = (segment.encode() for segment in url.path.split("/")[1:])
    path = encode_option(URI_PATH, first) + encode_option(0, second)
    exponent = block_bytes.bit_length() - 5
    number, message_id = offset // block_bytes, secrets.randbits(16)
    with socket.socket(family, kind) as udp:
        udp.connect(address)
        while True:
            identity = ((message_id + number) % 0x10000).to_bytes(2) + secrets.token_bytes(TOKEN_BYTES)
            block = encode_option(BLOCK2 - URI_PATH, (number << 4 | exponent).to_bytes(3))
            yield exchange(udp, identity, path + block)
            number += 1


def exchange(udp: socket.socket, identity: bytes, options: bytes) -> bytes:
    """`identity` is the message ID and the token. A node always answers in the acknowledgement."""
    for timeout in TIMEOUTS_SECONDS:
        udp.settimeout(timeout)
        udp.send(bytes([CONFIRMABLE | TOKEN_BYTES, GET]) + identity + options)
        try:
            # Skips late answers to earlier requests.
            while (response := udp.recv(1280))[2 : 2 + len(identity)] != identity:
                pass
        except TimeoutError:
            continue
        if response[0] != ACKNOWLEDGEMENT | TOKEN_BYTES or response[1] != CONTENT:
            raise OSError(f"CoAP code {response[1] >> 5}.{response[1] & 31:02}")
        return read_payload(response, 2 + len(identity))
    raise TimeoutError("no CoAP response")


def encode_option(delta: int, value: bytes) -> bytes:
    """For a delta below 13 and a value below 269 bytes."""
    if len(value) < 13:
        return bytes([delta << 4 | len(value)]) + value
    return bytes([delta << 4 | 13, len(value) - 13]) + value


def read_payload(message: bytes, at: int) -> bytes:
    """Skips the options. The address names the digest, so the ETag cannot change, and the size is signed."""
    while at < len(message) and message[at] != 0xFF:
        delta, length = message[at] >> 4, message[at] & 15
        if delta > 13 or length > 12:
            raise OSError("unexpected CoAP option")
        at += 1 + (delta == 13) + length
    return message[at + 1 :]
