"""Writes recorded/: one model as tributary_fl.torch and safetensors write it, and PyTorch's results of training it.

Needs torch, onnx, onnxscript and python/. Run it from this directory.
"""

import json
from pathlib import Path

import torch
import tributary_fl.torch
from safetensors.torch import save_model
from torch import Tensor, nn


class Net(nn.Module):
    """Has a buffer, a frozen layer, BatchNorm, Dropout, a tied weight, a zero bias used twice and an unused layer."""

    def __init__(self) -> None:
        super().__init__()
        self.register_buffer("shift", torch.tensor([0.25, 0.5, 0.75]).reshape(3, 1, 1))
        self.stem = nn.Conv2d(3, 2, 1).requires_grad_(False)
        self.conv, self.norm, self.drop = nn.Conv2d(2, 3, 3), nn.BatchNorm2d(3), nn.Dropout(0.25)
        self.mix, self.head, self.unused = nn.Linear(3, 3), nn.Linear(3, 3), nn.Linear(1, 1)
        nn.init.zeros_(self.mix.bias)
        self.head.weight = self.mix.weight

    def forward(self, x: Tensor) -> Tensor:
        features = self.drop(self.norm(self.conv(self.stem(x - self.shift))).relu()).mean((2, 3))
        return self.head(self.mix(self.mix(features).tanh()))


torch.manual_seed(1)
model, x, y = Net(), torch.rand(4, 3, 4, 4).round(decimals=2), torch.tensor([0, 1, 2, 1])
tributary_fl.torch.export(model, x, "recorded/net.onnx")
tributary_fl.torch.save(model, "recorded/net.safetensors")

# Without dropout, any engine takes the same steps.
model.drop.p = 0
optimizer, losses = torch.optim.SGD(model.parameters(), lr=0.5), []
for _ in range(5):
    optimizer.zero_grad()
    loss = nn.functional.cross_entropy(model(x), y)
    loss.backward()
    optimizer.step()
    losses.append(loss.item())
golden = {
    "x": [round(value, 2) for value in x.flatten().tolist()],
    "y": y.tolist(),
    "losses": losses,
    "trained": {name: value.flatten().tolist() for name, value in model.state_dict().items()},
    "outputs": model.eval()(x).flatten().tolist(),
}
Path("recorded/net.jsonl").write_text(json.dumps(golden) + "\n")
save_model(model.to(torch.bfloat16), "recorded/save-model-bf16.safetensors")
