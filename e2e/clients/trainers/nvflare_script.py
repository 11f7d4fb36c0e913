"""A Client API script. Each round adds lr times the round's number to `w`, and sends only that difference."""

import numpy as np
import nvflare.client as flare

flare.init()
while flare.is_running():
    model = flare.receive()
    if flare.is_evaluate():
        flare.send(flare.FLModel(metrics={"loss": model.params["w"].sum()}, meta={"samples": 2}))
        continue
    difference = {"w": np.full(2, float(model.meta["lr"]) * (model.current_round + 1))}
    meta = {"NUM_STEPS_CURRENT_ROUND": 4}
    flare.send(flare.FLModel(params=difference, params_type="DIFF", metrics={"loss": 0.5}, meta=meta))
