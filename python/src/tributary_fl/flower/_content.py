"""Makes a message's content warn of records and config keys that the app asks for and that were not sent."""

from __future__ import annotations

from typing import Any

from flwr.app import ConfigRecord, RecordDict

from .._unsent import WatchedDict

VIEWS = ("array_records", "metric_records", "config_records")


class Config(WatchedDict):
    remedy = "the round is 'server-round', and trainer.container.config sets other keys"


class Records(WatchedDict):
    remedy = "a message has only two records, which --arrays-key and --config-key name"


class Content(RecordDict):
    def __getattribute__(self, name: str) -> Any:
        value = super().__getattribute__(name)
        # Flower builds a new view for each access.
        return _watch(value, Records) if name in VIEWS else value

    def __setitem__(self, key: str, value: Any) -> None:
        # RecordDict looks the key up first, which would warn an app that only adds a record.
        super(RecordDict, self).__setitem__(key, value)


def watch_content(content: RecordDict) -> RecordDict:
    """A `client_fn` app receives the ConfigRecord itself as its config, so this covers both APIs."""
    records = {name: _watch(one, Config) if isinstance(one, ConfigRecord) else one for name, one in content.items()}
    return _watch(Content(records), Records)


def _watch(record: Any, kind: type[WatchedDict]) -> Any:
    """All lookups in Flower's records end in the private `_data`. An untested release may not have it."""
    if "_data" in vars(record):
        vars(record)["_data"] = kind(vars(record)["_data"])
    return record
