"""Exports the untrained model of this example: a log-mel spectrogram and a small convolutional network.

python3 -m venv venv && venv/bin/pip install -r requirements.txt && venv/bin/python export.py
"""

import math
from collections import OrderedDict
from pathlib import Path

import onnx
import torch
from torch import nn

RATE, WINDOW, HOP, BANDS, CLASSES = 8000, 256, 120, 32, 4


class LogMel(nn.Module):
    """Turns samples [batch, time] into a spectrogram [batch, 1, bands, frames]."""

    window: torch.Tensor
    filters: torch.Tensor

    def __init__(self) -> None:
        super().__init__()
        edges = 700 * (torch.linspace(0, math.log(1 + RATE / 2 / 700), BANDS + 2).exp() - 1)
        low, center, high = edges[:-2, None], edges[1:-1, None], edges[2:, None]
        hertz = torch.linspace(0, RATE / 2, WINDOW // 2 + 1)
        triangles = torch.minimum((hertz - low) / (center - low), (high - hertz) / (high - center))
        self.register_buffer("window", torch.hann_window(WINDOW))
        self.register_buffer("filters", triangles.clamp(min=0))

    def forward(self, samples: torch.Tensor) -> torch.Tensor:
        spectrum = torch.stft(samples, WINDOW, HOP, window=self.window, center=False, return_complex=False)
        power = (spectrum * spectrum).sum(-1)
        return (torch.log(self.filters @ power + 1e-4) / 4).unsqueeze(1)


def block(inputs: int, outputs: int) -> nn.Module:
    return nn.Sequential(nn.Conv2d(inputs, outputs, 3, padding=1), nn.ReLU(), nn.MaxPool2d(2))


torch.manual_seed(1)
# The last pooling spans all frames, so that the moment at which a clip starts does not matter.
classifier = nn.Sequential(
    block(1, 8), block(8, 16), block(16, 16), nn.MaxPool2d((1, 8)), nn.Flatten(), nn.Linear(64, CLASSES)
)
network = nn.Sequential(OrderedDict([("mel", LogMel()), ("classifier", classifier)]))
program = torch.onnx.export(
    network.eval(),
    (torch.zeros(2, RATE),),
    input_names=["samples"],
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
