"""Writes paddle/*.onnx and paddle.jsonl: models exported from PaddlePaddle and their reference training runs.

    pip install paddlepaddle==3.3.1 paddle2onnx==2.1.0 onnx==1.17.0 && python make_paddle.py

Files are unmodified Paddle2ONNX output. paddle.jsonl has the format of torch.jsonl (make_torch.py).
"""
import json
import pathlib

import numpy
import paddle
import paddle.nn as nn
import paddle.nn.functional as F
from paddle.static import InputSpec

HERE = pathlib.Path(__file__).parent
COUNT, STEPS = 6, 30


class Attention(nn.Layer):
    """One layer of self-attention over a sequence of measurements."""

    def __init__(self):
        super().__init__()
        self.project, self.head = nn.Linear(3, 8), nn.Linear(8, 3)
        self.query, self.key, self.value = nn.Linear(8, 8), nn.Linear(8, 8), nn.Linear(8, 8)
        self.norm = nn.LayerNorm(8)

    def forward(self, x):
        h = self.project(x)
        scores = F.softmax(paddle.matmul(self.query(h), self.key(h), transpose_y=True) * 8 ** -0.5, axis=-1)
        return self.head(F.gelu(self.norm(h + paddle.matmul(scores, self.value(h)))).mean(axis=1))


class Recurrent(nn.Layer):
    def __init__(self, layer):
        super().__init__()
        self.layer, self.head = layer(3, 6), nn.Linear(6, 3)

    def forward(self, x):
        y, _ = self.layer(x)
        return self.head(y[:, -1])


class Transformer(nn.Layer):
    def __init__(self):
        super().__init__()
        self.encoder, self.head = nn.TransformerEncoderLayer(8, 2, 16, dropout=0.0), nn.Linear(8, 3)

    def forward(self, x):
        return self.head(self.encoder(x).mean(axis=1))


class Tokens(nn.Layer):
    def __init__(self):
        super().__init__()
        self.table, self.head = nn.Embedding(11, 6), nn.Linear(6, 3)

    def forward(self, x):
        return self.head(self.table(x).mean(axis=1))


def measurements(*shape):
    return numpy.random.randint(-32, 33, (COUNT, *shape)) / 16


softmax, squared = "SoftmaxCrossEntropy", "MeanSquaredError"
FAMILIES = {
    "mlp": (lambda: nn.Sequential(nn.Linear(6, 12), nn.ReLU(), nn.Linear(12, 3)), (6,), softmax, 0.1),
    "cnn": (lambda: nn.Sequential(nn.Conv2D(1, 4, 3, padding=1), nn.BatchNorm2D(4), nn.ReLU(), nn.MaxPool2D(2, 2), nn.Conv2D(4, 6, 3), nn.Hardswish(),
                                  nn.AdaptiveAvgPool2D(1), nn.Flatten(), nn.Linear(6, 3)), (1, 8, 8), softmax, 0.05),
    "attention": (Attention, (5, 3), squared, 0.05),
    "lstm": (lambda: Recurrent(nn.LSTM), (7, 3), softmax, 0.1),
    "gru": (lambda: Recurrent(nn.GRU), (7, 3), squared, 0.1),
    "transformer": (Transformer, (5, 8), softmax, 0.02),
    "embedding": (Tokens, (5,), softmax, 0.1),
}


def numbers(values):
    return [float(f"{value:.8g}") for value in numpy.asarray(values, dtype="float64").flatten().tolist()]


def make(family):
    paddle.seed(len(family))
    numpy.random.seed(len(family))
    build, shape, loss, rate = FAMILIES[family]
    paddle.set_default_dtype("float32")
    model = build()
    model.eval()
    file, kind = f"paddle/{family}.onnx", "int64" if family == "embedding" else "float32"
    paddle.onnx.export(model, str(HERE / f"paddle/{family}"), input_spec=[InputSpec([-1, *shape], kind, "x")], opset_version=13)
    weights = {name: value.numpy().astype("float64") for name, value in model.state_dict().items()}
    paddle.set_default_dtype("float64")
    model = build()
    model.set_state_dict(weights)
    model.eval()
    x = numpy.random.randint(0, 11, (COUNT, *shape)) if kind == "int64" else measurements(*shape)
    outputs = model(paddle.to_tensor(x))
    y = numpy.arange(COUNT) % 3 if loss == softmax else numpy.random.randint(-16, 17, outputs.shape) / 16
    criterion = F.cross_entropy if loss == softmax else F.mse_loss
    updates = paddle.optimizer.Momentum(rate, 0.9, parameters=model.parameters())
    losses = []
    model.train()
    for _ in range(STEPS):
        value = criterion(model(paddle.to_tensor(x)), paddle.to_tensor(y))
        value.backward()
        updates.step()
        updates.clear_grad()
        losses.append(float(value))
    model.eval()
    learning = sum(int(p.size) for p in model.parameters() if not p.stop_gradient)
    print(f"{family}: {learning} values learn, loss {losses[0]:.4f} -> {losses[-1]:.4f}, {HERE.joinpath(file).stat().st_size} bytes")
    return {"family": family, "files": [{"file": file, "frozen": []}],
            "configuration": {"loss": {"type": loss}, "optimizer": {"type": "SGD", "momentum": 0.9}, "batchSize": COUNT},
            "learningRate": rate, "count": COUNT, "learning": learning, "x": numbers(x), "y": numbers(y),
            "losses": losses, "outputs": numbers(model(paddle.to_tensor(x)).numpy())}


HERE.joinpath("paddle").mkdir(exist_ok=True)
HERE.joinpath("paddle.jsonl").write_text("".join(json.dumps(make(family), separators=(",", ":")) + "\n" for family in FAMILIES))
