"""Exports the untrained model of this example: an autoencoder over eight minutes of six signals.

python3 -m venv venv && venv/bin/pip install -r requirements.txt && venv/bin/python export.py
"""

from pathlib import Path

import onnx
import torch
from torch import nn

MINUTES, SIGNALS = 8, 6

torch.manual_seed(1)
autoencoder = nn.Sequential(
    nn.Flatten(),
    nn.Linear(MINUTES * SIGNALS, 32),
    nn.Tanh(),
    nn.Linear(32, 4),
    nn.Linear(4, 32),
    nn.Tanh(),
    nn.Linear(32, MINUTES * SIGNALS),
    nn.Unflatten(1, (MINUTES, SIGNALS)),
)
program = torch.onnx.export(
    autoencoder,
    (torch.zeros(2, MINUTES, SIGNALS),),
    input_names=["window"],
    output_names=["reconstruction"],
    dynamic_shapes=({0: "batch"},),
    dynamo=True,
    optimize=False,
)
model = program.model_proto
# The exporter stores stack traces, which contain local paths.
for node in model.graph.node:
    del node.metadata_props[:]
onnx.save(model, Path(__file__).parent / "model.onnx")
