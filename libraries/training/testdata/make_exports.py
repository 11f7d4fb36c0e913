"""Writes exports/*.onnx and exports.jsonl: models exported as the docs recommend, and their losses in PyTorch.

Each model takes STEPS steps of SGD on one batch, in float64.
Run this in its directory, with torch and onnxscript 0.7 or newer.
"""

import copy
import json
from collections.abc import Callable
from dataclasses import dataclass

import onnx
import torch
from torch import Tensor, nn
from torch.nn import functional as F

ROWS, STEPS, LEARNING_RATE = 6, 5, 0.1
# Random numbers differ between the two runtimes, so the models draw them but are barely affected.
TINY = 1e-9


class Recurrent(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.lstm, self.out = nn.LSTM(2, 3, batch_first=True), nn.Linear(3, 3)

    def forward(self, x: Tensor) -> Tensor:
        return self.out(self.lstm(x)[0][:, -1])


class Spectrum(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.register_buffer("window", torch.hann_window(8))
        self.out = nn.Linear(5, 3)

    def forward(self, x: Tensor) -> Tensor:
        bins = torch.stft(x, 8, 4, window=self.window, center=False, return_complex=True)
        return self.out(bins.abs().mean(2))


class Pictures(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.out = nn.Linear(9, 3)

    def forward(self, x: Tensor) -> Tensor:
        scaled = x.permute(0, 3, 1, 2).to(self.out.weight.dtype) / 255
        return self.out(F.interpolate(scaled, size=(3, 3), mode="bicubic", antialias=True).flatten(1))


class WithLoss(nn.Module):
    def __init__(self, loss: Callable[[Tensor, Tensor], Tensor], gain: float = 1) -> None:
        super().__init__()
        self.net, self.loss = nn.Linear(4, 3), loss
        self.net.weight.data *= gain

    def forward(self, x: Tensor, label: Tensor) -> tuple[Tensor, Tensor]:
        logits = self.net(x)
        return logits.reshape(label.shape[0], 3), self.loss(logits, label)


class Variational(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.mean, self.spread, self.decoder = nn.Linear(4, 2), nn.Linear(4, 2), nn.Linear(2, 4)

    def forward(self, x: Tensor) -> tuple[Tensor, Tensor]:
        mean, spread = self.mean(x), self.spread(x)
        code = mean + TINY * torch.randn_like(mean) * (spread / 2).exp()
        divergence = (mean**2 + spread.exp() - 1 - spread).sum(1) / 2
        return mean, ((self.decoder(code) - x) ** 2).sum(1) + divergence


class Clusters(nn.Module):
    def __init__(self, centers: Tensor) -> None:
        super().__init__()
        self.centers = nn.Parameter(centers.clone())

    def forward(self, x: Tensor) -> tuple[Tensor, Tensor]:
        distances = torch.cdist(x, self.centers, compute_mode="use_mm_for_euclid_dist")
        return distances.argmin(1), distances.min(1).values ** 2


def dice(logits: Tensor, label: Tensor) -> Tensor:
    predicted, wanted = logits.softmax(1), F.one_hot(label, 3)
    return 1 - (2 * (predicted * wanted).sum(1) + 1) / ((predicted**2).sum(1) + 2)


def focal(logits: Tensor, label: Tensor) -> Tensor:
    entropy = F.cross_entropy(logits, label, reduction="none")
    return (1 - (-entropy).exp()) ** 2 * entropy


def weighted(logits: Tensor, label: Tensor) -> Tensor:
    weights = torch.tensor([1, 2, 0.5], dtype=logits.dtype)
    return F.nll_loss(logits.log_softmax(1), label, weights, ignore_index=1, reduction="none")


def binary(logits: Tensor, label: Tensor) -> Tensor:
    return F.binary_cross_entropy_with_logits(logits, label, reduction="none").mean(1)


@dataclass
class Case:
    model: nn.Module
    x: Tensor
    y: Tensor | None
    has_own_loss: bool = False

    def arguments(self) -> tuple[Tensor, ...]:
        return (self.x, self.y) if self.has_own_loss and self.y is not None else (self.x,)


def list_cases() -> dict[str, Case]:
    classes, x = torch.arange(ROWS) % 3, torch.randn(ROWS, 4)
    layers = [nn.Conv2d(1, 2, 3), nn.BatchNorm2d(2), nn.ReLU(), nn.Flatten(), nn.Dropout(TINY), nn.Linear(8, 3)]
    return {
        "mlp": Case(nn.Sequential(nn.Linear(4, 5), nn.ReLU(), nn.Linear(5, 3)), x, classes),
        "cnn": Case(nn.Sequential(*layers), torch.randn(ROWS, 1, 4, 4), classes),
        "lstm": Case(Recurrent(), torch.randn(ROWS, 4, 2), classes),
        "spectrum": Case(Spectrum(), torch.randn(ROWS, 16), classes),
        "pictures": Case(Pictures(), torch.randint(256, (ROWS, 6, 6, 1), dtype=torch.uint8), classes),
        "variational": Case(Variational(), x, None, True),
        # Each center starts on a sample, where the distance has no slope.
        "clusters": Case(Clusters(x[:2]), x, None, True),
        "dice": Case(WithLoss(dice), x, classes, True),
        "focal": Case(WithLoss(focal), x, classes, True),
        "weighted": Case(WithLoss(weighted), x, classes, True),
        # These logits are large enough to round their sigmoid to 0 and 1.
        "binary": Case(WithLoss(binary, 100), x, (torch.rand(ROWS, 3) > 0.5).float(), True),
    }


def export(case: Case, file: str) -> None:
    case.model.eval()
    for layer in case.model.modules():
        if isinstance(layer, nn.Dropout):
            layer.train()
    arguments = case.arguments()
    torch.onnx.export(
        case.model,
        arguments,
        file,
        dynamo=True,
        optimize=False,
        external_data=False,
        verbose=False,
        input_names=["x", "label"][: len(arguments)],
        output_names=["y", "loss"] if case.has_own_loss else ["y"],
        dynamic_shapes=tuple({0: "batch"} for _ in arguments),
    )
    model = onnx.load(file)
    for node in model.graph.node:
        # Stack traces are large and contain paths.
        kept = [entry for entry in node.metadata_props if not entry.key.endswith("stack_trace")]
        del node.metadata_props[:]
        node.metadata_props.extend(kept)
    onnx.save(model, file)


def train(case: Case) -> list[float]:
    model = copy.deepcopy(case.model).double().train()
    arguments = [each.double() if each.is_floating_point() else each for each in case.arguments()]
    optimizer = torch.optim.SGD(model.parameters(), LEARNING_RATE)
    losses = []
    for _ in range(STEPS):
        result = model(*arguments)
        loss = result[1].mean() if case.has_own_loss else F.cross_entropy(result, case.y)
        optimizer.zero_grad()
        loss.backward()
        optimizer.step()
        losses.append(loss.item())
    return losses


def main() -> None:
    torch.manual_seed(1)
    with open("exports.jsonl", "w", encoding="utf-8") as out:
        for name, case in list_cases().items():
            export(case, f"exports/{name}.onnx")
            record = {
                "name": name,
                "hasOwnLoss": case.has_own_loss,
                "rows": ROWS,
                "learningRate": LEARNING_RATE,
                "x": case.x.flatten().tolist(),
                "y": [] if case.y is None else case.y.flatten().tolist(),
                "losses": train(case),
            }
            print(json.dumps(record), file=out)


if __name__ == "__main__":
    main()
