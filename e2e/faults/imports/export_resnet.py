"""Writes pretrained ResNet-18, one input and PyTorch's output for it into the directory that is the only argument."""

import json
import sys
from pathlib import Path

import timm
import torch


def main(directory: Path) -> None:
    model = timm.create_model("resnet18.a1_in1k", pretrained=True).eval()
    torch.manual_seed(1)
    image = torch.randn(1, 3, 224, 224).round(decimals=2)
    with torch.no_grad():
        logits = model(image)
    torch.onnx.export(
        model,
        (image.repeat(2, 1, 1, 1),),
        directory / "resnet18.onnx",
        dynamic_shapes=({0: "batch"},),
        external_data=False,
        verbose=False,
    )
    sample = {"input": image.flatten().tolist(), "output": logits.flatten().tolist()}
    (directory / "sample.json").write_text(json.dumps(sample))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
