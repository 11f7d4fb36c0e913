"""Writes adapters.onnx and adapters.jsonl: a small model and its float64 reference results with PEFT's LoRA.

Needs the packages in bench/adapters/requirements.txt. Run it from this directory.
"""
import json

import torch
from peft import LoraConfig, get_peft_model
from torch import nn


class Net(nn.Module):
    """Has every kind of LoRA target: a 1x1 Conv, a MatMul and a Gemm. Gradients flow through attention."""

    def __init__(self):
        super().__init__()
        self.mix, self.widen = nn.Conv2d(3, 6, 1), nn.Linear(6, 8)
        self.attention = nn.MultiheadAttention(8, 2, batch_first=True)
        self.hidden, self.head = nn.Linear(8, 8), nn.Linear(8, 3)

    def forward(self, x):
        h = self.widen(torch.tanh(self.mix(x)).flatten(2).transpose(1, 2))
        h = h + self.attention(h, h, h)[0]
        return self.head(torch.tanh(self.hidden(h.mean(1))))


torch.manual_seed(1)
net, x, y = Net(), torch.randn(6, 3, 2, 2), torch.arange(6) % 3
torch.onnx.export(
    net, (x,), "adapters.onnx", dynamo=False, training=torch.onnx.TrainingMode.TRAINING, do_constant_folding=False,
    opset_version=17, input_names=["x"], output_names=["y"], dynamic_axes={"x": {0: "batch"}, "y": {0: "batch"}})
# PEFT 0.22 unmerges the adapter of MultiheadAttention's out_proj before the backward pass, which makes its gradients
# inexact, so the attention layer gets no adapter here.
model = get_peft_model(net, LoraConfig(
    r=2, lora_alpha=6, target_modules=["mix", "widen", "hidden"], modules_to_save=["head"])).double()
for name, matrix in model.named_parameters():
    if "lora_A" in name:
        matrix.data = (torch.sin(torch.arange(1, matrix.numel() + 1).double()) / 2).reshape(matrix.shape)
learning = [each for each in model.parameters() if each.requires_grad]
optimizer = torch.optim.SGD(learning, 0.02, momentum=0.9)
losses = []
for _ in range(30):
    optimizer.zero_grad()
    loss = nn.functional.cross_entropy(model(x.double()), y)
    loss.backward()
    optimizer.step()
    losses.append(loss.item())
with open("adapters.jsonl", "w") as file:
    json.dump({
        "learningRate": 0.02, "count": 6, "learning": sum(each.numel() for each in learning), "x": x.flatten().tolist(),
        "y": y.tolist(), "losses": losses, "outputs": model(x.double()).flatten().tolist()}, file)
