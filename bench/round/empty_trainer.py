"""A trainer that does not train, to measure the overhead of a round.

It adds fixed noise to the model. If the model stayed the same, Tributary would have nothing to download.
"""

import numpy as np

import tributary_fl

noise: dict[str, np.ndarray] = {}
for task in tributary_fl.tasks():
    if task.kind == "evaluate":
        task.done(samples=1, metrics={})
        continue
    model = task.parameters()
    for name, tensor in model.items():
        if name not in noise:
            noise[name] = np.random.default_rng([task.seed, len(noise)]).normal(0, 1e-3, tensor.shape).astype("f4")
        tensor += noise[name]
    task.done(model, samples=1)
