"""Writes FOLDER/paddle/*.onnx and FOLDER/paddle.jsonl: Paddle2ONNX exports and their reference training runs.

    pip install paddlepaddle paddle2onnx && python make_paddle.py FOLDER [MODEL...]
"""
import paddle
import paddle.nn as nn
import paddle.nn.functional as F
import paddle.vision.models as vision

from golden import BINARY, SOFTMAX, SQUARED, STEPS, configuration, labels, measurements, numbers, steady, survey, tokens

COUNT = 4
sequences = lambda *shape: lambda: measurements(COUNT, *shape)
words = lambda high, *shape: lambda: tokens(high, COUNT, *shape)
CRITERIA = {SOFTMAX: lambda y, t: F.cross_entropy(y, t), BINARY: F.binary_cross_entropy_with_logits, SQUARED: F.mse_loss}


class LCNetBlock(nn.Layer):
    """Cui et al., 2021 (PP-LCNet): a depthwise convolution, squeeze and excitation, and a pointwise one."""

    def __init__(self, inputs, outputs, stride):
        super().__init__()
        norm = lambda i, o, k, s, g: nn.Sequential(nn.Conv2D(i, o, k, s, k // 2, groups=g, bias_attr=False), nn.BatchNorm2D(o), nn.Hardswish())
        self.depthwise, self.pointwise = norm(inputs, inputs, 3, stride, inputs), norm(inputs, outputs, 1, 1, 1)
        self.squeeze = nn.Sequential(nn.AdaptiveAvgPool2D(1), nn.Conv2D(inputs, 4, 1), nn.ReLU(), nn.Conv2D(4, inputs, 1), nn.Hardsigmoid())

    def forward(self, x):
        x = self.depthwise(x)
        return self.pointwise(x * self.squeeze(x))


class Recurrent(nn.Layer):
    def __init__(self, layer, width, outputs, vocabulary=0):
        super().__init__()
        self.table = nn.Embedding(vocabulary, 8) if vocabulary else nn.Identity()
        self.layer, self.head = layer, nn.Linear(width, outputs)

    def forward(self, x):
        return self.head(self.layer(self.table(x))[0][:, -1])


class Encoder(nn.Layer):
    def __init__(self):
        super().__init__()
        self.table = nn.Embedding(30, 8)
        self.encoder, self.head = nn.TransformerEncoder(nn.TransformerEncoderLayer(8, 2, 16, 0.0), 2), nn.Linear(8, 3)

    def forward(self, x):
        return self.head(self.encoder(self.table(x)).mean(1))


CATALOGUE = {
    "pp-mlp": (lambda: nn.Sequential(nn.Linear(6, 12), nn.ReLU(), nn.Linear(12, 3), nn.Softmax()), sequences(6), SOFTMAX, 0.1),
    "pp-lcnet": (lambda: nn.Sequential(nn.Conv2D(3, 8, 3, 2, 1, bias_attr=False), nn.BatchNorm2D(8), nn.Hardswish(), LCNetBlock(8, 16, 1), LCNetBlock(16, 16, 2),
                                       nn.AdaptiveAvgPool2D(1), nn.Flatten(), nn.Linear(16, 5)), sequences(3, 32, 32), SOFTMAX, 0.05),
    "pp-lenet": (lambda: vision.LeNet(10), sequences(1, 28, 28), SOFTMAX, 0.05),
    "pp-mobilenet-v1": (lambda: vision.mobilenet_v1(scale=0.25, num_classes=5), sequences(3, 64, 64), SOFTMAX, 0.01),
    "pp-mobilenet-v3": (lambda: vision.mobilenet_v3_small(scale=0.5, num_classes=5), sequences(3, 64, 64), SOFTMAX, 0.01),
    "pp-shufflenet": (lambda: vision.shufflenet_v2_x0_25(num_classes=5), sequences(3, 64, 64), SOFTMAX, 0.01),
    "pp-squeezenet": (lambda: vision.squeezenet1_1(num_classes=5), sequences(3, 48, 48), SOFTMAX, 0.001),
    "pp-lstm": (lambda: Recurrent(nn.LSTM(8, 8), 8, 3, 30), words(30, 9), SOFTMAX, 0.1),
    "pp-gru": (lambda: Recurrent(nn.GRU(4, 8, direction="bidirect"), 16, 2), sequences(9, 4), SQUARED, 0.1),
    "pp-transformer": (Encoder, words(30, 9), SOFTMAX, 0.05),
    "pp-segmentation": (lambda: nn.Sequential(nn.Conv2D(3, 8, 3, 2, 1), nn.BatchNorm2D(8), nn.ReLU(), nn.Conv2D(8, 3, 1), nn.Upsample(scale_factor=2, mode="bilinear")),
                        sequences(3, 16, 16), SOFTMAX, 0.1),
}


def built(name, dtype, state=None):
    paddle.set_default_dtype(dtype)
    paddle.seed(sum(name.encode()))
    model = CATALOGUE[name][0]()
    if state:
        model.set_state_dict({key: value.astype(dtype) for key, value in state.items()})
    for layer in model.sublayers():
        if isinstance(layer, nn.Dropout):
            layer.p = 0.0
    return model


def trained(model, x, y, loss, rate):
    probabilities = isinstance(list(model.children())[-1], nn.Softmax)
    optimizer, losses = paddle.optimizer.SGD(rate, model.parameters()), []
    model.train()
    for _ in range(STEPS):
        output = model(x)
        value = F.nll_loss(paddle.log(output), y) if probabilities else CRITERIA[loss](output, y) if loss != SOFTMAX else F.cross_entropy(output, y, axis=1)
        value.backward()
        optimizer.step()
        optimizer.clear_grad()
        losses.append(float(value))
    return losses


def make(name, folder):
    _, samples, loss, rate = CATALOGUE[name]
    x, small = samples(), built(name, "float32")
    state = {key: value.clone() for key, value in small.state_dict().items()}
    kind = "int64" if x.dtype == int else "float32"
    path = folder / f"{name}.onnx"
    small.eval()
    paddle.onnx.export(small, str(path)[:-5], input_spec=[paddle.static.InputSpec([None, *x.shape[1:]], kind, "x")], opset_version=17)
    y = labels(loss, small(paddle.to_tensor(x.astype(kind))).shape)
    given = lambda dtype, value: paddle.to_tensor(value.astype(dtype if value.dtype == float else "int64"))
    noise = {key: value.astype("float64") * (1 + 3e-7 * paddle.randn(value.shape, "float64")) for key, value in state.items()}
    ways = [("float64", state), ("float32", state), ("float64", noise)]
    train = lambda dtype, weights, rate: trained(built(name, dtype, weights), given(dtype, x), given(dtype, y), loss, rate)
    rate, losses, own = steady(rate, lambda rate: [train(*way, rate) for way in ways])
    learning = sum(int(p.size) for p in small.parameters() if p.trainable)
    yield {"exporter": "paddle2onnx", "file": f"paddle/{path.name}", "learning": learning, "own": own, "losses": losses,
           **configuration(loss, rate, COUNT), "x": numbers(x), "y": numbers(y)}


survey("paddle", CATALOGUE, make)
