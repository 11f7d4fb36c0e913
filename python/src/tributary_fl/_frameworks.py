"""What the adapters do before they import their framework."""

from __future__ import annotations

import argparse
import os
import re
from importlib import metadata

from ._process import log, warn

# The adapters use private parts of the frameworks. Keep the oldest equal to the extras in pyproject.toml.
TESTED_VERSIONS = {"flwr": ("1.22.0", "1.47.0"), "nvflare": ("2.9.0", "2.9.0")}
NO_TELEMETRY = {
    "FLWR_TELEMETRY_ENABLED": "0",
    "FLWR_DISABLE_UPDATE_CHECK": "1",
    "HF_HUB_DISABLE_TELEMETRY": "1",
    "ORT_DISABLE_TELEMETRY": "1",
}


def add_version_flag(parser: argparse.ArgumentParser, package: str) -> None:
    text = f"accept another version of {package} than {_describe_tested(package)}, without a warning"
    parser.add_argument("--allow-untested-version", action="store_true", help=text)


def prepare_framework(package: str, allow_untested: bool) -> None:
    """Turns telemetry off. Exits if the framework is missing or too old, and warns if it is too new."""
    os.environ.update(NO_TELEMETRY)
    oldest, newest = TESTED_VERSIONS[package]
    remedy = f"pip install {package}=={newest}"
    try:
        installed = metadata.version(package)
    except metadata.PackageNotFoundError:
        raise SystemExit(f"tributary: {package} is not installed: {remedy}") from None
    if _parse(oldest) <= _parse(installed) <= _parse(newest):
        return
    # Most older releases of Flower would end in an ImportError.
    if package == "flwr" and _parse(installed) < _parse(oldest):
        raise SystemExit(f"tributary: flwr {installed} is installed, but the oldest supported is {oldest}: {remedy}")
    problem = f"{package} {installed} is installed, but this adapter is tested only with {_describe_tested(package)}"
    advice = f"{remedy}, or pass --allow-untested-version"
    if allow_untested:
        log(problem)
    elif _parse(installed) > _parse(newest):
        warn("UntestedVersion", f"{problem}: {advice}")
    else:
        raise SystemExit(f"tributary: {problem}: {advice}")


def _describe_tested(package: str) -> str:
    return " to ".join(dict.fromkeys(TESTED_VERSIONS[package]))


def _parse(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"[0-9]+", version)]
