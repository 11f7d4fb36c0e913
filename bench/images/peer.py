"""Trains the head of ResNet-18 in PyTorch on one thread: peer.py FOLDER ROUNDS. Prints CPU times as JSON.

Each round is one epoch and an evaluation, as on a node. The times exclude importing PyTorch and loading the model.
"""

import json
import sys
import time
from collections.abc import Callable

import torch
import torchvision
from prepare import TRANSFORM, Classifier
from torch.utils.data import DataLoader, Dataset, TensorDataset, random_split

Sample = tuple[torch.Tensor, ...]
BATCH = 32


def train(model: torch.nn.Module, samples: Dataset[Sample], rounds: int) -> None:
    training, held_out = random_split(samples, [0.9, 0.1])
    trainable = [parameter for parameter in model.parameters() if parameter.requires_grad]
    for _ in range(rounds):
        optimizer = torch.optim.SGD(trainable, lr=0.05)
        for inputs, labels in DataLoader(training, BATCH, shuffle=True):
            optimizer.zero_grad()
            torch.nn.functional.cross_entropy(model(inputs), labels).backward()  # type: ignore[no-untyped-call]
            optimizer.step()
        with torch.inference_mode():
            for inputs, labels in DataLoader(held_out, BATCH):
                torch.nn.functional.cross_entropy(model(inputs), labels)


def train_on_features(model: Classifier, images: Dataset[Sample], rounds: int) -> None:
    with torch.no_grad():
        batches = [(model.backbone(inputs), labels) for inputs, labels in DataLoader(images, BATCH)]
    train(model.head, TensorDataset(*(torch.cat(part) for part in zip(*batches, strict=True))), rounds)


def measure(run: Callable[[Classifier, Dataset[Sample], int], None], folder: str, rounds: int) -> float:
    model = Classifier().eval()
    model.backbone.requires_grad_(False)
    start = time.process_time()
    run(model, torchvision.datasets.ImageFolder(folder, TRANSFORM), rounds)
    return time.process_time() - start


if __name__ == "__main__":
    torch.set_num_threads(1)
    runs = {"loop": train, "cached": train_on_features}
    seconds = {name: measure(run, sys.argv[1], int(sys.argv[2])) for name, run in runs.items()}
    versions = {"torch (images)": torch.__version__, "torchvision": torchvision.__version__}
    print(json.dumps({**seconds, "versions": versions}))
