"""Tests tributary_fl.torch.export, also with the built-in engine."""

import copy
import json
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import onnx
import onnxruntime
import pytest
import torch
import torch.nn.functional as F
from cases import CASES, Function, TwoInputs
from torch import Tensor, nn
from tributary_fl import ModelMismatch
from tributary_fl.torch import ExportError, export, load

STEPS, LEARNING_RATE = 5, 0.2
LABELS = torch.tensor([0, 1, 2, 0, 1, 2, 2, 2])


def create(case: str, seed: int = 1) -> tuple[nn.Module, Tensor]:
    torch.manual_seed(seed)
    return CASES[case]()


def draw_batch(example: Tensor) -> Tensor:
    shape, generator = (len(LABELS), *example.shape[1:]), torch.Generator().manual_seed(3)
    if example.is_floating_point():
        return torch.randn(shape, generator=generator)
    return torch.randint(3, shape, generator=generator)


def predict(file: Path, x: Tensor) -> np.ndarray:
    session = onnxruntime.InferenceSession(file)
    return session.run(None, {session.get_inputs()[0].name: x.numpy()})[0]


def train_builtin(file: Path, x: Tensor) -> Path:
    samples, out = file.with_suffix(".json"), file.with_suffix(".trained.onnx")
    settings = {"x": x.flatten().tolist(), "y": LABELS.tolist(), "steps": STEPS, "learningRate": LEARNING_RATE}
    samples.write_text(json.dumps(settings))
    command: list[str | Path] = ["node", Path(__file__).with_name("train.ts"), file, samples, out]
    assert json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE, timeout=300).stdout) == []
    return out


def train_pytorch(model: nn.Module, x: Tensor) -> None:
    """Leaves dropout off, whose random masks differ between the engines."""
    for module in model.modules():
        module.training = isinstance(module, nn.BatchNorm2d)
    optimizer = torch.optim.SGD(model.parameters(), LEARNING_RATE)
    for _ in range(STEPS):
        optimizer.zero_grad()
        F.cross_entropy(model(x), LABELS).backward()
        optimizer.step()


def loop_over_batch(y: Tensor) -> Tensor:
    return torch.stack([row.flip(0) for row in y])


def read_metadata(file: Path) -> dict[str, Any]:
    return json.loads({entry.key: entry.value for entry in onnx.load(file).metadata_props}["tributary.tensors"])


@pytest.fixture(scope="module")
def convolutional(tmp_path_factory: pytest.TempPathFactory) -> Path:
    file = tmp_path_factory.mktemp("export") / "model.onnx"
    export(*create("convolutional"), file)
    return file


@pytest.mark.parametrize("case", CASES)
def test_builtin_engine_trains_like_pytorch(case: str, tmp_path: Path, record_property: Callable[..., None]) -> None:
    (model, example), (loaded, _) = create(case), create(case, seed=2)
    export(model, example, tmp_path / "model.onnx", dropout=False)
    onnx.checker.check_model(tmp_path / "model.onnx", full_check=True)
    x = draw_batch(example)
    version = train_builtin(tmp_path / "model.onnx", x)
    load(loaded, version)
    train_pytorch(model, x)

    # PyTorch's running variance is the sample variance, and the engine does not count batches.
    names = [name for name in model.state_dict() if not name.endswith(("running_var", "num_batches_tracked"))]
    difference = max((model.state_dict()[name] - loaded.state_dict()[name]).abs().max().item() for name in names)
    record_property("difference", difference)
    assert difference < 1e-5
    np.testing.assert_allclose(predict(version, x), loaded.eval()(x).detach(), atol=1e-5)


def test_file_records_every_tensor(convolutional: Path) -> None:
    model, _ = create("convolutional")
    assert read_metadata(convolutional) == {
        "version": 1,
        "names": list(model.state_dict()),
        "frozen": ["stem.weight", "stem.bias"],
        "buffers": ["mean", "body.1.running_mean", "body.1.running_var", "body.1.num_batches_tracked"],
    }
    stored = {each.name: onnx.numpy_helper.to_array(each) for each in onnx.load(convolutional).graph.initializer}
    for name, tensor in model.state_dict().items():
        np.testing.assert_array_equal(stored[name], tensor.numpy(), strict=True)


def test_file_has_no_local_paths(convolutional: Path) -> None:
    assert [text for text in (b".py", b"site-packages", b"stack_trace") if text in convolutional.read_bytes()] == []


def test_dropout_trains_but_does_not_predict(convolutional: Path) -> None:
    (model, example), (loaded, _) = create("convolutional"), create("convolutional")
    x = draw_batch(example)
    assert [node.op_type for node in onnx.load(convolutional).graph.node].count("Dropout") == 2
    np.testing.assert_allclose(predict(convolutional, x), model.eval()(x).detach(), atol=1e-5)
    load(loaded, train_builtin(convolutional, x))
    train_pytorch(model, x)
    assert (model.head.weight - loaded.head.weight).abs().max() > 1e-3


def test_wrapped_model_is_unchanged(convolutional: Path, tmp_path: Path) -> None:
    model, example = create("convolutional")
    model.stem.eval()
    before, random = copy.deepcopy(model), torch.get_rng_state()
    export(torch.compile(nn.DataParallel(model), backend="eager"), example, tmp_path / "model.onnx")
    assert read_metadata(tmp_path / "model.onnx") == read_metadata(convolutional)
    assert [each.training for each in model.modules()] == [each.training for each in before.modules()]
    torch.testing.assert_close(model.state_dict(), before.state_dict(), rtol=0, atol=0)
    assert torch.equal(torch.get_rng_state(), random)


def test_buffer_that_forward_changes_is_restored(tmp_path: Path) -> None:
    class Counting(nn.Linear):
        def forward(self, x: Tensor) -> Tensor:
            self.calls.add_(1)
            return super().forward(x)

    model = Counting(4, 3)
    model.register_buffer("calls", torch.tensor(7))
    export(model, torch.randn(1, 4), tmp_path / "model.onnx")
    assert model.calls == 7
    load(model, tmp_path / "model.onnx")
    assert model.calls == 7


@pytest.mark.parametrize(
    ("options", "inputs", "outputs"),
    [
        ({}, ["left", "right"], ["scores", "same", "echo"]),
        ({"input_names": ["a", "linear"], "output_names": ["mul", "y", "z"]}, ["a", "linear"], ["mul", "y", "z"]),
    ],
)
def test_names_several_inputs_and_outputs(options: Any, inputs: list[str], outputs: list[str], tmp_path: Path) -> None:
    example = {"right": torch.randn(5, 4), "left": torch.randn(5, 4)}
    export(TwoInputs(), example, tmp_path / "model.onnx", **options)
    session = onnxruntime.InferenceSession(tmp_path / "model.onnx")
    assert [(each.name, each.shape) for each in session.get_inputs()] == [(name, ["batch", 4]) for name in inputs]
    assert [each.name for each in session.get_outputs()] == outputs


def test_keeps_a_fixed_batch_on_request(tmp_path: Path) -> None:
    export(Function(loop_over_batch), torch.randn(5, 4), tmp_path / "model.onnx", dynamic_batch=False)
    assert onnxruntime.InferenceSession(tmp_path / "model.onnx").get_inputs()[0].shape == [5, 4]


@pytest.mark.parametrize(
    ("model", "message"),
    [
        (nn.Sequential(nn.Linear(4, 3), nn.AlphaDropout(0.5)), "without the dropout of 1;"),
        (Function(lambda y: y + torch.randn_like(y)), "only the shapes of its outputs"),
    ],
)
def test_warns(model: nn.Module, message: str, tmp_path: Path) -> None:
    with pytest.warns(UserWarning, match=message):
        export(model, torch.randn(1, 4), tmp_path / "model.onnx")


def smoothed_loss(y: Tensor) -> Tensor:
    return F.cross_entropy(10 * y, y.argmax(1), reduction="none", label_smoothing=0.5)


@pytest.mark.parametrize(
    ("model", "example", "options", "error", "message"),
    [
        (Function(smoothed_loss), torch.randn(2, 4), {}, ExportError, "output output differs from PyTorch's"),
        (Function(loop_over_batch), torch.randn(2, 4), {}, ExportError, "fixes the batch size"),
        (Function(lambda y: (y, 3)), torch.randn(2, 4), {}, ExportError, "forward returns a int"),
        (nn.Conv1d(1, 1, 1).double(), torch.randn(1, 1, 2).double(), {}, ExportError, "ONNX Runtime cannot run"),
        (nn.Linear(4, 3), np.zeros((1, 4)), {}, TypeError, "input is a ndarray"),
        (nn.Linear(4, 3), torch.randn(0, 4), {}, ValueError, r"input \[0, 4\]; expected the same batch"),
        (nn.Bilinear(4, 4, 3), (torch.randn(1, 4), torch.randn(2, 4)), {}, ValueError, "expected the same batch"),
        (nn.Linear(4, 3), torch.randn(1, 4), {"input_names": "x"}, ValueError, "expected a list of 1"),
        (nn.Linear(4, 3), torch.randn(1, 4), {"output_names": ["bias"]}, ValueError, "bias names two"),
        (nn.LazyLinear(3), torch.randn(1, 4), {}, ValueError, "weight has no values yet"),
    ],
)
def test_rejects_and_writes_nothing(
    model: nn.Module, example: Any, options: Any, error: type[Exception], message: str, tmp_path: Path
) -> None:
    with pytest.raises(error, match=message):
        export(model, example, tmp_path / "model.onnx", **options)
    assert model.training
    assert list(tmp_path.iterdir()) == []


def test_load_rejects_pytorchs_default_export(tmp_path: Path) -> None:
    model, example = create("convolutional")
    torch.onnx.export(model.eval(), (example,), tmp_path / "model.onnx")
    with pytest.raises(ModelMismatch, match=r"lacks \d+ of the model's 14 tensors \(.*body.1.weight"):
        load(model, tmp_path / "model.onnx")


def test_load_rejects_the_file_of_a_larger_model(convolutional: Path) -> None:
    model, _ = create("convolutional")
    del model.unused
    with pytest.raises(ModelMismatch, match="has unused.weight, unused.bias, which the model lacks"):
        load(model, convolutional)


def test_load_rejects_separately_trained_copies(convolutional: Path, tmp_path: Path) -> None:
    proto = onnx.load(convolutional)
    proto.graph.initializer.append(onnx.numpy_helper.from_array(np.zeros(3, np.float32), "head.bias.14.2"))
    onnx.save(proto, tmp_path / "model.onnx")
    with pytest.raises(ModelMismatch, match="separately trained copies of head.bias"):
        load(create("convolutional")[0], tmp_path / "model.onnx")
