"""What a user would write instead of a campaign: an MLPClassifier on the pooled rows, and one on each table.

Arguments: the settings of tables.ts as JSON, then the tables. Prints the held-out accuracies as JSON.
"""

import json
import sys
import warnings

import pandas as pd
import sklearn
from sklearn.exceptions import ConvergenceWarning
from sklearn.model_selection import train_test_split
from sklearn.neural_network import MLPClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler


def score(training: pd.DataFrame, held_out: pd.DataFrame, settings: str) -> float:
    given = json.loads(settings)
    network = MLPClassifier(
        given["hidden"],
        solver="sgd",
        learning_rate_init=given["learningRate"],
        batch_size=given["batchSize"],
        max_iter=given["epochs"],
        # It must not stop before the campaign did.
        n_iter_no_change=given["epochs"],
        random_state=0,
    )
    model = make_pipeline(StandardScaler(), network).fit(training.drop(columns="label"), training["label"])
    return float(model.score(held_out.drop(columns="label"), held_out["label"]))


def main() -> None:
    warnings.simplefilter("ignore", ConvergenceWarning)
    settings, *paths = sys.argv[1:]
    tables = [pd.read_csv(path) for path in paths]
    parts = [train_test_split(table, test_size=0.2, stratify=table["label"], random_state=0) for table in tables]
    pooled = score(pd.concat(part[0] for part in parts), pd.concat(part[1] for part in parts), settings)
    alone = [score(training, held_out, settings) for training, held_out in parts]
    print(json.dumps({"pooled": pooled, "alone": alone, "version": sklearn.__version__}))


if __name__ == "__main__":
    main()
