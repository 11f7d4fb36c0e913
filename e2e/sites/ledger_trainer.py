"""Signs each update in the tensor that e2e/product/trainer/ledger.ts audits, and learns nothing."""

import time

import tributary_fl

for task in tributary_fl.tasks():
    if task.kind == "evaluate":
        task.done(samples=1, metrics={"loss": 1.0})
        continue
    model = task.parameters()
    updates = int(task.state() or b"0") + 1
    model["ledger.running_mean"][task.round - 1, task.config["nodes"].split(",").index(task.node)] += updates
    time.sleep(float(task.config["pauseSeconds"]))
    task.done(model, samples=1, metrics={"loss": 1.0}, state=str(updates).encode())
