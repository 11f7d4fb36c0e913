"""The PyTorch side of bench/training: exports the models and runs their training steps. Replies to each JSON line
on stdin with one JSON line. CPU time covers the whole process.

{"do": "export", "model": "cnn", "file": "cnn.onnx"}
{"do": "measure", "model": "cnn", "optimizer": "SGD", "batch": 10, "way": "eager", "steps": 20}
"""
import json
import resource
import sys
import time
import warnings

import torch
from torch import nn

warnings.filterwarnings("ignore")


class LastStep(nn.Module):
    """A recurrent layer followed by a classifier on its last output."""

    def __init__(self, layer, hidden, classes):
        super().__init__()
        self.layer, self.head = layer, nn.Linear(hidden, classes)

    def forward(self, x):
        return self.head(self.layer(x)[0][:, -1])


class Residual(nn.Module):
    def __init__(self, channels, out, stride):
        super().__init__()
        self.body = nn.Sequential(
            nn.Conv2d(channels, out, 3, stride, 1, bias=False), nn.BatchNorm2d(out), nn.ReLU(),
            nn.Conv2d(out, out, 3, 1, 1, bias=False), nn.BatchNorm2d(out))
        same = stride == 1 and channels == out
        self.short = nn.Identity() if same else nn.Sequential(
            nn.Conv2d(channels, out, 1, stride, bias=False), nn.BatchNorm2d(out))

    def forward(self, x):
        return torch.relu(self.body(x) + self.short(x))


def separable(channels, out, stride):
    return nn.Sequential(
        nn.Conv2d(channels, channels, 3, stride, 1, groups=channels, bias=False), nn.BatchNorm2d(channels), nn.ReLU6(),
        nn.Conv2d(channels, out, 1, bias=False), nn.BatchNorm2d(out), nn.Hardswish())


class Causal(nn.Module):
    def __init__(self, channels, out, dilation):
        super().__init__()
        self.pad, self.conv = nn.ConstantPad1d((2 * dilation, 0), 0.0), nn.Conv1d(channels, out, 3, dilation=dilation)
        self.short = nn.Identity() if channels == out else nn.Conv1d(channels, out, 1)

    def forward(self, x):
        return torch.relu(self.conv(self.pad(x)) + self.short(x))


class Encoder(nn.Module):
    def __init__(self, width=32, heads=4, length=16, classes=6):
        super().__init__()
        self.embed, self.position = nn.Linear(8, width), nn.Parameter(0.02 * torch.randn(length, width))
        self.query, self.key, self.value, self.out = (nn.Linear(width, width) for _ in range(4))
        self.norm1, self.norm2 = nn.LayerNorm(width), nn.LayerNorm(width)
        self.up, self.down, self.head = nn.Linear(width, 4 * width), nn.Linear(4 * width, width), nn.Linear(width, classes)
        self.heads, self.size, self.length = heads, width // heads, length

    def forward(self, x):
        h = self.embed(x) + self.position
        split = lambda v: v.reshape(-1, self.length, self.heads, self.size).transpose(1, 2)
        q, k, v = split(self.query(h)), split(self.key(h)), split(self.value(h))
        weights = torch.softmax(q @ k.transpose(2, 3) / self.size**0.5, -1)
        attended = (weights @ v).transpose(1, 2).reshape(-1, self.length, self.heads * self.size)
        h = self.norm1(h + self.out(attended))
        h = self.norm2(h + self.down(torch.nn.functional.gelu(self.up(h))))
        return self.head(h.mean(1))


class Text(nn.Module):
    """A MiniLM-sized model with random weights that maps arbitrary input values to tokens."""

    def __init__(self):
        super().__init__()
        from transformers import BertConfig, BertForSequenceClassification
        self.net = BertForSequenceClassification(BertConfig(
            hidden_size=384, num_hidden_layers=6, intermediate_size=1536, num_labels=4, hidden_dropout_prob=0.0,
            attention_probs_dropout_prob=0.0, attn_implementation="eager"))

    def forward(self, x):
        return self.net((x.abs() * 1000).long()).logits


def with_adapters(net):
    from peft import LoraConfig, get_peft_model
    return get_peft_model(net, LoraConfig(
        r=8, lora_alpha=16, target_modules=["query", "value"], modules_to_save=["classifier"]))


def resnet18():
    """The architecture of torchvision's resnet18."""
    stages = [(64, 64, 1), (64, 128, 2), (128, 256, 2), (256, 512, 2)]
    blocks = [block for stage in stages for block in (Residual(*stage), Residual(stage[1], stage[1], 1))]
    return nn.Sequential(
        *normalized(3, 64, 7, 2), nn.ReLU(True), nn.MaxPool2d(3, 2, 1), *blocks, nn.AdaptiveAvgPool2d(1), nn.Flatten(),
        nn.Linear(512, 10))


def normalized(channels, out, kernel, stride=1, groups=1):
    return nn.Conv2d(channels, out, kernel, stride, kernel // 2, groups=groups, bias=False), nn.BatchNorm2d(out)


class Excitation(nn.Module):
    def __init__(self, channels, squeezed):
        super().__init__()
        self.gate = nn.Sequential(
            nn.AdaptiveAvgPool2d(1), nn.Conv2d(channels, squeezed, 1), nn.ReLU(), nn.Conv2d(squeezed, channels, 1),
            nn.Hardsigmoid())

    def forward(self, x):
        return self.gate(x) * x


class Inverted(nn.Module):
    def __init__(self, row, activation):
        super().__init__()
        channels, kernel, wide, squeezed, out, stride = row
        self.body = nn.Sequential(
            *([*normalized(channels, wide, 1), activation(True)] if wide != channels else []),
            *normalized(wide, wide, kernel, stride, wide), activation(True),
            *([Excitation(wide, squeezed)] if squeezed else []), *normalized(wide, out, 1))
        self.same = stride == 1 and channels == out

    def forward(self, x):
        return self.body(x) + x if self.same else self.body(x)


def mobilenet_v3():
    """The architecture of torchvision's mobilenet_v3_small."""
    rows = [(16, 3, 16, 8, 16, 2), (16, 3, 72, 0, 24, 2), (24, 3, 88, 0, 24, 1), (24, 5, 96, 24, 40, 2),
            (40, 5, 240, 64, 40, 1), (40, 5, 240, 64, 40, 1), (40, 5, 120, 32, 48, 1), (48, 5, 144, 40, 48, 1),
            (48, 5, 288, 72, 96, 2), (96, 5, 576, 144, 96, 1), (96, 5, 576, 144, 96, 1)]
    blocks = [Inverted(row, nn.ReLU if index < 3 else nn.Hardswish) for index, row in enumerate(rows)]
    return nn.Sequential(
        *normalized(3, 16, 3, 2), nn.Hardswish(True), *blocks, *normalized(96, 576, 1), nn.Hardswish(True),
        nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(576, 1024), nn.Hardswish(True), nn.Dropout(0.2),
        nn.Linear(1024, 10))


# name: (factory, sample shape, number of classes)
MODELS = {
    "2nn": (lambda: nn.Sequential(nn.Linear(784, 200), nn.ReLU(), nn.Linear(200, 200), nn.ReLU(), nn.Linear(200, 10)),
            (784,), 10),
    "cnn": (lambda: nn.Sequential(
        nn.Conv2d(1, 32, 5, padding=2), nn.ReLU(), nn.MaxPool2d(2), nn.Conv2d(32, 64, 5, padding=2), nn.ReLU(),
        nn.MaxPool2d(2), nn.Flatten(), nn.Linear(3136, 512), nn.ReLU(), nn.Linear(512, 10)), (1, 28, 28), 10),
    "resnet": (lambda: nn.Sequential(
        nn.Conv2d(3, 16, 3, 1, 1, bias=False), nn.BatchNorm2d(16), nn.ReLU(), Residual(16, 16, 1), Residual(16, 32, 2),
        Residual(32, 64, 2), nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(64, 10)), (3, 32, 32), 10),
    "mobilenet": (lambda: nn.Sequential(
        nn.Conv2d(3, 16, 3, 2, 1, bias=False), nn.BatchNorm2d(16), nn.Hardswish(), separable(16, 32, 1),
        separable(32, 64, 2), separable(64, 64, 1), nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(64, 10)),
        (3, 32, 32), 10),
    "lstm-12": (lambda: LastStep(nn.LSTM(8, 64, batch_first=True), 64, 6), (12, 8), 6),
    "lstm-96": (lambda: LastStep(nn.LSTM(8, 32, batch_first=True), 32, 6), (96, 8), 6),
    "gru": (lambda: LastStep(nn.GRU(8, 64, batch_first=True), 64, 6), (12, 8), 6),
    "tcn": (lambda: nn.Sequential(
        Causal(8, 32, 1), Causal(32, 32, 2), Causal(32, 32, 4), Causal(32, 32, 8), nn.AdaptiveAvgPool1d(1),
        nn.Flatten(), nn.Linear(32, 6)), (8, 48), 6),
    "transformer": (Encoder, (16, 8), 6),
    "resnet-18": (resnet18, (3, 224, 224), 10),
    "mobilenet-v3": (mobilenet_v3, (3, 224, 224), 10),
    "adapters": (Text, (32,), 4),
}
DEVICE = "cuda" if sys.argv[2:] == ["gpu"] else "cpu"


def export(model, file):
    torch.manual_seed(1)
    make, shape, _ = MODELS[model]
    torch.onnx.export(
        make(), (torch.zeros(2, *shape),), file, dynamo=False, training=torch.onnx.TrainingMode.TRAINING,
        do_constant_folding=False, input_names=["x"], output_names=["y"], opset_version=17,
        dynamic_axes={"x": {0: "batch"}, "y": {0: "batch"}})


RUNS = {}


def prepare(model, optimizer, batch, way, size):
    """Returns a function that trains on an in-memory data set of `size` batches, like a local epoch."""
    torch.manual_seed(1)
    make, shape, classes = MODELS[model]
    net, loss = (with_adapters(make()) if model == "adapters" else make()).to(DEVICE), nn.CrossEntropyLoss()
    fused = way.endswith("fused")
    update = {"SGD": lambda p: torch.optim.SGD(p, 0.01, fused=fused),
              "Adam": lambda p: torch.optim.Adam(p, 0.001, fused=fused)}[optimizer](net.parameters())
    x, y = torch.randn(size * batch, *shape), torch.randint(0, classes, (size * batch,))
    x, y = x.to(DEVICE), y.to(DEVICE)
    forward = lambda rows: loss(net(x[rows]), y[rows])
    if way.startswith("compiled"):
        forward = torch.compile(forward, dynamic=False)

    def steps(count):
        for step in range(count):
            if step % size == 0:
                order = torch.randperm(size * batch, device=DEVICE)
            rows = order[(step % size) * batch:(step % size + 1) * batch]
            update.zero_grad()
            value = forward(rows)
            value.backward()
            update.step()
            value.item()

    return steps


def measure(model, optimizer, batch, way, steps):
    key = (model, optimizer, batch, way)
    if key not in RUNS:
        RUNS[key] = prepare(*key, steps)
        RUNS[key](2)
    cpu, wall = time.process_time(), time.perf_counter()
    RUNS[key](steps)
    return {"cpu": (time.process_time() - cpu) / steps, "wall": (time.perf_counter() - wall) / steps,
            "memory": resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024}


def answer(do, **rest):
    if do == "export":
        return export(**rest)
    return measure(**rest)


torch.set_num_threads(int(sys.argv[1]))
print(json.dumps({"torch": torch.__version__}), flush=True)
for line in sys.stdin:
    try:
        print(json.dumps(answer(**json.loads(line)) or {}), flush=True)
    except Exception as error:  # Report PyTorch failures to the caller.
        print(json.dumps({"error": str(error)[:300]}), flush=True)
