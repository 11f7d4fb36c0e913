"""Writes ROOT/TASK/data/NODE/samples.npz and ROOT/TASK/unseen.npz. Usage: prepare.py MEDIA ROOT

The features follow the descriptions of the MLPerf Tiny models. Each node's rows are shuffled, and the campaigns hold
out the last of them, so that compare.py knows the held-out samples.
"""

import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
from PIL import Image
from scipy import fft, signal
from scipy.io import wavfile

Array = Any
RATE = 16_000


def read_image(path: Path, size: int) -> Array:
    return np.asarray(Image.open(path).convert("RGB").resize((size, size), Image.Resampling.BILINEAR), np.float32)


def read_spectrum(path: Path, window: int, hop: int, size: int) -> Array:
    rate, samples = wavfile.read(path)
    wave = signal.resample_poly(samples / np.abs(samples.astype(float)).max(), RATE, rate)[:RATE]
    frames = np.lib.stride_tricks.sliding_window_view(np.pad(wave, (0, RATE - len(wave))), window)[::hop]
    return np.abs(np.fft.rfft(frames * signal.get_window("hann", window), size))


def to_mel_bands(spectrum: Array, bands: int) -> Array:
    mels = np.log1p(np.linspace(0, RATE / 2, spectrum.shape[1]) / 700)
    edges = np.linspace(np.log1p(20 / 700), np.log1p(4000 / 700), bands + 2)
    return spectrum @ np.array([np.interp(mels, edges[band : band + 3], [0, 1, 0]) for band in range(bands)]).T


def read_mfcc(path: Path) -> Array:
    energies = np.log(to_mel_bands(read_spectrum(path, 480, 320, 512), 40) + 1e-6)
    return fft.dct(energies)[:, :10, None] / np.sqrt(80)


def read_log_mel(path: Path) -> Array:
    power = to_mel_bands(read_spectrum(path, 1024, 512, 1024)[:5] ** 2, 128)
    return 10 * np.log10(power.ravel() / 1e3 + 1e-8)


TASKS: dict[str, tuple[str, Callable[[Path], Array], Callable[[str], int]]] = {
    "resnet": ("traffic-lights", lambda path: read_image(path, 32), ["red", "yellow", "green"].index),
    "keywords": ("spoken-digits", read_mfcc, int),
    "persons": ("traffic-lights", lambda path: read_image(path, 96) / 255, lambda name: int(name == "red")),
    "anomalies": ("spoken-digits", read_log_mel, int),
}


def main(media: Path, root: Path) -> None:
    for task, (name, read, to_label) in TASKS.items():
        for folder in [*sorted((media / name).glob("device-*")), media / name / "test"]:
            files = sorted(folder.glob("*/*"))
            files = [files[index] for index in np.random.default_rng(1).permutation(len(files))]
            out = root / task / ("unseen.npz" if folder.name == "test" else f"data/{folder.name}/samples.npz")
            out.parent.mkdir(parents=True, exist_ok=True)
            x = np.array([read(file) for file in files], np.float32)
            np.savez(out, x=x, label=[to_label(file.parent.name) for file in files])


main(Path(sys.argv[1]), Path(sys.argv[2]))
