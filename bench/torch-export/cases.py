"""Small models with the features that exporters get wrong. Each case is a model and an example."""

from collections.abc import Callable
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn


class Convolutional(nn.Module):
    """BatchNorm, both kinds of dropout, a frozen layer, a buffer named like an operator, and an unused layer."""

    def __init__(self) -> None:
        super().__init__()
        self.register_buffer("mean", torch.full((1, 1, 1, 1), 0.25))
        self.register_buffer("gain", torch.tensor([2.0]), persistent=False)
        self.stem = nn.Conv2d(1, 3, 1).requires_grad_(False)
        self.body = nn.Sequential(nn.Conv2d(3, 4, 3), nn.BatchNorm2d(4), nn.ReLU(), nn.Dropout(0.25, inplace=True))
        self.head = nn.Linear(4, 3)
        self.unused = nn.Linear(2, 2)

    def forward(self, x: Tensor) -> Tensor:
        features = self.body(self.stem((x - self.mean) * self.gain)).mean((2, 3))
        return self.head(F.dropout(features, 0.125, training=self.training))


class Tied(nn.Module):
    """A tied embedding, and a layer with a zero bias that is called twice."""

    def __init__(self) -> None:
        super().__init__()
        self.embed = nn.Embedding(3, 4)
        self.mix = nn.Linear(4, 4)
        nn.init.zeros_(self.mix.bias)
        self.head = nn.Linear(4, 3, bias=False)
        self.head.weight = self.embed.weight

    def forward(self, tokens: Tensor) -> Tensor:
        return self.head(self.mix(self.mix(self.embed(tokens).mean(1)).tanh()))


class Recurrent(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.lstm = nn.LSTM(2, 4, batch_first=True)
        self.head = nn.Linear(4, 3)

    def forward(self, series: Tensor) -> Tensor:
        return self.head(self.lstm(series)[0][:, -1])


class Attention(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.encoder = nn.TransformerEncoderLayer(4, 2, 8, dropout=0, batch_first=True)
        self.head = nn.Linear(4, 3)

    def forward(self, series: Tensor) -> Tensor:
        return self.head(self.encoder(series).mean(1))


class Listed(nn.Module):
    """Reaches a parameter through a plain list, which hides it from the exporter."""

    def __init__(self) -> None:
        super().__init__()
        self.weight = nn.Parameter(torch.randn(4, 3))
        self.hidden = [self.weight]

    def forward(self, x: Tensor) -> Tensor:
        return x @ self.hidden[0]


class Function(nn.Module):
    """Applies a function to a linear layer's output."""

    def __init__(self, function: Callable[[Tensor], Any]) -> None:
        super().__init__()
        self.layer = nn.Linear(4, 3)
        self.function = function

    def forward(self, x: Tensor) -> Any:
        return self.function(self.layer(x))


class TwoInputs(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.layer = nn.Linear(4, 3)

    def forward(self, left: Tensor, scale: Tensor | None = None, right: Tensor | None = None) -> dict[str, Any]:
        assert right is not None
        scores = self.layer(left - 2 * right)
        return {"scores": scores, "same": scores, "echo": left}


# Every example has a batch of 1, which PyTorch's exporter would fix.
CASES: dict[str, Callable[[], tuple[nn.Module, Tensor]]] = {
    "convolutional": lambda: (Convolutional(), torch.randn(1, 1, 4, 4)),
    "tied": lambda: (Tied(), torch.tensor([[0, 2, 1, 1]])),
    "recurrent": lambda: (Recurrent(), torch.randn(1, 3, 2)),
    "attention": lambda: (Attention(), torch.randn(1, 3, 4)),
    "listed": lambda: (Listed(), torch.randn(1, 4)),
}
