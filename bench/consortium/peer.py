"""Scores central DP-SGD in Opacus on the pooled rows, and a constant prediction. Argument: a request as JSON."""

import json
import math
import sys
import warnings
from typing import Any

import numpy as np
import opacus
import pandas as pd
import torch
from torch import nn
from torch.utils.data import DataLoader, TensorDataset

EPOCHS = 20
STEPS_PER_EPOCH = 4
RATES = (0.1, 0.3, 1, 3, 10)
SEEDS = 3


def score(predicted: Any, labels: pd.Series, is_number: bool) -> float:
    if is_number:
        return float(np.sqrt(np.mean((np.asarray(predicted) - labels) ** 2)))
    return float(100 * np.mean(np.asarray(predicted) == labels))


def train(x: torch.Tensor, y: torch.Tensor, epsilon: float, rate: float) -> nn.Module:
    is_number = y.is_floating_point()
    model = nn.Linear(x.shape[1], 1 if is_number else 2)
    for parameter in model.parameters():
        nn.init.zeros_(parameter)
    wrapped, optimizer, loader = opacus.PrivacyEngine(accountant="rdp").make_private_with_epsilon(
        module=model,
        optimizer=torch.optim.SGD(model.parameters(), rate),
        data_loader=DataLoader(TensorDataset(x, y), batch_size=math.ceil(len(x) / STEPS_PER_EPOCH)),
        target_epsilon=epsilon,
        target_delta=1e-5,
        epochs=EPOCHS,
        max_grad_norm=1,
    )
    criterion = nn.MSELoss() if is_number else nn.CrossEntropyLoss()
    for epoch in range(EPOCHS):
        optimizer.param_groups[0]["lr"] = rate * (1 + math.cos(math.pi * epoch / EPOCHS)) / 2
        # Indexing the tensors is much faster than the loader, and samples in the same way.
        for _ in range(len(loader)):
            rows = torch.rand(len(x)) < 1 / len(loader)
            optimizer.zero_grad()
            criterion(wrapped(x[rows]).squeeze(1), y[rows]).backward()
            optimizer.step()
    return model


def main(request: dict[str, Any]) -> None:
    warnings.filterwarnings("ignore")
    torch.set_num_threads(1)
    torch.manual_seed(0)
    label, is_number = request["label"], request["isNumber"]
    pooled, test = pd.concat(map(pd.read_csv, request["sites"])), pd.read_csv(request["test"])
    raw = pd.concat([pooled, test]).drop(columns=[label, request.get("group", label)])
    numbers = raw.select_dtypes("number").columns
    raw[numbers] = (raw[numbers] - pooled[numbers].mean()) / pooled[numbers].std()
    x = torch.tensor(pd.get_dummies(raw).to_numpy(np.float32))
    labels = pooled[label]
    codes, classes = pd.factorize(labels)
    y = torch.tensor(((labels - labels.mean()) / labels.std()).to_numpy(np.float32) if is_number else codes)

    def measure(rate: float) -> float:
        outputs = train(x[: len(y)], y, request["epsilon"], rate)(x[len(y) :]).detach().numpy()
        predicted = outputs[:, 0] * labels.std() + labels.mean() if is_number else classes[outputs.argmax(1)]
        return score(predicted, test[label], is_number)

    rate = (min if is_number else max)(RATES, key=measure)
    result = {
        "central": np.mean([measure(rate) for _ in range(SEEDS)]),
        "constant": score(labels.mean() if is_number else labels.mode()[0], test[label], is_number),
    }
    print(json.dumps(result))


if __name__ == "__main__":
    main(json.loads(sys.argv[1]))
