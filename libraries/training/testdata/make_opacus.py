"""Writes opacus.jsonl: runs of Opacus in float64 on the models of make_training.py, with given batches and noise.

    pip install torch==2.15.0 opacus==1.6.0 onnx==1.23.2 && python make_opacus.py

Samples and noise follow `wave`, which the test repeats, so the file holds only the batches and the final parameters.
"""

import json
import pathlib
import warnings
from collections.abc import Callable
from typing import Any
from unittest import mock

import onnx
import torch
from onnx import numpy_helper
from opacus import GradSampleModule
from opacus.optimizers import DPOptimizer
from torch import Tensor, nn

HERE = pathlib.Path(__file__).parent
COUNT = 80
LEARNING_RATE = 0.05
# A usual batch, an empty one, one that needs several graph calls, and a single row.
BATCHES = [[3, 9, 10, 27, 41, 55, 79], [], list(range(2, 72)), [0], [1, 2, 3, 4, 5, 6, 7, 8, 9]]


class KeepAll(nn.Module):
    """Dropout of a quarter, whose random numbers keep every value."""

    def forward(self, x: Tensor) -> Tensor:
        return x / 0.75


def build_cnn() -> nn.Module:
    first = [nn.Conv2d(1, 6, 3, padding=1), nn.BatchNorm2d(6), nn.ReLU(), nn.MaxPool2d(2)]
    second = [nn.Conv2d(6, 10, 3, padding=1), nn.BatchNorm2d(10), nn.LeakyReLU(0.1), nn.AvgPool2d(2)]
    return nn.Sequential(*first, *second, nn.Flatten(), KeepAll(), nn.Linear(40, 4))


MODELS: dict[str, tuple[Callable[[], nn.Module], tuple[int, ...], int]] = {
    "mlp": (lambda: nn.Sequential(nn.Linear(6, 12), nn.Tanh(), nn.Linear(12, 8), nn.ReLU(), nn.Linear(8, 3)), (6,), 3),
    "regression": (lambda: nn.Sequential(nn.Linear(4, 10), nn.Sigmoid(), nn.Linear(10, 2)), (4,), 0),
    "cnn": (build_cnn, (1, 8, 8), 4),
}


def wave(count: int, phase: int) -> Tensor:
    return torch.sin(torch.arange(count, dtype=torch.float64) ** 2 + phase)


def load(model: str) -> nn.Module:
    net = MODELS[model][0]()
    stored = onnx.load(HERE / f"{model}.onnx").graph.initializer
    values = {each.name: torch.tensor(numpy_helper.to_array(each)) for each in stored}
    missing = net.load_state_dict(values, strict=False).missing_keys
    assert all("num_batches" in name for name in missing), missing
    for layer in net.modules():
        if isinstance(layer, nn.BatchNorm2d):
            layer.requires_grad_(False).eval()
    return net.double()


def compute_loss(output: Tensor, y: Tensor, class_weights: list[float] | None) -> Tensor:
    if y.is_floating_point():
        return ((output - y) ** 2).mean()
    losses = nn.functional.cross_entropy(output, y, reduction="none")
    return (losses * (torch.tensor(class_weights)[y] if class_weights else 1)).mean()


def take_step(optimizer: DPOptimizer, step: int, configuration: dict[str, Any], start: list[Tensor]) -> None:
    parameters = optimizer.params
    noise = iter(wave(sum(p.numel() for p in parameters), 100 + step).split([p.numel() for p in parameters]))

    def generate(std: float, reference: Tensor, **_: object) -> Tensor:
        return std * next(noise).reshape(reference.shape)

    with mock.patch("opacus.optimizers.optimizer._generate_noise", generate):
        optimizer.pre_step()
    for parameter, reference in zip(parameters, start, strict=True):
        parameter.grad += configuration.get("objective", {}).get("mu", 0) * (parameter.detach() - reference)
    if "gradientClipping" in configuration:
        nn.utils.clip_grad_norm_(parameters, configuration["gradientClipping"]["maximum"])
    optimizer.original_optimizer.step()


def run(name: str, model: str, norm: float, **more: object) -> dict[str, Any]:
    _, shape, classes = MODELS[model]
    configuration: dict[str, Any] = {
        "loss": {"type": "SoftmaxCrossEntropy" if classes else "MeanSquaredError"},
        "optimizer": {"type": "SGD", "momentum": 0.5},
        "batchSize": 8,
        "privacy": {"clippingNorm": norm, "noiseMultiplier": 0.75},
        **more,
    }
    x = wave(COUNT * torch.Size(shape).numel(), 1).reshape(COUNT, *shape)
    y = torch.arange(COUNT) % classes if classes else wave(COUNT * 2, 2).reshape(COUNT, 2)
    net = load(model)
    trained = {key: value for key, value in net.named_parameters() if value.requires_grad}
    start = [value.detach().clone() for value in trained.values()]
    is_adam = configuration["optimizer"]["type"] == "Adam"
    inner = (
        torch.optim.Adam(trained.values(), LEARNING_RATE)
        if is_adam
        else torch.optim.SGD(trained.values(), LEARNING_RATE, momentum=0.5)
    )
    wrapped = GradSampleModule(net, strict=False)
    optimizer = DPOptimizer(
        inner, noise_multiplier=0.75, max_grad_norm=norm, expected_batch_size=configuration["batchSize"]
    )
    for step, rows in enumerate(BATCHES):
        optimizer.zero_grad()
        compute_loss(wrapped(x[rows]), y[rows], configuration.get("classWeights")).backward()
        take_step(optimizer, step, configuration, start)
    parameters = {key: [round(each, 7) for each in value.flatten().tolist()] for key, value in trained.items()}
    settings = {"configuration": configuration, "count": COUNT, "learningRate": LEARNING_RATE, "batches": BATCHES}
    return {"name": name, "model": f"{model}.onnx", **settings, "parameters": parameters}


def main() -> None:
    warnings.filterwarnings("ignore")
    runs = [
        run("an MLP, some of whose gradients are clipped", "mlp", 1.3),
        run("class weights, and a batch above the graph's", "mlp", 2, classWeights=[0.5, 1, 4], batchSize=72),
        run(
            "Adam towards a reference, with gradient clipping",
            "regression",
            1,
            optimizer={"type": "Adam"},
            objective={"type": "Proximal", "mu": 0.5},
            gradientClipping={"type": "Norm", "maximum": 0.6},
        ),
        run("a CNN with frozen BatchNorm and Dropout", "cnn", 2, frozen=["1.*", "5.*"]),
    ]
    (HERE / "opacus.jsonl").write_text("".join(json.dumps(each, separators=(",", ":")) + "\n" for each in runs))


if __name__ == "__main__":
    main()
