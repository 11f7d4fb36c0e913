"""Writes scipy.json: SciPy's paired t intervals, which the jackknife must equal for a mean.

Run it with a Python that has SciPy: python make_scipy.py
"""

import json
from pathlib import Path

import numpy as np
from scipy import stats


def main() -> None:
    rng = np.random.default_rng(1)
    cases = []
    for blocks in range(3, 21):
        one = rng.normal(size=blocks).round(2)
        other = (one + rng.normal(0.3, 0.5, size=blocks)).round(2)
        low, high = stats.ttest_rel(one, other).confidence_interval(0.95)
        cases.append({"one": one.tolist(), "other": other.tolist(), "low": low, "high": high})
    Path(__file__).with_name("scipy.json").write_text(json.dumps(cases) + "\n")


if __name__ == "__main__":
    main()
