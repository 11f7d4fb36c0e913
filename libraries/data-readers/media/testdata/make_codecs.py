"""Writes FLAC, MP3 and BMP files, each with a WAV or PNG file of what soundfile or Pillow reads from it."""

import struct
from pathlib import Path

import numpy as np
import soundfile
from PIL import Image

HERE = Path(__file__).parent
RNG = np.random.default_rng(1)


def write_audio(name: str, channels: int, rate: int, subtype: str) -> None:
    tones = np.sin(np.outer(np.arange(4200), [0.05, 0.13][:channels]))
    soundfile.write(HERE / name, 0.6 * tones, rate, subtype)
    samples, _ = soundfile.read(HERE / name, always_2d=True)
    soundfile.write(HERE / f"{name}.wav", samples.mean(axis=1), rate, "FLOAT")


def write_bmp(name: str, bits: int, header: int, height: int) -> None:
    """Pillow cannot write 16 bits, a long header or rows from the top."""
    palette = RNG.bytes(4 << bits) if bits <= 8 else b""
    pixels = RNG.bytes((5 * bits + 31) // 32 * 4 * abs(height))
    start = 14 + header + len(palette)
    info = struct.pack("<IiiHH", header, 5, height, 1, bits).ljust(header, b"\0")
    (HERE / name).write_bytes(b"BM" + struct.pack("<III", start + len(pixels), 0, start) + info + palette + pixels)
    Image.open(HERE / name).convert("RGB").save(HERE / f"{name}.png")


if __name__ == "__main__":
    write_audio("stereo.flac", 2, 16000, "PCM_16")
    write_audio("stereo.mp3", 2, 44100, "MPEG_LAYER_III")
    write_audio("mono.mp3", 1, 16000, "MPEG_LAYER_III")
    write_bmp("palette.bmp", 4, 40, 3)
    write_bmp("16-bits.bmp", 16, 40, -3)
    write_bmp("long-header.bmp", 32, 124, 3)
