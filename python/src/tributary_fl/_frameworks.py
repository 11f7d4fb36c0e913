"""What the adapters do before they import their framework."""

from __future__ import annotations

import argparse
import os
from importlib import metadata

from ._process import log

# The adapters use private parts of the frameworks. Keep these equal to the extras in pyproject.toml.
TESTED_VERSIONS = {"flwr": "1.42.0", "nvflare": "2.9.0"}
NO_TELEMETRY = {
    "FLWR_TELEMETRY_ENABLED": "0",
    "FLWR_DISABLE_UPDATE_CHECK": "1",
    "HF_HUB_DISABLE_TELEMETRY": "1",
    "ORT_DISABLE_TELEMETRY": "1",
}


def add_version_flag(parser: argparse.ArgumentParser, package: str) -> None:
    text = f"run with another version of {package} than {TESTED_VERSIONS[package]}"
    parser.add_argument("--allow-untested-version", action="store_true", help=text)


def prepare_framework(package: str, allow_untested: bool) -> None:
    """Turns telemetry off, and exits unless the tested version is installed."""
    os.environ.update(NO_TELEMETRY)
    tested = TESTED_VERSIONS[package]
    remedy = f"pip install {package}=={tested}"
    try:
        installed = metadata.version(package)
    except metadata.PackageNotFoundError:
        raise SystemExit(f"tributary: {package} is not installed: {remedy}") from None
    if installed == tested:
        return
    problem = f"{package} {installed} is installed, but this adapter is tested only with {tested}"
    if not allow_untested:
        raise SystemExit(f"tributary: {problem}: {remedy}, or pass --allow-untested-version")
    log(problem)
