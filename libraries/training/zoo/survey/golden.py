"""Shared helpers for the survey scripts: samples, labels, and the JSON lines that run.ts reads."""
import json
import pathlib
import sys
import time
import traceback

import numpy

STEPS = 10
SOFTMAX, SQUARED, BINARY = "SoftmaxCrossEntropy", "MeanSquaredError", "BinaryCrossEntropy"
random = numpy.random.default_rng(0)


def measurements(count, *shape):
    """Multiples of 1/16: exact in float32, and short to write."""
    return random.integers(-32, 33, (count, *shape)) / 16


def tokens(high, count, *shape):
    return random.integers(0, high, (count, *shape))


def labels(loss, shape, class_axis=1):
    """@param shape of the model's output"""
    if loss == SOFTMAX:
        rest = [size for axis, size in enumerate(shape) if axis != class_axis % len(shape)]
        return random.integers(0, shape[class_axis], rest)
    return random.integers(0, 2, shape) * 1.0 if loss == BINARY else random.integers(-16, 17, shape) / 16


def numbers(values):
    return [float(f"{value:.8g}") for value in numpy.asarray(values, dtype=float).flatten().tolist()]


def steady(rate, train):
    """Lowers the learning rate until training is numerically stable. In deep, randomly initialized models, rounding errors
    can grow with each step until runs cannot be compared.

    @param train returns the float64 losses and the losses under other rounding
    """
    for slower in (1, 10, 100):
        losses, *others = train(rate / slower)
        own = max(abs(a - b) for other in others for a, b in zip(losses, other))
        if own < 1e-5:
            break
    return rate / slower, losses, own


def configuration(loss, rate, count, **more):
    return {"configuration": {"loss": {"type": loss}, "optimizer": {"type": "SGD"}, "batchSize": count, **more}, "learningRate": rate}


def rows(inputs):
    """Concatenates several inputs into one row per sample."""
    return numpy.concatenate([numpy.asarray(x, dtype=float).reshape(len(x), -1) for x in inputs], 1)


def survey(framework, catalogue, make):
    """python make_FRAMEWORK.py DIR [MODEL...]: appends the models that are missing from DIR/FRAMEWORK.jsonl.

    @param make returns the lines for a model, one per exported file
    """
    folder = pathlib.Path(sys.argv[1])
    (folder / framework).mkdir(parents=True, exist_ok=True)
    path = folder / f"{framework}.jsonl"
    there = {json.loads(line)["model"] for line in path.read_text().splitlines()} if path.exists() else set()
    global random
    for name in sys.argv[2:] or [name for name in catalogue if name not in there]:
        started, random = time.time(), numpy.random.default_rng(sum(name.encode()))
        try:
            lines = list(make(name, folder / framework))
        except Exception as error:
            traceback.print_exc(limit=-3, file=sys.stderr)
            print(f"{name}: no file: {str(error).splitlines()[:1]}", flush=True)
            continue
        with path.open("a") as file:
            file.writelines(json.dumps({"model": name, **line}, separators=(",", ":")) + "\n" for line in lines)
        print(f"{name}: {[line['exporter'] for line in lines]}, {time.time() - started:.0f} s", flush=True)
