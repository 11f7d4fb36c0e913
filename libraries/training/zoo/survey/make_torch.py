"""Writes FOLDER/torch/*.onnx and FOLDER/torch.jsonl: PyTorch exports and their reference training runs.

    pip install torch torchvision timm transformers onnx onnxscript && python make_torch.py FOLDER [MODEL...]

Both exporters run with the settings recommended in ../../README.md; small models also run without them (`alone`). Each line
records the losses of 10 full-batch SGD steps in float64, and PyTorch's own deviation in float32 or with rounded weights. If
that deviation grows with each step, as in deep random models, the learning rate is lowered.
"""
import copy
import warnings

import torch
import torch.nn.functional as F

from golden import BINARY, SOFTMAX, SQUARED, STEPS, configuration, labels, numbers, rows, steady, survey
from torch_catalogue import CATALOGUE, exporters

warnings.filterwarnings("ignore")
torch.set_num_threads(1)
torch.backends.mha.set_fastpath_enabled(False)
CRITERIA = {SOFTMAX: F.cross_entropy, BINARY: F.binary_cross_entropy_with_logits, SQUARED: F.mse_loss}


def without_randomness(model):
    """Disables random layers, because random numbers differ between frameworks."""
    for module in model.modules():
        if isinstance(module, (torch.nn.Dropout, torch.nn.Dropout2d)):
            module.p = 0.0
    return model


def exported(model, inputs, exporter, path):
    names = [f"x{index}" for index in range(len(inputs))]
    arguments = {"input_names": names, "output_names": ["y"]}
    is_default = exporter.endswith(" alone")
    if is_default:
        model.eval()
    if exporter.startswith("dynamo=False"):
        advised = {} if is_default else {"training": torch.onnx.TrainingMode.TRAINING, "do_constant_folding": False}
        torch.onnx.export(model, inputs, path, dynamo=False, dynamic_axes={name: {0: "batch"} for name in [*names, "y"]}, **advised, **arguments)
        return ""
    options = {"dynamo": True, "optimize": is_default, "external_data": False, "verbose": False, **arguments}
    try:
        batch = torch.export.Dim("batch", min=1, max=4096)
        torch.onnx.export(model, inputs, path, dynamic_shapes=[{0: batch} for _ in inputs], **options)
        return ""
    except Exception:
        torch.onnx.export(model, inputs, path, **options)
        return ", fixed batch"


def trained(model, inputs, y, loss, class_axis, rate):
    optimizer = torch.optim.SGD(model.parameters(), rate)
    losses = []
    for _ in range(STEPS):
        optimizer.zero_grad()
        output = model(*inputs)
        value = CRITERIA[loss](output.movedim(class_axis, 1) if loss == SOFTMAX else output, y)
        value.backward()
        optimizer.step()
        losses.append(float(value))
    return losses


def learning(model, inputs):
    model = copy.deepcopy(model)
    model(*inputs).sum().backward()
    return sum(p.numel() for p in model.parameters() if p.grad is not None)


def in_precision(dtype, model, inputs, y):
    convert = lambda value: value.to(dtype) if value.is_floating_point() else value
    return copy.deepcopy(model).to(dtype), [convert(x) for x in inputs], convert(y)


def rounded(model):
    """Simulates rounding, which can flip the gradient near a kink of Relu or a maximum."""
    model = copy.deepcopy(model).double()
    with torch.no_grad():
        for parameter in model.parameters():
            parameter.mul_(1 + 3e-7 * torch.randn_like(parameter))
    return model


def make(name, folder):
    build, samples, loss, rate, *rest = CATALOGUE[name]
    class_axis = rest[0] if rest else 1
    torch.manual_seed(sum(name.encode()))
    model = without_randomness(build()).float().train()
    given = samples()
    given = given if isinstance(given, tuple) else (given,)
    inputs = tuple(torch.tensor(x).float() if x.dtype == float else torch.tensor(x) for x in given)
    shape = copy.deepcopy(model)(*inputs).shape
    y = torch.tensor(labels(loss, shape, class_axis))
    ways = [(torch.float64, model), (torch.float32, model), (torch.float64, rounded(model))]
    rate, losses, own = steady(rate, lambda rate: [trained(*in_precision(*way, inputs, y), loss, class_axis, rate) for way in ways])
    for exporter in exporters(name):
        path = folder / f"{name}-{exporter[7:].replace(' ', '-')}.onnx"
        try:
            notes = exported(copy.deepcopy(model), inputs, exporter, str(path))
        except Exception as error:
            print(f"{name}: {exporter} does not export it: {str(error).strip().splitlines()[:1]}", flush=True)
            continue
        yield {"exporter": exporter + notes, "file": f"torch/{path.name}", "learning": learning(model, inputs), "own": own, "losses": losses,
               **configuration(loss, rate, len(y)), "x": numbers(rows(given)), "y": numbers(y)}


if __name__ == "__main__":
    survey("torch", CATALOGUE, make)
