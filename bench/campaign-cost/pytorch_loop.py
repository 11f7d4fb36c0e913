"""The simulated campaign of bench/campaign-cost as a plain PyTorch loop. Prints the processor time of a round as JSON.

Arguments: the campaign's folder, and the settings of scenarios.ts as JSON.
"""

import json
import sys
import time
from dataclasses import dataclass
from pathlib import Path

import numpy as np
import torch
from torch import nn

Samples = tuple[torch.Tensor, torch.Tensor]


@dataclass(frozen=True)
class Node:
    training: Samples
    held_out: Samples


def read(path: Path) -> Samples:
    table = torch.from_numpy(np.loadtxt(path, delimiter=",", skiprows=1, dtype=np.float32))
    return table[:, :-1].contiguous(), table[:, -1].long()


def split(samples: Samples, nodes: int, holdout: float) -> list[Node]:
    x, y = samples
    parts = [(rows, round(len(rows) * holdout)) for rows in torch.randperm(len(y)).chunk(nodes)]
    return [Node((x[rows[n:]], y[rows[n:]]), (x[rows[:n]], y[rows[:n]])) for rows, n in parts]


def evaluate(model: nn.Module, samples: Samples) -> tuple[float, float]:
    x, y = samples
    with torch.no_grad():
        scores = model(x)
        return nn.functional.cross_entropy(scores, y).item(), (scores.argmax(1) == y).float().mean().item()


def train_round(model: nn.Module, nodes: list[Node], batch_size: int, learning_rate: float) -> None:
    start = {name: value.clone() for name, value in model.state_dict().items()}
    merged = {name: torch.zeros_like(value) for name, value in start.items()}
    total = sum(len(node.training[1]) for node in nodes)
    for node in nodes:
        x, y = node.training
        model.load_state_dict(start)
        optimizer = torch.optim.SGD(model.parameters(), learning_rate)
        for rows in torch.randperm(len(y)).split(batch_size):
            optimizer.zero_grad()
            nn.functional.cross_entropy(model(x[rows]), y[rows]).backward()
            optimizer.step()
        for name, value in model.state_dict().items():
            merged[name].add_(value, alpha=len(y) / total)
    model.load_state_dict(merged)


def main() -> None:
    folder, settings = Path(sys.argv[1]), json.loads(sys.argv[2])
    torch.set_num_threads(1)
    torch.manual_seed(1)
    nodes = split(read(folder / "samples.csv"), settings["nodes"], settings["holdoutFraction"])
    test = read(folder / "test.csv")
    inputs, hidden, classes = settings["layers"]
    model = nn.Sequential(nn.Linear(inputs, hidden), nn.ReLU(), nn.Linear(hidden, classes))
    ends = []
    for _ in range(settings["rounds"]):
        train_round(model, nodes, settings["batchSize"], settings["learningRate"])
        for node in nodes:
            evaluate(model, node.held_out)
        _, accuracy = evaluate(model, test)
        ends.append(time.process_time())
    # The first round is not counted, as on Tributary's side.
    seconds = (ends[-1] - ends[0]) / (len(ends) - 1)
    print(json.dumps({"seconds": seconds, "accuracy": accuracy, "torch": torch.__version__}))


if __name__ == "__main__":
    main()
