"""Logs each address that Python connects or sends to, and each name that it looks up."""

import sys
from typing import Any

EVENTS = ("socket.connect", "socket.sendto", "socket.getaddrinfo", "socket.gethostbyname")


def report(event: str, arguments: tuple[Any, ...]) -> None:
    if event in EVENTS:
        print(f"network: {arguments[1] if event in EVENTS[:2] else arguments[0]}", file=sys.stderr, flush=True)


sys.addaudithook(report)
