"""The model of examples/typescript-trainer, with the native loop of tributary-fl."""

import numpy as np

import tributary_fl

for task in tributary_fl.tasks():
    with task:
        with task.data.open() as file:
            rows = np.loadtxt(file, delimiter=",", ndmin=2)
        x, y = rows[:, :-1], rows[:, -1]
        weight = task.parameters()["weight"]
        updates = int(task.state() or 0)
        epochs = (task.epochs or 1) if task.kind == "train" else 0
        for row in list(range(len(rows))) * epochs:
            weight = (weight - (task.learning_rate or 0.01) * (x[row] @ weight - y[row]) * x[row]).astype(np.float32)
        metrics = {"loss": np.mean((x @ weight - y) ** 2), "updates": updates}
        if task.kind == "train":
            state = str(updates + 1).encode()
            task.done({"weight": weight}, samples=len(rows), steps=epochs * len(rows), metrics=metrics, state=state)
        else:
            task.done(samples=len(rows), metrics=metrics)
