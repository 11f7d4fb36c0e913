"""Writes the data for bench/trees, and runs what Tributary is compared with: XGBoost, Flower and a user's script."""

import json
import resource
import sys
import time
from pathlib import Path

import numpy as np
import xgboost
from numpy.typing import NDArray

SETTINGS = {"tree_method": "hist", "nthread": 1, "max_depth": 4, "eta": 0.2, "max_bin": 64, "lambda": 1}
SITES = 4
# The share of a class's rows that goes to its own half of the sites.
SKEW = 0.85

Table = tuple[NDArray[np.float32], NDArray[np.int32]]


def generate(rows: int, columns: int) -> Table:
    from sklearn.datasets import make_classification

    x, y = make_classification(rows, columns, n_informative=columns // 2, random_state=0)
    return x.astype(np.float32), y.astype(np.int32)


def write_node(directory: Path, rows: int, columns: int) -> None:
    x, y = generate(rows, columns)
    x.tofile(directory / "x.bin")
    y.tofile(directory / "y.bin")


def time_node(directory: Path, columns: int, trees: int) -> dict[str, float]:
    x = np.fromfile(directory / "x.bin", np.float32).reshape(-1, columns)
    y = np.fromfile(directory / "y.bin", np.int32)
    start = time.process_time()
    table = xgboost.QuantileDMatrix(x, y, max_bin=64, nthread=1)
    model = xgboost.train({**SETTINGS, "objective": "binary:logistic"}, table, trees)
    seconds = time.process_time() - start
    megabytes = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024 / 1e6
    accuracy = float(((model.inplace_predict(x) > 0.5) == y).mean())
    return {"seconds": seconds, "megabytes": megabytes, "accuracy": accuracy}


def write_sites(directory: Path, name: str, rows: int) -> None:
    """Writes a quarter of the rows as test.csv. Two sites get most rows of each of the two classes."""
    from sklearn.datasets import load_breast_cancer

    x, y = load_breast_cancer(return_X_y=True) if name == "cancer" else generate(rows, 20)
    random = np.random.default_rng(0)
    side = np.where(random.random(len(y)) < SKEW, y, 1 - y)
    site = side + 2 * random.integers(SITES // 2, size=len(y))
    site[random.random(len(y)) < 0.25] = SITES
    header = ",".join([*(f"x{column}" for column in range(x.shape[1])), "label"])
    for index, file in enumerate([*(f"site{index}" for index in range(SITES)), "test"]):
        rows = np.column_stack([x, y])[site == index]
        np.savetxt(directory / f"{file}.csv", rows, "%.7g", ",", header=header, comments="")


def read_table(file: Path) -> xgboost.DMatrix:
    rows = np.loadtxt(file, delimiter=",", skiprows=1)
    return xgboost.DMatrix(rows[:, :-1], rows[:, -1], nthread=1)


def bag(directory: Path, rounds: int) -> dict[str, float]:
    """Each client adds one tree to the global model, and Flower's own function joins their trees."""
    from flwr.serverapp.strategy.strategy_utils import aggregate_bagging

    sites = [read_table(directory / f"site{index}.csv") for index in range(SITES)]
    test = read_table(directory / "test.csv")
    # The trees of all sites add up, so each gets a share of the rate, as with scaled-lr in Flower's example.
    settings = {**SETTINGS, "eta": 0.2 / SITES, "objective": "binary:logistic", "base_score": 0.5}
    start = time.process_time()
    merged, sent, fetched = b"", 0, 0
    for _ in range(rounds):
        previous = merged
        for site in sites:
            model = xgboost.Booster(settings, [site], bytearray(previous) if previous else None)
            done = model.num_boosted_rounds()
            model.update(site, done)
            update = bytes(model[done : done + 1].save_raw("json"))
            sent, fetched = sent + len(update), fetched + len(previous)
            merged = aggregate_bagging(merged, update)
    seconds = time.process_time() - start
    scores = xgboost.Booster(settings, model_file=bytearray(merged)).predict(test)
    accuracy = float(((scores > 0.5) == test.get_label()).mean())
    return {"seconds": seconds, "accuracy": accuracy, "sent": sent, "fetched": fetched}


def compare(directory: Path, trees: int) -> dict[str, float]:
    """Asks what a user's script would ask: is a model of the pooled rows better than each site's own?"""
    sites = [np.loadtxt(directory / f"site{index}.csv", delimiter=",", skiprows=1) for index in range(SITES)]
    test = read_table(directory / "test.csv")
    accuracies: list[float] = []
    for rows in [np.concatenate(sites), *sites]:
        table = xgboost.DMatrix(rows[:, :-1], rows[:, -1], nthread=1)
        model = xgboost.train({**SETTINGS, "objective": "binary:logistic"}, table, trees)
        accuracies.append(float(((model.predict(test) > 0.5) == test.get_label()).mean()))
    return {"accuracy": accuracies[0], "alone": max(accuracies[1:])}


def main(command: str, path: str, *others: str) -> None:
    directory = Path(path)
    if command == "write-node":
        write_node(directory, *map(int, others))
    elif command == "write-sites":
        write_sites(directory, others[0], int(others[1]))
    elif command == "compare":
        print(json.dumps(compare(directory, *map(int, others))))
    else:
        print(json.dumps((time_node if command == "time-node" else bag)(directory, *map(int, others))))


if __name__ == "__main__":
    main(*sys.argv[1:])
