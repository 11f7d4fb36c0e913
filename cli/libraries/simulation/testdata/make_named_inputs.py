"""Writes named-inputs.json: two models with several inputs, their nodes' files, and the result of FedAvg in PyTorch.

    pip install torch==2.16.0 onnx==1.24.0 pillow && python make_named_inputs.py

Each step takes all of a node's training samples, so the order of samples does not matter.
"""

import base64
import copy
import io
import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import torch
from PIL import Image
from torch import nn

ROUNDS, EPOCHS, LEARNING_RATE = 2, 3, 0.3
NODES = {"a": 24, "b": 32}
PLANS, REGIONS = ["basic", "plus", "pro"], ["north", "south"]
# The files that a Tail split of 0.25 holds out. It chooses them by a hash of their names.
HELD_OUT_FILES = {1, 6, 15, 21, 23, 24, 28}


@dataclass
class Node:
    age: torch.Tensor
    income: torch.Tensor
    region: torch.Tensor
    plan: torch.Tensor
    pixels: torch.Tensor
    label: torch.Tensor


class Tables(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.plans = nn.Embedding(len(PLANS), 2)
        self.hidden = nn.Linear(7, 4)
        self.scores = nn.Linear(4, 2)

    def forward(self, numbers: torch.Tensor, plan: torch.Tensor, age: torch.Tensor) -> torch.Tensor:
        return self.scores(self.hidden(torch.cat([numbers, self.plans(plan), age], 1)).tanh())


class Photos(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.conv = nn.Conv2d(3, 2, 3)
        self.plans = nn.Embedding(len(PLANS), 2)
        self.scores = nn.Linear(8, 2)

    def forward(self, numbers: torch.Tensor, photo: torch.Tensor, plan: torch.Tensor) -> torch.Tensor:
        return self.scores(torch.cat([numbers, self.conv(photo).relu().mean((2, 3)), self.plans(plan)], 1))


def draw_node(rows: int) -> Node:
    label = torch.arange(rows) % 2
    income = (3000 + 500 * label + 400 * torch.randn(rows)).round()
    income[2::7] = torch.nan
    pixels = torch.randint(200, (rows, 4, 4, 3)) + 50 * label.view(-1, 1, 1, 1)
    age = torch.randint(20, 70, (rows,)).float()
    return Node(age, income, torch.randint(2, (rows,)), torch.randint(3, (rows,)), pixels.byte(), label)


def write_files(node: Node) -> dict[str, str]:
    """The table is text, and the images are Base64."""
    files, lines = {}, ["file,plan,income,label,region,age"]
    for row, label in enumerate(node.label.tolist()):
        image = io.BytesIO()
        Image.fromarray(node.pixels[row].numpy()).save(image, "PNG")
        files[f"{row}.png"] = base64.b64encode(image.getvalue()).decode()
        income = "" if node.income[row].isnan() else int(node.income[row])
        cells = [f"{row}.png", PLANS[node.plan[row]], income, label, REGIONS[node.region[row]], int(node.age[row])]
        lines.append(",".join(map(str, cells)))
    return {"samples.csv": "\n".join(lines) + "\n", **files}


def preprocess(nodes: list[Node], training: list[list[int]]) -> list[dict[str, torch.Tensor]]:
    """Does what the test's EdgeModels declare, with the statistics of all training samples."""

    def standardize(values: torch.Tensor, column: str) -> torch.Tensor:
        pooled = torch.cat([getattr(node, column)[rows] for node, rows in zip(nodes, training, strict=True)])
        known = pooled[~pooled.isnan()].double()
        return ((values - known.mean()) / known.std(correction=0)).nan_to_num(0).float().unsqueeze(1)

    samples = []
    for node, rows in zip(nodes, training, strict=True):
        region = nn.functional.one_hot(node.region, len(REGIONS))
        inputs = {
            "numbers": torch.cat([standardize(node.income, "income"), region, standardize(node.age, "age")], 1),
            "age": (node.age.unsqueeze(1) - 40) / 10,
            "plan": node.plan,
            "photo": (node.pixels.permute(0, 3, 1, 2) / 255 - 0.5) / 0.25,
            "label": node.label,
        }
        samples.append({name: values[rows] for name, values in inputs.items()})
    return samples


def average(start: nn.Module, names: list[str], samples: list[dict[str, torch.Tensor]]) -> dict[str, list[float]]:
    model = copy.deepcopy(start)
    total = sum(len(own["label"]) for own in samples)
    for _ in range(ROUNDS):
        merged = {name: torch.zeros_like(value) for name, value in model.state_dict().items()}
        for own in samples:
            local = copy.deepcopy(model)
            optimizer = torch.optim.SGD(local.parameters(), LEARNING_RATE)
            for _ in range(EPOCHS):
                optimizer.zero_grad()
                nn.functional.cross_entropy(local(*(own[name] for name in names)), own["label"]).backward()
                optimizer.step()
            for name, value in local.state_dict().items():
                merged[name] += value * len(own["label"]) / total
        model.load_state_dict(merged)
    return {name: [float(f"{x:.8g}") for x in value.flatten().tolist()] for name, value in model.state_dict().items()}


def build_case(model: nn.Module, names: list[str], samples: list[dict[str, torch.Tensor]]) -> dict[str, Any]:
    file = io.BytesIO()
    example = tuple(samples[0][name] for name in names)
    axes = {name: {0: "batch"} for name in [*names, "y"]}
    torch.onnx.export(model, example, file, input_names=names, output_names=["y"], dynamic_axes=axes, dynamo=False)
    return {"model": base64.b64encode(file.getvalue()).decode(), "parameters": average(model, names, samples)}


def main() -> None:
    torch.manual_seed(1)
    nodes = [draw_node(rows) for rows in NODES.values()]
    of_tables = preprocess(nodes, [list(range(rows * 3 // 4)) for rows in NODES.values()])
    of_files = preprocess(nodes, [sorted(set(range(rows)) - HELD_OUT_FILES) for rows in NODES.values()])
    frozen = Photos()
    frozen.conv.requires_grad_(False)
    result = {
        "nodes": {name: write_files(node) for name, node in zip(NODES, nodes, strict=True)},
        "tables": build_case(Tables(), ["numbers", "plan", "age"], of_tables),
        "photos": build_case(Photos(), ["numbers", "photo", "plan"], of_files),
        "frozen": build_case(frozen, ["numbers", "photo", "plan"], of_files),
    }
    Path(__file__).with_name("named-inputs.json").write_text(json.dumps(result) + "\n")


main()
