"""Records small models and PyTorch's training results for ignored labels and for models with their own loss.

Run it with PyTorch, onnx and onnxscript installed. Each line of losses.jsonl has a model (gzip, base64), its data
settings and samples, and the losses of three full-batch SGD steps. Ignored labels are written as null.
`weighted` has the results with sample weights.
"""

import base64
import copy
import gzip
import json
import pathlib
from collections.abc import Callable

import torch
from torch import Tensor, nn
from torch.nn import functional as F

ROWS = 6
STEPS = 3
LEARNING_RATE = 0.1
IGNORE = -100
SAMPLE_WEIGHTS = torch.tensor([0.25, 3.0, 1.0, 7.5, 0.5, 2.0])

torch.set_num_threads(1)
torch.manual_seed(0)


def random(*shape: int) -> Tensor:
    """Multiples of 1/16: exact in float32, and short to write."""
    return torch.randint(-32, 33, shape).float() / 16


def with_ignored(labels: Tensor) -> Tensor:
    """Ignores about a third of the labels, and all of the second sample."""
    labels = labels.masked_fill(torch.rand(labels.shape) < 0.3, IGNORE)
    labels[1] = IGNORE
    return labels


def export(model: nn.Module, inputs: dict[str, Tensor], outputs: list[str]) -> str:
    program = torch.onnx.export(
        model.eval(),
        tuple(inputs.values()),
        input_names=list(inputs),
        output_names=outputs,
        dynamo=True,
        dynamic_shapes=[{0: "batch"} for _ in inputs],
        verbose=False,
    )
    proto = program.model_proto
    # Stack traces name the machine's paths.
    for node in proto.graph.node:
        del node.metadata_props[:]
    del proto.graph.metadata_props[:]
    return base64.b64encode(gzip.compress(proto.SerializeToString(), mtime=0)).decode()


def train(model: nn.Module, compute_loss: Callable[[], Tensor]) -> list[float]:
    optimizer = torch.optim.SGD(model.parameters(), LEARNING_RATE)
    losses = []
    for _ in range(STEPS):
        optimizer.zero_grad()
        loss = compute_loss()
        loss.backward()
        optimizer.step()
        losses.append(loss.item())
    return losses


def train_weighted(
    original: nn.Module,
    compute_losses: Callable[[nn.Module], Tensor],
    shares: Tensor,
    predict: Callable[[nn.Module], Tensor],
) -> dict[str, object]:
    """Divides the weighted sum of the unreduced losses by that of `shares`, as the reduction "mean" does."""
    model = copy.deepcopy(original)

    def weigh(values: Tensor) -> Tensor:
        return (values.reshape(ROWS, -1).sum(1) * SAMPLE_WEIGHTS).sum()

    losses = train(model, lambda: weigh(compute_losses(model)) / weigh(shares))
    return {"weights": SAMPLE_WEIGHTS.tolist(), "losses": losses, "predictions": predict(model).flatten().tolist()}


def describe(name: str, file: str, x: Tensor, labels: list[Tensor]) -> dict[str, object]:
    y = torch.cat([label.reshape(ROWS, -1).float() for label in labels] or [torch.zeros(ROWS, 0)], 1)
    values = [None if value == IGNORE else value for value in y.flatten().tolist()]
    data = {"ignore": [IGNORE]} if None in values else {}
    return {"name": name, "model": file, "data": data, "x": x.flatten().tolist(), "y": values}


def builtin(
    name: str, model: nn.Module, y: Tensor, criterion: Callable[..., Tensor], **settings: object
) -> dict[str, object]:
    x = random(ROWS, 2, 4)
    case = describe(name, export(model, {"x": x}, ["z"]), x, [y])
    shares = (y != IGNORE).float()
    if "classWeights" in settings:
        shares *= torch.tensor(WEIGHTS)[y.clamp(min=0)]
    case["weighted"] = train_weighted(model, lambda m: criterion(m(x), y, reduction="none"), shares, lambda m: m(x))
    losses = train(model, lambda: criterion(model(x), y))
    return {**case, "settings": settings, "losses": losses, "predictions": model(x).flatten().tolist()}


def own(
    name: str, model: nn.Module, labels: dict[str, Tensor], outputs: list[str], **settings: object
) -> dict[str, object]:
    x = random(ROWS, 2, 4)
    values = list(labels.values())
    case = describe(name, export(model, {"x": x, **labels}, [*outputs, "loss"]), x, values)
    counts = torch.tensor(
        [not values or any(bool((label[row] != IGNORE).any()) for label in values) for row in range(ROWS)]
    )
    case["weighted"] = train_weighted(model, lambda m: m(x, *values)[-1] * counts, counts, lambda m: m(x, *values)[0])
    losses = train(model, lambda: model(x, *values)[-1][counts].mean())
    predictions = model(x, *values)[0].flatten().tolist()
    return {**case, "settings": {"loss": {"type": "Model"}, **settings}, "losses": losses, "predictions": predictions}


def masked(loss: Callable[..., Tensor]) -> Callable[..., Tensor]:
    def compute(z: Tensor, y: Tensor, reduction: str = "mean") -> Tensor:
        counts = y != IGNORE
        return loss(z[counts], y[counts]) if reduction == "mean" else loss(z, y, reduction="none") * counts

    return compute


class Dice(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.conv = nn.Conv1d(2, 1, 1)

    def forward(self, x: Tensor, mask: Tensor) -> tuple[Tensor, Tensor]:
        p = self.conv(x).sigmoid()
        return p, 1 - (2 * (p * mask).sum((1, 2)) + 1) / (p.sum((1, 2)) + mask.sum((1, 2)) + 1)


class Focal(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.linear = nn.Linear(8, 3)

    def forward(self, x: Tensor, label: Tensor) -> tuple[Tensor, Tensor]:
        z = self.linear(x.flatten(1))
        entropy = F.cross_entropy(z, label, reduction="none")
        return z.softmax(1), (1 - (-entropy).exp()) ** 2 * entropy


class Tagger(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.conv = nn.Conv1d(2, 3, 1)

    def forward(self, x: Tensor, tags: Tensor) -> tuple[Tensor, Tensor]:
        z = self.conv(x)
        return z, F.cross_entropy(z, tags, reduction="none").sum(1) / (tags != IGNORE).sum(1).clamp(min=1)


class Heads(nn.Module):
    """The variance head is needed by the loss alone."""

    def __init__(self) -> None:
        super().__init__()
        self.body, self.kind, self.size, self.variance = (
            nn.Linear(8, 4),
            nn.Linear(4, 3),
            nn.Linear(4, 2),
            nn.Linear(4, 2),
        )

    def forward(self, x: Tensor, kind: Tensor, size: Tensor) -> tuple[Tensor, Tensor, Tensor]:
        h = self.body(x.flatten(1)).tanh()
        z, mean, log_variance = self.kind(h), self.size(h), self.variance(h)
        gaussian = ((mean - size) ** 2 * (-log_variance).exp() + log_variance).mean(1)
        return z, mean, F.cross_entropy(z, kind, reduction="none") + gaussian


class KMeans(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.centers = nn.Parameter(random(3, 8))

    def forward(self, x: Tensor) -> tuple[Tensor, Tensor]:
        distances = ((x.flatten(1)[:, None] - self.centers) ** 2).sum(2)
        return distances.argmin(1), distances.amin(1)


class Vae(nn.Module):
    """Serves the decoded mean; only the loss samples."""

    def __init__(self) -> None:
        super().__init__()
        self.mean, self.variance, self.decode = nn.Linear(8, 2), nn.Linear(8, 2), nn.Linear(2, 8)

    def forward(self, x: Tensor) -> tuple[Tensor, Tensor]:
        x = x.flatten(1)
        mean, log_variance = self.mean(x), self.variance(x)
        sampled = self.decode(mean + torch.randn_like(mean) * (log_variance / 2).exp())
        divergence = -0.5 * (1 + log_variance - mean**2 - log_variance.exp()).sum(1)
        return self.decode(mean), ((sampled - x) ** 2).sum(1) + divergence


def vae() -> dict[str, object]:
    """Random numbers differ between frameworks, so `losses` has only the expected loss before training."""
    model, x = Vae(), random(ROWS, 2, 4)
    case = describe("VAE", export(model, {"x": x}, ["decoded", "loss"]), x, [])
    expected = model(x.repeat(20_000, 1, 1))[1].mean().item()
    return {**case, "settings": {"loss": {"type": "Model"}}, "losses": [expected], "predictions": []}


def classes(*shape: int) -> Tensor:
    return torch.randint(0, 3, (ROWS, *shape))


def flags(*shape: int) -> Tensor:
    return torch.randint(0, 2, (ROWS, *shape)).float()


WEIGHTS = [0.5, 1.0, 3.0]
CASES = [
    builtin(
        "SoftmaxCrossEntropy",
        nn.Conv1d(2, 3, 1),
        with_ignored(classes(4)),
        F.cross_entropy,
        loss={"type": "SoftmaxCrossEntropy"},
    ),
    builtin(
        "class weights",
        nn.Sequential(nn.Flatten(), nn.Linear(8, 3)),
        torch.tensor([0, IGNORE, 2, 1, IGNORE, 2]),
        lambda z, y, **options: F.cross_entropy(z, y, torch.tensor(WEIGHTS), **options),
        loss={"type": "SoftmaxCrossEntropy"},
        classWeights=WEIGHTS,
    ),
    builtin(
        "BinaryCrossEntropy",
        nn.Conv1d(2, 1, 1),
        with_ignored(flags(1, 4)),
        masked(F.binary_cross_entropy_with_logits),
        loss={"type": "BinaryCrossEntropy"},
    ),
    builtin(
        "MeanSquaredError",
        nn.Conv1d(2, 2, 1),
        with_ignored(random(ROWS, 2, 4)),
        masked(F.mse_loss),
        loss={"type": "MeanSquaredError"},
    ),
    builtin(
        "Huber", nn.Conv1d(2, 2, 1), with_ignored(random(ROWS, 2, 4)), masked(F.huber_loss), loss={"type": "Huber"}
    ),
    own("Dice", Dice(), {"mask": flags(1, 4)}, ["probabilities"]),
    own("focal loss", Focal(), {"label": classes()}, ["probabilities"]),
    own("tagger", Tagger(), {"tags": with_ignored(classes(4))}, ["logits"]),
    own(
        "several heads", Heads(), {"kind": classes(), "size": random(ROWS, 2)}, ["logits", "estimate"], output="logits"
    ),
    own("k-means", KMeans(), {}, ["cluster"]),
    vae(),
]
lines = (json.dumps(case, separators=(",", ":")) + "\n" for case in CASES)
pathlib.Path(__file__).with_name("losses.jsonl").write_text("".join(lines))
