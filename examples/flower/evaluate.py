"""Scores a published version on the digits that no device has: python evaluate.py out/flower.safetensors."""

import sys
from pathlib import Path

from safetensors.numpy import load_file

import task

if len(sys.argv) != 2:
    sys.exit("usage: python evaluate.py MODEL.safetensors")
loss, accuracy = task.score(load_file(sys.argv[1]), task.read_samples(str(Path(__file__).with_name("test.csv"))))
print(f"test.csv: loss {loss:.3f}, accuracy {accuracy:.1%}")
