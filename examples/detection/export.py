"""Exports the untrained detector. The hub puts trained weights into this file by name, and agents serve it."""

from pathlib import Path

import torch
from detector import HEIGHT, WIDTH, Detector
from tributary_fl.torch import export

torch.manual_seed(1)
model, example = Detector(), torch.rand(2, 3, HEIGHT, WIDTH)
export(model, example, Path(__file__).parent / "model.onnx")
