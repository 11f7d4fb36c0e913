"""Writes the models and generated images of bench/images into the directory that is the only argument."""

import sys
from pathlib import Path

import numpy as np
import timm
import torch
from PIL import Image, ImageOps
from torchvision import transforms

CLASSES = ("red", "yellow", "green")
TINTS = np.array([[60, 0, 0], [45, 45, 0], [0, 60, 0]])
PHOTOGRAPHS = 500
VARIED = 200
ORIENTATION_TAG = 274
MODES = {
    "jpg": ("RGB", "L", "CMYK"),
    "png": ("RGB", "RGBA", "L", "LA", "P"),
    "webp": ("RGB", "RGBA"),
    "tif": ("RGB", "L"),
}
TRANSFORM = transforms.Compose(
    [
        transforms.Resize(256),
        transforms.CenterCrop(224),
        transforms.ToTensor(),
        transforms.Normalize([0.485, 0.456, 0.406], [0.229, 0.224, 0.225]),
    ]
)


class Classifier(torch.nn.Module):
    def __init__(self) -> None:
        super().__init__()
        torch.manual_seed(1)
        self.backbone = timm.create_model("resnet18.a1_in1k", pretrained=True, num_classes=0)
        self.head = torch.nn.Linear(512, len(CLASSES))

    def forward(self, image: torch.Tensor) -> torch.Tensor:
        logits: torch.Tensor = self.head(self.backbone(image))
        return logits


def draw_image(random: np.random.Generator, width: int, height: int, label: int) -> Image.Image:
    """Blobs with grain, which compress about as well as a photograph. The tint gives the class."""
    blobs = random.integers(0, 180, (height // 16 + 1, width // 16 + 1, 3)) + TINTS[label]
    smooth = Image.fromarray(blobs.astype(np.uint8)).resize((width, height), Image.Resampling.BICUBIC)
    grain = random.integers(0, 12, (height, width, 1), dtype=np.int16)
    return Image.fromarray((np.asarray(smooth) + grain).clip(0, 255).astype(np.uint8))


def write_classes(folder: Path, count: int, width: int, height: int) -> None:
    random = np.random.default_rng(1)
    for name in CLASSES:
        (folder / name).mkdir(parents=True)
    for index in range(count):
        label = index % len(CLASSES)
        draw_image(random, width, height, label).save(folder / CLASSES[label] / f"{index:06}.jpg", quality=90)


def write_varied(folder: Path) -> None:
    """Writes images of all formats, color modes and orientations, each with torchvision's tensor beside it."""
    folder.mkdir()
    random = np.random.default_rng(2)
    kinds = [(extension, mode) for extension, modes in MODES.items() for mode in modes]
    for index in range(VARIED):
        extension, mode = kinds[index % len(kinds)]
        width, height = (int(side) for side in np.exp(random.uniform(np.log(40), np.log(1400), 2)))
        image = draw_image(random, width, height, index % len(CLASSES)).convert(mode)
        if mode.endswith("A"):
            image.putalpha(Image.linear_gradient("L").resize(image.size))
        exif = Image.Exif()
        if extension == "jpg":
            exif[ORIENTATION_TAG] = int(random.integers(1, 9))
        file = folder / f"{index}-{mode}.{extension}"
        image.save(file, exif=exif, progressive=bool(random.integers(2)))
        upright = ImageOps.exif_transpose(Image.open(file))
        TRANSFORM(upright.convert("RGB")).numpy().tofile(f"{file}.tensor")


def export(model: torch.nn.Module, side: int, file: Path) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    torch.onnx.export(
        model.eval(),
        (torch.zeros(2, 3, side, side),),
        file,
        dynamo=True,
        optimize=False,
        external_data=False,
        dynamic_shapes=({0: "batch"},),
    )


def main(root: Path) -> None:
    export(Classifier(), 224, root / "head/model.onnx")
    write_classes(root / "head/data/node", PHOTOGRAPHS, 500, 375)
    export(torch.nn.Flatten(), 224, root / "flatten.onnx")
    write_varied(root / "varied")
    small = torch.nn.Sequential(
        torch.nn.Conv2d(3, 8, 4, stride=4), torch.nn.ReLU(), torch.nn.Flatten(), torch.nn.Linear(2048, len(CLASSES))
    )
    for count in (5_000, 50_000):
        export(small, 64, root / f"{count}/model.onnx")
        write_classes(root / f"{count}/data/node", count, 80, 64)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
