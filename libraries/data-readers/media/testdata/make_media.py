"""Writes small media files, and expected.json with what torchvision and SciPy make of them.

Needs torch, torchvision, Pillow 13 and SciPy. Tests read only the results.
"""

import base64
import json
from pathlib import Path
from typing import Any

import numpy as np
import numpy.typing as npt
from PIL import Image, ImageCms, ImageOps
from scipy import signal
from torchvision.transforms import InterpolationMode, functional

HERE = Path(__file__).parent
RNG = np.random.default_rng(1)
IMAGENET = {"mean": [0.485, 0.456, 0.406], "std": [0.229, 0.224, 0.225]}
SQUARE = {"height": 8, "width": 8}
CROPPED = {**SQUARE, "resize": 9}

Case = dict[str, Any]


def noise(height: int, width: int, channels: int = 3) -> Image.Image:
    return Image.fromarray(RNG.integers(0, 256, (height, width, channels), dtype=np.uint8).squeeze())


def encode(values: npt.ArrayLike, dtype: str) -> str:
    return base64.b64encode(np.asarray(values).astype(dtype).tobytes()).decode()


def write_files() -> None:
    noise(19, 29).save(HERE / "wide.png")
    noise(31, 14).save(HERE / "tall.jpg", progressive=True)
    noise(5, 3).save(HERE / "tiny.tiff", compression="tiff_lzw")
    noise(12, 13).save(HERE / "lossy.webp")
    noise(12, 13, 4).save(HERE / "alpha.webp", lossless=True, exact=True)
    noise(11, 12, 4).save(HERE / "alpha.png")
    noise(11, 12, 2).save(HERE / "gray-alpha.png")
    noise(17, 12, 1).save(HERE / "gray.jpg")
    noise(12, 12).quantize(11).save(HERE / "palette.png", transparency=3)
    noise(12, 12, 1).convert("1").save(HERE / "bilevel.png")
    Image.frombytes("CMYK", (12, 10), noise(10, 12, 4).tobytes()).save(HERE / "cmyk.jpg")
    # Swapping two primaries gives a profile that would change every pixel.
    profile = ImageCms.ImageCmsProfile(ImageCms.createProfile("sRGB")).tobytes()
    swapped = profile.replace(b"rXYZ", b"____").replace(b"gXYZ", b"rXYZ").replace(b"____", b"gXYZ")
    noise(10, 10).save(HERE / "profile.jpg", icc_profile=swapped)
    for orientation in (5, 6):
        exif = Image.Exif()
        exif[0x0112] = orientation
        noise(10, 15).save(HERE / f"exif{orientation}.jpg", exif=exif)
    thermal = Image.fromarray(RNG.integers(7000, 9000, (13, 18), dtype=np.uint16))
    thermal.save(HERE / "thermal.png")
    thermal.save(HERE / "thermal.tiff")
    Image.fromarray(RNG.random((2, 2), dtype=np.float32)).save(HERE / "float.tiff")
    for name in ("animated.png", "animated.webp", "pages.tiff"):
        noise(2, 2).save(HERE / name, save_all=True, append_images=[noise(2, 2)])
    Image.fromarray(RNG.integers(0, 5, (23, 14), dtype=np.uint8)).save(HERE / "classes.png")


def transform(image: Image.Image, case: Case, mode: InterpolationMode) -> Any:
    size = [case["height"], case["width"]]
    if "resize" not in case:
        return functional.resize(image, size, mode)
    return functional.center_crop(functional.resize(image, case["resize"], mode), size)


def record_image(file: str, case: Case) -> Case:
    image = ImageOps.exif_transpose(Image.open(HERE / file))
    is_deep = case.get("bitDepth") == 16
    if not is_deep:
        image = image.convert("RGB").convert("L" if case.get("channels") == 1 else "RGB")
    resized = transform(image, case, InterpolationMode[case.get("interpolation", "Bilinear").upper()])
    return {"file": file, "image": case, "pixels": encode(resized, "<u2" if is_deep else "u1")}


def record_mask(file: str, case: Case) -> Case:
    resized = transform(Image.open(HERE / file), case, InterpolationMode.NEAREST)
    return {"file": file, "image": case, "pixels": encode(resized, "u1")}


def record_normalized() -> Case:
    image = transform(Image.open(HERE / "tall.jpg"), CROPPED, InterpolationMode.BILINEAR)
    tensor = functional.normalize(functional.to_tensor(image), IMAGENET["mean"], IMAGENET["std"])
    return {"file": "tall.jpg", "image": {"resize": 9, **IMAGENET}, "tensor": encode(tensor.numpy(), "<f4")}


def record_resampling(rate: int, target: int) -> Case:
    source = RNG.integers(-20000, 20000, 48 * rate // target)
    resampled = signal.resample_poly(source / 32768, target, rate)
    return {"from": rate, "to": target, "source": encode(source, "<i2"), "samples": encode(resampled, "<f4")}


def main() -> None:
    write_files()
    bicubic, gray = {"interpolation": "Bicubic"}, {"channels": 1}
    settings: list[Case] = [SQUARE, {**CROPPED, **bicubic}, {"height": 3, "width": 6, "resize": 7, **gray}]
    plain = ["lossy.webp", "alpha.webp", "alpha.png", "gray-alpha.png", "palette.png", "bilevel.png"]
    plain += ["cmyk.jpg", "profile.jpg", "exif5.jpg", "exif6.jpg", "wide.png", "tall.jpg"]
    images = [(file, case) for file in ("wide.png", "tall.jpg", "tiny.tiff", "gray.jpg") for case in settings]
    images += [(file, CROPPED) for file in plain]
    images += [("thermal.png", {**CROPPED, **gray, "bitDepth": 16})]
    images += [("thermal.tiff", {**SQUARE, **gray, **bicubic, "bitDepth": 16})]
    masks = [(file, case) for file in ("classes.png", "palette.png", "bilevel.png") for case in (SQUARE, CROPPED)]
    rates = [(44100, 16000), (48000, 8000), (8000, 16000), (8000, 11025), (22051, 16000)]
    expected = {
        "images": [record_image(*each) for each in images],
        "masks": [record_mask(*each) for each in masks],
        "normalized": record_normalized(),
        "resampled": [record_resampling(*each) for each in rates],
    }
    (HERE / "expected.json").write_text(json.dumps(expected, indent=2) + "\n")


if __name__ == "__main__":
    main()
