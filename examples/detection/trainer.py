"""Trains and evaluates the detector on one node's images. Tributary starts this program and sends it tasks."""

from pathlib import Path

import numpy as np
import torch
import tributary_fl
from detector import CLASSES, HEIGHT, WIDTH, Detector
from PIL import Image
from torch import Tensor
from torchvision.ops import box_convert, box_iou
from tributary_fl.torch import set_parameters

HOLD_OUT_EVERY = 5
Target = dict[str, Tensor]


def read_batch(files: list[Path]) -> tuple[Tensor, list[Target]]:
    """Resizes as an agent does. Each line of NAME.txt is a class, a center and a size, as in YOLO's format."""
    images = [Image.open(file).convert("RGB").resize((WIDTH, HEIGHT), Image.Resampling.BILINEAR) for file in files]
    targets = []
    for file in files:
        rows = torch.tensor([float(word) for word in file.with_suffix(".txt").read_text().split()]).reshape(-1, 5)
        targets.append({"labels": rows[:, 0].long(), "boxes": box_convert(rows[:, 1:], "cxcywh", "xyxy")})
    return torch.from_numpy(np.stack(images)).permute(0, 3, 1, 2) / 255, targets


def train(model: Detector, files: list[Path], task: tributary_fl.Task) -> None:
    if task.epochs is None or task.batch_size is None or (task.optimizer or {}).get("type") != "Adam":
        raise ValueError("this trainer needs spec.training with the optimizer Adam")
    torch.manual_seed(task.seed)
    optimizer = torch.optim.Adam(model.train().parameters(), task.learning_rate)
    batches = [batch for _ in range(task.epochs) for batch in torch.randperm(len(files)).split(task.batch_size)]
    total = 0.0
    for step, batch in enumerate(batches):
        if not task.progress(step, len(batches)):
            return
        loss = model.loss(*read_batch([files[at] for at in batch]))
        optimizer.zero_grad()
        loss.backward()
        optimizer.step()
        total += loss.item()
    task.done(model.state_dict(), samples=len(files), steps=len(batches), metrics={"loss": total / len(batches)})


@torch.no_grad()
def evaluate(model: Detector, files: list[Path]) -> dict[str, float]:
    """Returns the loss, and the mean average precision at an overlap of 0.5 of the boxes that agents would serve."""
    model.eval()
    loss, labels, detections = 0.0, [], []
    for file in files:
        image, [target] = read_batch([file])
        loss += model.loss(image, [target]).item()
        labels += target["labels"].tolist()
        detections += match({name: batch[0] for name, batch in model(image).items()}, target)
    detections.sort(key=lambda detection: -detection[0])
    precisions = [
        average_precision([hit for _, found, hit in detections if found == label], labels.count(label))
        for label in range(len(CLASSES))
        if label in labels
    ]
    return {"loss": loss / len(files), **({"mAP50": sum(precisions) / len(precisions)} if precisions else {})}


def match(found: Target, target: Target) -> list[tuple[float, int, bool]]:
    """Returns each detection's score, label and whether it is right. An object counts only for its best detection."""
    overlaps = box_iou(found["boxes"], target["boxes"]) * (found["labels"][:, None] == target["labels"])
    detections = []
    for row, score, label in zip(overlaps, found["scores"].tolist(), found["labels"].tolist(), strict=True):
        is_hit = bool((row >= 0.5).any())
        if is_hit:
            overlaps[:, row.argmax()] = 0
        detections.append((score, label, is_hit))
    return detections


def average_precision(hits: list[bool], objects: int) -> float:
    """The area under the interpolated precision-recall curve. `hits` is sorted by falling score."""
    precision = np.cumsum(hits) / np.arange(1, len(hits) + 1)
    return float(np.maximum.accumulate(precision[::-1])[::-1] @ hits) / objects


def main() -> None:
    model = Detector()
    for task in tributary_fl.tasks():
        with task:
            files = sorted(task.data.glob("*.jpg"))
            if len(files) < 2:
                print(f"{task.data} has {len(files)} *.jpg files; expected at least 2", flush=True)
                task.fail("DataUnreadable")
                continue
            set_parameters(model, task.parameters())
            held_out = files[::HOLD_OUT_EVERY]
            if task.kind == "train":
                train(model, sorted(set(files) - set(held_out)), task)
            else:
                task.done(samples=len(held_out), metrics=evaluate(model, held_out))


if __name__ == "__main__":
    main()
