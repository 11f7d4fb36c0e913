"""Writes FOLDER/sklearn/*.onnx and FOLDER/sklearn.jsonl: skl2onnx exports and their reference training runs.

    pip install scikit-learn skl2onnx && python make_sklearn.py FOLDER [MODEL...]
"""
import copy
import warnings

import numpy
from skl2onnx import convert_sklearn
from skl2onnx.common.data_types import FloatTensorType
from skl2onnx.helpers.onnx_helper import select_model_inputs_outputs
from sklearn.ensemble import RandomForestClassifier
from sklearn.linear_model import SGDClassifier
from sklearn.neural_network import MLPClassifier, MLPRegressor
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

from golden import BINARY, SOFTMAX, SQUARED, STEPS, configuration, measurements, numbers, survey

warnings.filterwarnings("ignore")
COUNT, FEATURES, RATE = 24, 6, 0.05
HOW = dict(solver="sgd", momentum=0, alpha=0, batch_size=COUNT, shuffle=False, random_state=1, max_iter=1)
CATALOGUE = {
    "mlp-tanh": (lambda: MLPClassifier((8, 8), activation="tanh", learning_rate_init=RATE, **HOW), SOFTMAX, 3),
    "mlp-logistic": (lambda: MLPClassifier((8,), activation="logistic", learning_rate_init=RATE, **HOW), SOFTMAX, 4),
    "mlp-binary": (lambda: MLPClassifier((8, 4), learning_rate_init=RATE, **HOW), BINARY, 2),
    # scikit-learn minimizes half the squared error.
    "mlp-regressor": (lambda: MLPRegressor(hidden_layer_sizes=(8, 4), learning_rate_init=2 * RATE, **HOW), SQUARED, 0),
    # Expected to be rejected, because their operators have no gradient.
    "scaled-mlp": (lambda: make_pipeline(StandardScaler(), MLPClassifier((8,), **HOW)), SOFTMAX, 3),
    "forest": (lambda: RandomForestClassifier(5, max_depth=3), SOFTMAX, 3),
    "sgd-classifier": (lambda: SGDClassifier(loss="log_loss"), SOFTMAX, 3),
    "scaled-regressor": (lambda: make_pipeline(StandardScaler(), MLPRegressor(hidden_layer_sizes=(8,), **HOW)), SQUARED, 0),
}


def trained(model, x, y):
    # Reset the optimizer state, so that training starts fresh from the exported weights.
    del model._optimizer
    losses = []
    for _ in range(STEPS):
        model.partial_fit(x, y)
        losses.append(float(model.loss_))
    return numpy.array(losses)


def make(name, folder):
    build, loss, classes = CATALOGUE[name]
    x, model = measurements(COUNT, FEATURES), build()
    y = numpy.arange(COUNT) % classes if classes else numpy.round(numpy.tanh(x[:, 0] - x[:, 1]) * 16) / 16
    single = isinstance(model, (MLPClassifier, MLPRegressor))
    if single:
        model.partial_fit(x, y, **({"classes": numpy.unique(y)} if classes else {}))
    else:
        model.fit(x, y)
    options = {id(model): {"zipmap": False}} if classes else None
    proto = convert_sklearn(model, initial_types=[("x", FloatTensorType([None, FEATURES]))], target_opset=18, options=options)
    if loss == BINARY:
        proto = select_model_inputs_outputs(proto, outputs=["out_activations_result"])
    path = folder / f"{name}.onnx"
    path.write_bytes(proto.SerializeToString())
    output = {"output": "probabilities"} if loss == SOFTMAX else {}
    losses, learning = [], 0
    if single:
        learning = sum(value.size for value in (*model.coefs_, *model.intercepts_))
        losses = trained(copy.deepcopy(model), x, y) * (2 if loss == SQUARED else 1)
    yield {"exporter": "skl2onnx", "file": f"sklearn/{path.name}", "learning": learning, "own": 0, "losses": numbers(losses),
           **configuration(loss, RATE, COUNT, **output), "x": numbers(x), "y": numbers(y)}


survey("sklearn", CATALOGUE, make)
