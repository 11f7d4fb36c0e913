"""Records small Keras models as .tflite files, converted in the ways that users convert them.

    python make_models.py [NAME...]   # writes into this directory

Needs tensorflow-cpu. The models are untrained on purpose: the converter then merges and drops their zero biases.
"""

import gzip
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import keras
import numpy as np
import tensorflow as tf
from keras import layers

Tensor = Any
MODELS: dict[str, Callable[[], Any]] = {}


def model(build: Callable[[], Any]) -> Callable[[], Any]:
    MODELS[build.__name__.replace("_", "-")] = build
    return build


def chain(
    shape: tuple[int | None, ...], *steps: Callable[[Tensor], Tensor], dtype: str = "float32"
) -> Any:
    x = source = keras.Input(shape, name="x", dtype=dtype)
    for step in steps:
        x = step(x)
    return keras.Model(source, x)


def conv_norm(
    x: Tensor, filters: int, size: int, strides: int = 1, activation: Any = "relu"
) -> Tensor:
    x = layers.Conv2D(filters, size, strides, padding="same", use_bias=False)(x)
    return layers.Activation(activation)(layers.BatchNormalization()(x))


def classify(x: Tensor) -> Tensor:
    return layers.Dense(3, activation="softmax")(layers.GlobalAveragePooling2D()(x))


@model
def mlp() -> Any:
    hidden = [
        layers.Dense(8, activation="relu"),
        layers.Dropout(0.1),
        layers.Dense(8, activation="tanh"),
    ]
    return chain((4,), *hidden, layers.Dense(3, activation="softmax"))


@model
def regression() -> Any:
    normalize = layers.Normalization(
        mean=[0.1, 0.2, 0.3, 0.4], variance=[1.0, 2.0, 3.0, 4.0]
    )
    hidden = [
        layers.Dense(8),
        layers.LeakyReLU(0.1),
        layers.BatchNormalization(),
        layers.Dense(8, activation="elu"),
    ]
    return chain(
        (4,), normalize, *hidden, layers.Dense(8), layers.PReLU(), layers.Dense(1)
    )


@model
def autoencoder() -> Any:
    return chain(
        (4,),
        layers.Dense(6, activation="swish"),
        layers.Dense(2, activation="selu"),
        layers.Dense(4),
    )


@model
def cnn() -> Any:
    first = [layers.Conv2D(4, 3, activation="relu"), layers.MaxPooling2D()]
    second = [
        layers.Conv2D(4, 3, padding="same", activation="relu"),
        layers.AveragePooling2D(2, padding="same"),
    ]
    return chain(
        (16, 16, 3),
        *first,
        *second,
        layers.Flatten(),
        layers.Dense(3, activation="softmax"),
    )


@model
def rescaling() -> Any:
    body = [
        layers.Conv2D(4, 3, activation="relu"),
        layers.MaxPooling2D(),
        layers.Conv2D(4, 3, dilation_rate=2),
    ]
    return chain(
        (16, 16, 3),
        layers.Rescaling(1 / 255),
        *body,
        layers.GlobalMaxPooling2D(),
        layers.Dense(3),
    )


@model
def resnet() -> Any:
    def block(x: Tensor) -> Tensor:
        return layers.ReLU()(
            layers.Add()([x, conv_norm(conv_norm(x, 4, 3), 4, 3, activation="linear")])
        )

    return chain((16, 16, 3), lambda x: conv_norm(x, 4, 3, 2), block, block, classify)


@model
def ds_cnn() -> Any:
    first = [
        layers.Reshape((12, 10, 1)),
        layers.Conv2D(4, (5, 3), 2, padding="same", activation="relu"),
    ]
    depthwise = [
        layers.DepthwiseConv2D(3, padding="same", depth_multiplier=2),
        layers.BatchNormalization(),
    ]
    return chain(
        (12, 10),
        *first,
        *depthwise,
        layers.ReLU(),
        layers.SeparableConv2D(4, 3),
        classify,
    )


@model
def mobilenet_v2() -> Any:
    def block(x: Tensor) -> Tensor:
        x = layers.ZeroPadding2D(((0, 1), (0, 1)))(
            conv_norm(x, 8, 1, activation="relu6")
        )
        x = layers.ReLU(6)(
            layers.BatchNormalization()(layers.DepthwiseConv2D(3, 2, use_bias=False)(x))
        )
        return conv_norm(x, 4, 1, activation="linear")

    return chain(
        (16, 16, 3),
        layers.Rescaling(2, -1),
        lambda x: conv_norm(x, 4, 3, 2, "relu6"),
        block,
        classify,
    )


@model
def mobilenet_v3() -> Any:
    def hard_sigmoid(x: Tensor) -> Tensor:
        return layers.ReLU(6.0)(x + 3.0) * (1.0 / 6.0)

    def block(x: Tensor) -> Tensor:
        y = layers.Activation("hard_swish")(
            layers.DepthwiseConv2D(5, padding="same")(x)
        )
        gate = layers.Conv2D(4, 1, activation="relu")(
            layers.GlobalAveragePooling2D(keepdims=True)(y)
        )
        y = layers.Multiply()([y, hard_sigmoid(layers.Conv2D(8, 1)(gate))])
        return layers.Add()([x, conv_norm(y, 8, 1, activation="linear")])

    head = [
        layers.GlobalAveragePooling2D(keepdims=True),
        layers.Conv2D(3, 1),
        layers.Flatten(),
        layers.Softmax(),
    ]
    return chain(
        (16, 16, 3), lambda x: conv_norm(x, 8, 3, 2, "hard_swish"), block, block, *head
    )


@model
def unet() -> Any:
    def body(x: Tensor) -> Tensor:
        top = layers.Conv2D(4, 3, padding="same", activation="relu")(x)
        middle = layers.Conv2D(4, 3, padding="same", activation="relu")(
            layers.MaxPooling2D()(top)
        )
        up = layers.Conv2DTranspose(4, 3, 2, padding="same", activation="relu")(
            layers.MaxPooling2D()(middle)
        )
        up = layers.Conv2DTranspose(4, 2, 2)(layers.Concatenate()([up, middle]))
        return layers.Conv2D(1, 1, activation="sigmoid")(
            layers.Concatenate()([up, top])
        )

    return chain((8, 8, 3), body)


@model
def upsampling() -> Any:
    down = [
        layers.Conv2D(4, 3, 2, padding="same", activation="relu"),
        layers.MaxPooling2D(),
    ]
    up = [
        layers.UpSampling2D(),
        layers.Conv2D(4, 3, padding="same"),
        layers.UpSampling2D(interpolation="bilinear"),
    ]
    return chain((8, 8, 3), *down, *up, layers.Cropping2D(1), layers.Conv2D(2, 1))


@model
def resizing() -> Any:
    """Some output pixels lie exactly between two input pixels."""
    nearest = layers.Resizing(9, 12, interpolation="nearest")
    return chain((30, 40, 1), layers.Conv2D(2, 1), nearest, layers.Conv2D(2, 1))


@model
def strided() -> Any:
    return chain((None, None, 3), layers.Conv2D(4, 1, 4, padding="same"), classify)


@model
def conv1d() -> Any:
    first = [layers.Conv1D(4, 3, activation="relu"), layers.MaxPooling1D()]
    second = [
        layers.Conv1D(4, 3, padding="causal", dilation_rate=2, activation="relu"),
        layers.UpSampling1D(),
    ]
    return chain(
        (16, 2),
        *first,
        *second,
        layers.GlobalAveragePooling1D(),
        layers.Dense(3, activation="softmax"),
    )


@model
def embedding() -> Any:
    head = [layers.GlobalAveragePooling1D(), layers.Dense(3, activation="softmax")]
    return chain((6,), layers.Embedding(20, 4), *head, dtype="int32")


@model
def transformer() -> Any:
    def block(x: Tensor) -> Tensor:
        x = layers.LayerNormalization()(x + layers.MultiHeadAttention(2, 4)(x, x))
        return layers.LayerNormalization()(
            x + layers.Dense(8)(layers.Dense(16, activation="gelu")(x))
        )

    return chain(
        (6, 4),
        layers.Dense(8),
        block,
        block,
        layers.GlobalAveragePooling1D(),
        layers.Dense(3),
    )


@model
def text_transformer() -> Any:
    def block(x: Tensor) -> Tensor:
        return layers.LayerNormalization()(
            x + layers.MultiHeadAttention(2, 4)(x, x, use_causal_mask=True)
        )

    return chain(
        (6,), layers.Embedding(20, 8), block, lambda x: x[:, -1], layers.Dense(3)
    )


@model
def gru() -> Any:
    return chain((4, 2), layers.GRU(4, unroll=True), layers.Dense(3))


@model
def lstm() -> Any:
    return chain((4, 2), layers.LSTM(4, unroll=True), layers.Dense(3))


@model
def two_inputs() -> Any:
    left, right = keras.Input((4,), name="left"), keras.Input((4,), name="right")
    shared = layers.Dense(4, activation="relu")
    x = layers.Concatenate()([shared(left), shared(right)])
    return keras.Model(
        [left, right], {"score": layers.Dense(3)(x), "extra": layers.Dense(2)(x)}
    )


def convert(source: Any, **settings: Any) -> bytes:
    converter = tf.lite.TFLiteConverter.from_keras_model(source)
    for name, value in settings.items():
        setattr(converter, name, value)
    return bytes(converter.convert())


def export(source: Any, batch: int | None, **settings: Any) -> bytes:
    with tempfile.TemporaryDirectory() as directory:
        signature = [tf.TensorSpec((batch, *source.input_shape[1:]), name="x")]
        source.export(directory, input_signature=signature, verbose=False)
        converter = tf.lite.TFLiteConverter.from_saved_model(directory)
        for name, value in settings.items():
            setattr(converter, name, value)
        return bytes(converter.convert())


def pretrained(source: Any) -> Any:
    for weight in source.weights:
        weight.assign(
            weight.numpy() + np.random.uniform(0, 0.1, weight.shape).astype("float32")
        )
    return source


def quantize(source: Any, ports: Any = tf.int8, **settings: Any) -> bytes:
    """Calibrates on inputs from -1 to 1."""
    rows = np.random.uniform(-1, 1, (200, 1, 1, *source.input_shape[1:]))
    return convert(
        source,
        optimizations=[tf.lite.Optimize.DEFAULT],
        representative_dataset=lambda: map(list, rows.astype("float32")),
        inference_input_type=ports,
        inference_output_type=ports,
        **settings,
    )


def variants() -> dict[str, Callable[[], bytes]]:
    optimize = {"optimizations": [tf.lite.Optimize.DEFAULT]}
    half = tf.lite.TargetSpec(supported_types=[tf.float16])
    flex = tf.lite.TargetSpec(
        supported_ops=[tf.lite.OpsSet.TFLITE_BUILTINS, tf.lite.OpsSet.SELECT_TF_OPS]
    )
    wide = tf.lite.TargetSpec(
        [tf.lite.OpsSet.EXPERIMENTAL_TFLITE_BUILTINS_ACTIVATIONS_INT16_WEIGHTS_INT8]
    )
    rows = [[np.random.rand(1, 4).astype("float32")] for _ in range(4)]
    erf = layers.Lambda(tf.math.erf)
    return {
        "fixed-batch": lambda: export(cnn(), 1),
        "pretrained-transformer": lambda: convert(pretrained(transformer())),
        "outside-buffers": lambda: export(
            mlp(), None, _experimental_use_buffer_offset=True
        ),
        "int8": lambda: convert(
            mlp(), representative_dataset=lambda: iter(rows), **optimize
        ),
        "int8-mlp": lambda: quantize(pretrained(mlp())),
        "int8-resnet": lambda: quantize(pretrained(resnet())),
        "int8-autoencoder": lambda: quantize(pretrained(autoencoder())),
        "int8-unet": lambda: quantize(unet()),
        "uint8-ds-cnn": lambda: quantize(
            pretrained(ds_cnn()), tf.uint8, _experimental_disable_per_channel=True
        ),
        "int16": lambda: quantize(mlp(), tf.int16, target_spec=wide),
        "float16": lambda: convert(mlp(), target_spec=half, **optimize),
        "dynamic-range": lambda: convert(chain((32,), layers.Dense(40)), **optimize),
        "flex": lambda: convert(chain((4,), layers.Dense(2), erf), target_spec=flex),
        "while": lambda: export(chain((4, 2), layers.LSTM(2)), 1),
    }


def main() -> None:
    jobs = {
        name: lambda build=build: convert(build()) for name, build in MODELS.items()
    } | variants()
    for name in sys.argv[1:] or jobs:
        keras.backend.clear_session()
        keras.utils.set_random_seed(1)
        Path(__file__).with_name(f"{name}.tflite.gz").write_bytes(
            gzip.compress(jobs[name](), mtime=0)
        )


if __name__ == "__main__":
    main()
