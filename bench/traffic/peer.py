"""Scores pooled LightGBM, "no change" and Tributary's predictions on the same test samples, which it cuts itself.

Arguments: the data directory, the window, the horizon, and files from `tributary predict` for test.csv.
"""

import json
import sys
from pathlib import Path

import lightgbm
import pandas as pd

FRIDAY = 4

folder, window, horizon = Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])


def read_samples(name: str) -> pd.DataFrame:
    """A sample has the index of its window's last row, where `tributary predict` writes its prediction."""
    table = pd.read_csv(folder / name, parse_dates=["time"]).sort_values("time")
    time = table["time"].dt
    table = table.assign(hour=time.hour + time.minute / 60, weekend=(time.weekday > FRIDAY).astype(float))
    series = table.groupby("detector")
    lags = [series[["speed", "hour", "weekend"]].shift(lag).add_suffix(f"_{lag}") for lag in range(window)]
    return pd.concat([*lags, series["speed"].shift(-horizon).rename("label")], axis=1).dropna()


train, test = read_samples("train.csv"), read_samples("test.csv")


def score(predictions: pd.Series) -> float:
    return float(((predictions.loc[test.index] - test["label"]) ** 2).mean(skipna=False) ** 0.5)


def score_lightgbm(columns: str) -> float:
    samples = lightgbm.Dataset(train.filter(regex=columns), train["label"])
    model = lightgbm.train({"objective": "regression", "num_threads": 1, "verbosity": -1}, samples)
    return score(pd.Series(model.predict(test.filter(regex=columns)), test.index))


scores = {
    "samples": len(test),
    "ours": [score(pd.read_csv(path)["prediction"]) for path in sys.argv[4:]],
    "noChange": score(test["speed_0"]),
    "withCalendar": score_lightgbm("speed|hour|weekend"),
    "withoutCalendar": score_lightgbm("speed"),
    "version": lightgbm.__version__,
}
print(json.dumps(scores))
