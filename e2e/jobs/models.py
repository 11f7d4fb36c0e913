"""Defines the models of docs/guides/recipes.md. Run this file to export them into models/.

It needs the packages of bench/jobs/requirements.txt. The benchmark trains the same modules on pooled data.
"""

from collections.abc import Callable
from pathlib import Path

import onnx
import torch
from torch import Tensor, nn


def mlp(*sizes: int) -> nn.Sequential:
    layers: list[nn.Module] = []
    for inputs, outputs in zip(sizes, sizes[1:], strict=False):
        layers += [nn.Linear(inputs, outputs), nn.Tanh()]
    return nn.Sequential(*layers[:-1])


class Tagger(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.embedding = nn.Embedding(60, 8)
        self.context = nn.Conv1d(8, 3, 3, padding=1)

    def forward(self, tokens: Tensor) -> Tensor:
        return self.context(self.embedding(tokens).transpose(1, 2))


class Recommender(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.users = nn.Embedding(30, 2)
        self.items = nn.Embedding(40, 2)
        self.bias = nn.Parameter(torch.zeros(1))
        nn.init.normal_(self.users.weight, std=0.1)
        nn.init.normal_(self.items.weight, std=0.1)

    def forward(self, ids: Tensor) -> Tensor:
        return (self.users(ids[:, 0]) * self.items(ids[:, 1])).sum(1, keepdim=True) + self.bias


class KMeans(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.centers = nn.Parameter(0.1 * torch.randn(3, 4))

    def forward(self, x: Tensor) -> tuple[Tensor, Tensor]:
        distances = ((x[:, None, :] - self.centers) ** 2).sum(2)
        return distances, distances.amin(1)


class Vae(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.hidden = nn.Sequential(nn.Linear(8, 16), nn.Tanh())
        self.mean = nn.Linear(16, 2)
        self.log_variance = nn.Linear(16, 2)
        self.decoder = mlp(2, 16, 8)

    def forward(self, x: Tensor) -> tuple[Tensor, Tensor]:
        hidden = self.hidden(x)
        mean, log_variance = self.mean(hidden), self.log_variance(hidden)
        sample = mean + torch.exp(0.5 * log_variance) * torch.randn_like(mean)
        divergence = 0.5 * (mean**2 + log_variance.exp() - 1 - log_variance).sum(1)
        return self.decoder(mean), 5 * ((self.decoder(sample) - x) ** 2).sum(1) + divergence


def create_trained_classifier() -> nn.Module:
    linear = nn.Linear(3, 1)
    linear.load_state_dict({"weight": torch.tensor([[0.8, 0.3, 0.001]]), "bias": torch.tensor([-18.5])})
    return nn.Sequential(linear, nn.Sigmoid())


# By file name: the module, the shape of one sample, and the names of the outputs.
MODELS: dict[str, tuple[Callable[[], nn.Module], tuple[int, ...], list[str]]] = {
    "segmentation": (
        lambda: nn.Sequential(nn.Conv2d(1, 8, 3, padding=1), nn.ReLU(), nn.Conv2d(8, 3, 3, padding=1)),
        (1, 12, 12),
        ["mask"],
    ),
    "row-anomalies": (lambda: mlp(4, 12, 2, 12, 4), (4,), ["reconstruction"]),
    "window-anomalies": (
        lambda: nn.Sequential(nn.Flatten(), mlp(16, 16, 3, 16), nn.Unflatten(1, (16, 1))),
        (16, 1),
        ["reconstruction"],
    ),
    "forecast": (lambda: nn.Sequential(nn.Flatten(), mlp(24, 16, 1)), (24, 1), ["load"]),
    "day-forecast": (lambda: nn.Sequential(nn.Flatten(), mlp(24, 32, 24)), (24, 1), ["load"]),
    "activities": (
        lambda: nn.Sequential(nn.Conv1d(2, 12, 5), nn.ReLU(), nn.AvgPool1d(12), nn.Flatten(), nn.Linear(12, 3)),
        (2, 16),
        ["activity"],
    ),
    "tokens": (Tagger, (12,), ["tags"]),
    "logistic-regression": (lambda: nn.Linear(3, 1), (3,), ["logit"]),
    "regression": (lambda: nn.Linear(2, 1), (2,), ["price"]),
    "fraud": (lambda: mlp(5, 8, 2), (5,), ["fraud"]),
    "recommender": (Recommender, (2,), ["rating"]),
    "k-means": (KMeans, (4,), ["distances", "loss"]),
    "evaluation": (create_trained_classifier, (3,), ["malignant"]),
    "vae": (Vae, (8,), ["reconstruction", "loss"]),
}
INTEGER_INPUTS = {"tokens", "recommender"}


def create_model(name: str) -> nn.Module:
    torch.manual_seed(1)
    return MODELS[name][0]()


def export_model(name: str) -> None:
    _, shape, outputs = MODELS[name]
    example = torch.zeros(2, *shape, dtype=torch.int64 if name in INTEGER_INPUTS else torch.float32)
    program = torch.onnx.export(
        create_model(name),
        (example,),
        input_names=["x"],
        output_names=outputs,
        dynamic_shapes=({0: "batch"},),
        dynamo=True,
        optimize=False,
        verbose=False,
    )
    model = program.model_proto
    # The exporter stores stack traces, which contain local paths.
    for node in model.graph.node:
        del node.metadata_props[:]
    onnx.save(model, Path(__file__).parent / "models" / f"{name}.onnx")


if __name__ == "__main__":
    for model_name in MODELS:
        export_model(model_name)
