"""Writes FOLDER/tensorflow/*.onnx and FOLDER/tensorflow.jsonl: tf2onnx and Keras exports and their reference training runs.

    pip install tensorflow-cpu keras tf2onnx onnx && python make_tensorflow.py FOLDER [MODEL...]

Biases and scales start at random values, as in ../make_tensorflow.py. Models with BatchNormalization are exported the usual
way, which folds the statistics into the convolutions; `tributary model inspect` should report that.
"""
import os

os.environ |= {"TF_CPP_MIN_LOG_LEVEL": "3", "CUDA_VISIBLE_DEVICES": "", "TF_ENABLE_ONEDNN_OPTS": "0"}

import keras
import numpy
import tensorflow as tf
import tf2onnx

import golden
from golden import BINARY, SOFTMAX, SQUARED, STEPS, configuration, labels, measurements, numbers, steady, survey, tokens

L, COUNT = keras.layers, 4
TF2ONNX, KERAS = "tf2onnx", "Keras"
sequences = lambda *shape: lambda: measurements(COUNT, *shape)
words = lambda high, *shape: lambda: tokens(high, COUNT, *shape)


def application(build, size=32, **options):
    return lambda: build(input_shape=(size, size, 3), weights=None, classes=5, **options)


def text_cnn():
    x = L.Input((12,), dtype="int32")
    e = L.Embedding(100, 16)(x)
    parts = [L.GlobalMaxPooling1D()(L.Conv1D(8, k, activation="relu")(e)) for k in (3, 4, 5)]
    return keras.Model(x, L.Dense(4, activation="softmax")(L.Concatenate()(parts)))


def attention():
    x = L.Input((16, 4))
    h = L.Dense(8)(x)
    h = L.LayerNormalization()(h + L.MultiHeadAttention(2, 4)(h, h))
    return keras.Model(x, L.Dense(2)(L.GlobalAveragePooling1D()(L.LayerNormalization()(h + L.Dense(8, activation="relu")(h)))))


def unet():
    """Outputs softmax probabilities with the classes on the last axis."""
    conv = lambda n: L.Conv2D(n, 3, padding="same", activation="relu")
    x = L.Input((16, 16, 3))
    one = conv(8)(x)
    up = L.Conv2DTranspose(8, 2, 2)(conv(16)(L.MaxPooling2D()(one)))
    return keras.Model(x, L.Conv2D(4, 1, activation="softmax")(conv(8)(L.Concatenate()([one, up]))))


def squeeze_excitation():
    x = L.Input((12, 12, 3))
    h = L.Conv2D(8, 3, activation="swish")(x)
    scale = L.Dense(8, activation="sigmoid")(L.Dense(2, activation="relu")(L.GlobalAveragePooling2D(keepdims=True)(h)))
    return keras.Model(x, L.Dense(3)(L.Flatten()(L.Multiply()([h, scale]))))


def wide_and_deep():
    x = L.Input((8,))
    return keras.Model(x, L.Dense(1, activation="sigmoid")(L.Concatenate()([x, L.Dense(8, activation="relu")(L.Dense(8, activation="silu")(x))])))


CATALOGUE = {
    "keras-text-cnn": (text_cnn, words(100, 12), SOFTMAX, 0.1, KERAS),
    "keras-lstm-forecaster": (lambda: keras.Sequential([L.Input((12, 4)), L.LSTM(8, return_sequences=True), L.LSTM(8), L.Dense(2)]),
                              sequences(12, 4), SQUARED, 0.1, KERAS),
    "keras-gru-classifier": (lambda: keras.Sequential([L.Input((6, 4)), L.GRU(8), L.Dense(3, activation="softmax")]), sequences(6, 4), SOFTMAX, 0.1, TF2ONNX),
    "keras-bilstm-tagger": (lambda: keras.Sequential([L.Input((9,), dtype="int32"), L.Embedding(30, 8), L.Bidirectional(L.LSTM(6, return_sequences=True)),
                                                      L.TimeDistributed(L.Dense(5))]), words(30, 9), SOFTMAX, 0.1, TF2ONNX),
    # Expected to be rejected, because it has a softmax per time step.
    "keras-time-distributed": (lambda: keras.Sequential([L.Input((5, 4)), L.TimeDistributed(L.Dense(3, activation="softmax"))]), sequences(5, 4), SOFTMAX, 0.1, KERAS),
    "keras-gru-tagger": (lambda: keras.Sequential([L.Input((5, 4)), L.GRU(6, return_sequences=True), L.Dense(3, activation="softmax")]),
                         sequences(5, 4), SOFTMAX, 0.1, KERAS),
    "keras-transformer": (attention, sequences(16, 4), SQUARED, 0.05, KERAS),
    "keras-u-net": (unet, sequences(16, 16, 3), SOFTMAX, 0.05, TF2ONNX),
    "keras-autoencoder": (lambda: keras.Sequential([L.Input((16, 16, 1)), L.Conv2D(4, 3, 2, "same", activation="relu"),
                                                    L.Conv2DTranspose(4, 3, 2, "same", activation="relu"), L.Conv2D(1, 3, padding="same", activation="sigmoid")]),
                          sequences(16, 16, 1), SQUARED, 0.3, KERAS),
    "keras-squeeze-excitation": (squeeze_excitation, sequences(12, 12, 3), SOFTMAX, 0.02, TF2ONNX),
    "keras-wide-and-deep": (wide_and_deep, sequences(8), BINARY, 0.1, TF2ONNX),
    "keras-separable": (lambda: keras.Sequential([L.Input((16, 16, 3)), L.SeparableConv2D(8, 3, activation="relu"), L.AveragePooling2D(2),
                                                  L.SeparableConv2D(12, 3, activation="leaky_relu"), L.GlobalMaxPooling2D(), L.Dense(3)]),
                        sequences(16, 16, 3), SOFTMAX, 0.05, KERAS),
    "keras-mobilenet": (application(keras.applications.MobileNet, alpha=0.25), sequences(32, 32, 3), SOFTMAX, 0.01, TF2ONNX),
    "keras-mobilenet-v3": (application(keras.applications.MobileNetV3Small, minimalistic=True), sequences(32, 32, 3), SOFTMAX, 0.01, KERAS),
    "keras-efficientnet": (application(keras.applications.EfficientNetB0), sequences(32, 32, 3), SOFTMAX, 0.01, TF2ONNX),
}


def built(name, floatx, weights=None):
    keras.config.set_floatx(floatx)
    keras.utils.set_random_seed(len(name))
    model = CATALOGUE[name][0]()
    if weights is None:
        noise = lambda value: numpy.float32(golden.random.normal(0, 0.1, value.shape))
        # Freezing would remove biases of 0 and scales of 1. Variances must stay positive.
        weights = [value + (abs(noise(value)) if value.all() else noise(value)) if numpy.ptp(value) == 0 else value
                   for value in model.get_weights()]
    model.set_weights(weights)
    return model


def exported(model, exporter, path):
    kind = "int32" if "int" in str(model.inputs[0].dtype) else "float32"
    if exporter == KERAS:
        model.export(path, format="onnx", verbose=False, input_signature=[keras.InputSpec(dtype=kind, shape=(None, *model.input_shape[1:]), name="x")])
        return
    signature = (tf.TensorSpec((None, *model.input_shape[1:]), kind, name="x"),)
    function = tf.function(lambda x: model(x, training=False), input_signature=signature)
    tf2onnx.convert.from_function(function, input_signature=signature, opset=18, output_path=path)


def criterion(loss, model):
    activation = getattr(getattr(model.layers[-1], "layer", model.layers[-1]), "activation", None)
    logits = activation in (None, keras.activations.linear)
    if loss == SQUARED:
        return keras.losses.MeanSquaredError()
    kind = keras.losses.SparseCategoricalCrossentropy if loss == SOFTMAX else keras.losses.BinaryCrossentropy
    return kind(from_logits=logits)


def times(variable):
    """The ONNX LSTM has two biases where Keras has one. Both are trained, so their sum moves twice as far."""
    return 2 if "lstm_cell/bias" in variable.path else 1


def trained(model, x, y, loss, rate):
    compute, updates, losses = criterion(loss, model), keras.optimizers.SGD(rate), []
    for _ in range(STEPS):
        with tf.GradientTape() as tape:
            value = compute(y, model(x, training=True))
        gradients = tape.gradient(value, model.trainable_variables)
        updates.apply([g * times(v) if times(v) != 1 else g for g, v in zip(gradients, model.trainable_variables)], model.trainable_variables)
        losses.append(float(value))
    return losses


def make(name, folder):
    _, samples, loss, rate, exporter = CATALOGUE[name]
    x, small = samples(), built(name, "float32")
    weights, path = small.get_weights(), folder / f"{name}.onnx"
    exported(small, exporter, str(path))
    y = labels(loss, small(x).shape, -1)
    train = lambda kind, rate: trained(built(name, kind, weights), x, y, loss, rate)
    rate, losses, own = steady(rate, lambda rate: [train("float64", rate), train("float32", rate)])
    learning = sum(int(numpy.prod(v.shape)) * times(v) for v in small.trainable_variables)
    yield {"exporter": exporter, "file": f"tensorflow/{path.name}", "learning": learning, "own": own, "losses": losses,
           **configuration(loss, rate, COUNT), "x": numbers(x), "y": numbers(y)}


survey("tensorflow", CATALOGUE, make)
