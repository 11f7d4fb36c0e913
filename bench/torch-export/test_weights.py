"""Tests save, load and the task helpers of tributary_fl.torch."""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import safetensors.torch
import torch
import tributary_fl
from cases import Convolutional, Tied
from torch import nn
from tributary_fl import ModelMismatch
from tributary_fl.torch import get_parameters, load, save, set_parameters


@pytest.fixture
def file(tmp_path: Path) -> Path:
    return tmp_path / "model.safetensors"


def read_metadata(file: Path) -> dict[str, Any]:
    with safetensors.safe_open(file, "pt") as opened:
        return json.loads(opened.metadata()["tributary.tensors"])


def assert_same(left: nn.Module, right: nn.Module) -> None:
    torch.testing.assert_close(left.state_dict(), right.state_dict(), rtol=0, atol=0)


@pytest.mark.parametrize("as_state_dict", [False, True])
def test_saves_tied_transposed_bfloat16(as_state_dict: bool, file: Path) -> None:
    model, loaded = Tied().bfloat16(), Tied().bfloat16()
    model.mix.weight.data = model.mix.weight.data.T
    save(model.state_dict() if as_state_dict else nn.DataParallel(model), file)
    names = ["embed.weight", "mix.weight", "mix.bias", "head.weight"]
    assert read_metadata(file) == {"version": 1, "names": names, "tied": {"head.weight": "embed.weight"}}
    stored = safetensors.torch.load_file(file)
    assert {name: each.dtype for name, each in stored.items()} == dict.fromkeys(names[:3], torch.bfloat16)
    load(loaded, file)
    assert_same(loaded, model)


def test_plain_save_finds_the_ties_of_a_state_dict(file: Path) -> None:
    tensors = Tied().bfloat16().state_dict()
    tributary_fl.save(tensors, file)
    assert read_metadata(file)["tied"] == {"head.weight": "embed.weight"}
    tributary_fl.save([each.numpy() for each in Tied().state_dict().values()], file)
    assert read_metadata(file)["tied"] == {"3": "0"}


def test_views_of_one_storage_and_empty_tensors_are_not_tied(file: Path) -> None:
    whole = torch.arange(4.0).reshape(2, 2)
    tensors = {"whole": whole, "transposed": whole.T, "row": whole[0], "a": torch.empty(0), "b": torch.empty(0)}
    save(tensors, file)
    torch.testing.assert_close(safetensors.torch.load_file(file), tensors)


def test_trainable_tensors_load_only_on_request(file: Path) -> None:
    model, loaded = Convolutional(), Convolutional()
    stem = loaded.stem.weight.clone()
    save(model, file, trainable_only=True)
    assert read_metadata(file)["names"] == [name for name, each in model.named_parameters() if each.requires_grad]
    with pytest.raises(ModelMismatch, match="lacks 5 of the model's 14 tensors.*pass trainable_only=True"):
        load(loaded, file)
    assert not torch.equal(loaded.head.weight, model.head.weight)
    load(loaded, file, trainable_only=True)
    assert torch.equal(loaded.head.weight, model.head.weight)
    assert torch.equal(loaded.stem.weight, stem)
    with pytest.raises(ModelMismatch, match=r"\(stem.weight, stem.bias\); freeze them"):
        load(loaded.requires_grad_(True), file, trainable_only=True)


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"extra": torch.zeros(1)}, "has extra, which the model lacks"),
        ({"mix.bias": torch.zeros(1)}, r"mix.bias is torch.float32 \[1\] in .*, but torch.float32 \[4\] in the model"),
        ({"mix.bias": torch.zeros(4, dtype=torch.int8)}, "mix.bias is torch.int8"),
        ({"head.weight": torch.zeros(3, 4)}, "are tied in the model, but differ"),
    ],
)
def test_mismatch_leaves_the_model_unchanged(change: dict[str, torch.Tensor], message: str, file: Path) -> None:
    model = Tied()
    before = {name: each.clone() for name, each in model.state_dict().items()}
    safetensors.torch.save_file({name: each + 1 for name, each in before.items()} | change, file)
    with pytest.raises(ModelMismatch, match=message):
        load(model, file)
    torch.testing.assert_close(model.state_dict(), before, rtol=0, atol=0)


def test_load_rejects_other_formats(file: Path) -> None:
    torch.save(Tied().state_dict(), file)
    with pytest.raises(ValueError, match="neither an ONNX nor a safetensors file"):
        load(Tied(), file)


@pytest.mark.parametrize(
    ("source", "trainable_only", "message"),
    [
        ({"epoch": 3}, False, "epoch is a int"),
        ({"a": torch.eye(2).to_sparse()}, False, "a is sparse"),
        ({"a": torch.eye(2)}, True, "trainable_only needs the model"),
        (Tied().requires_grad_(False), True, "no trainable tensors"),
    ],
)
def test_save_rejects(source: Any, trainable_only: bool, message: str, file: Path) -> None:
    with pytest.raises((TypeError, ValueError), match=message):
        save(source, file, trainable_only=trainable_only)


def test_parameters_pass_through_a_task_as_float32() -> None:
    model, other = Tied().bfloat16(), Tied().bfloat16()
    arrays = get_parameters(nn.DataParallel(model), model.state_dict())
    assert {each.dtype.name for each in arrays.values()} == {"float32"}
    set_parameters(other, arrays)
    assert_same(other, model)
    with pytest.raises(ModelMismatch, match="the model lacks other"):
        get_parameters(model, ["other"])
    del arrays["mix.bias"]
    with pytest.raises(ModelMismatch, match=r"\(mix.bias\); they would train without being merged"):
        set_parameters(other, arrays)


def test_a_float8_buffer_passes_through_a_task_as_float32() -> None:
    model, other = nn.Module(), nn.Module()
    model.register_buffer("scale", torch.tensor([1.5]).to(torch.float8_e4m3fn))
    other.register_buffer("scale", torch.zeros(1).to(torch.float8_e4m3fn))
    set_parameters(other, get_parameters(model, ["scale"]))
    assert get_parameters(other, ["scale"])["scale"].tolist() == [1.5]


def test_names_pytorch_if_it_is_missing() -> None:
    code = "import sys; sys.modules['torch'] = None; import tributary_fl.torch"
    result = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, timeout=60)
    assert "tributary_fl.torch needs PyTorch: pip install torch" in result.stderr
