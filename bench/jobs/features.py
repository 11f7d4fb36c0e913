"""Reads a job's raw files with pandas and NumPy, independently of Tributary."""

from collections.abc import Callable
from pathlib import Path

import numpy as np
import pandas as pd
from numpy.lib.stride_tricks import sliding_window_view

# Raw inputs as the served model takes them, and the labels.
Samples = tuple[np.ndarray, np.ndarray]
Reader = Callable[[Path], Samples]


def read_columns(inputs: list[str], label: str | None = None, positive: str | None = None) -> Reader:
    def read(path: Path) -> Samples:
        table = pd.read_csv(path)
        if "channel" in table:
            table["channel"] = table["channel"].map({"shop": 0, "web": 1, "atm": 2})
        labels = table[label] if label in table else pd.Series(np.zeros(len(table)))
        return table[inputs].to_numpy(np.float32), (labels == positive if positive else labels).to_numpy(np.float32)

    return read


def read_load(steps: int) -> Reader:
    def read(path: Path) -> Samples:
        windows = sliding_window_view(pd.read_csv(path)["load"].to_numpy(np.float32), 24 + steps)
        return windows[:, :24, None].copy(), windows[:, 24:].copy()

    return read


def read_oscillation(path: Path) -> Samples:
    """Drops windows that are only partly anomalous."""
    table = pd.read_csv(path)
    windows = sliding_window_view(table["position"].to_numpy(np.float32), 16)[:, :, None]
    share = sliding_window_view(np.asarray(table.get("anomaly", np.zeros(len(table)))), 16).mean(1)
    is_pure = (share == 0) | (share == 1)
    return windows[is_pure], share[is_pure]


def read_activities(path: Path) -> Samples:
    people = [rows for _, rows in pd.read_csv(path).groupby("person")]
    windows = [sliding_window_view(rows[["ax", "az"]].to_numpy(np.float32), 16, axis=0) for rows in people]
    labels = [rows["activity"].map({"sit": 0, "walk": 1, "run": 2}).to_numpy()[15:] for rows in people]
    return np.concatenate(windows), np.concatenate(labels)


def read_masks(path: Path) -> Samples:
    arrays = np.load(path)
    mask = arrays["mask"].astype(np.int64)
    return arrays["image"], np.where(mask == 255, -100, mask)


def read_sentences(path: Path) -> Samples:
    table = pd.read_json(path, lines=True)
    return np.array(table["tokens"].tolist()), np.array(table["tags"].tolist())


def read_spectra(path: Path) -> Samples:
    spectra = np.array(pd.read_json(path, lines=True)["spectrum"].tolist(), np.float32)
    return spectra, spectra


def list_node_files(folder: Path) -> list[Path]:
    return sorted(folder.glob("data/*/rows.*"))


def read_pooled(folder: Path, read: Reader) -> Samples:
    inputs, labels = zip(*map(read, list_node_files(folder)), strict=True)
    return np.concatenate(inputs), np.concatenate(labels)
