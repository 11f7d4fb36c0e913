"""Exports the untrained model of this example: a small convolutional network over 32 x 32 pixels.

python3 -m venv venv && venv/bin/pip install -r requirements.txt && venv/bin/python export.py
"""

from pathlib import Path

import onnx
import torch
from torch import nn

SIDE, CLASSES = 32, 3


def block(inputs: int, outputs: int) -> nn.Module:
    return nn.Sequential(nn.Conv2d(inputs, outputs, 3, padding=1), nn.ReLU(), nn.MaxPool2d(2))


torch.manual_seed(1)
network = nn.Sequential(block(3, 8), block(8, 16), block(16, 16), nn.Flatten(), nn.Linear(256, CLASSES))
program = torch.onnx.export(
    network.eval(),
    (torch.zeros(2, 3, SIDE, SIDE),),
    input_names=["image"],
    output_names=["scores"],
    dynamic_shapes=({0: "batch"},),
    dynamo=True,
    optimize=False,
)
model = program.model_proto
# The exporter stores stack traces, which contain local paths.
for node in model.graph.node:
    del node.metadata_props[:]
onnx.save(model, Path(__file__).parent / "model.onnx")
