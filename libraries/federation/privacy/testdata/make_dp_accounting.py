"""Recomputes the figures of dp-accounting.json for the settings that it lists.

    pip install dp-accounting==0.6.0 && python make_dp_accounting.py && oxfmt dp-accounting.json

A case composes its parts: [noise multiplier, sampling rate, steps]. `epsilon` is the Renyi bound at the file's orders.
`pld` is the tighter bound from the privacy loss distribution; it is slow, so only cases that have the key get it.
"""

import json
import pathlib
from typing import Any

import dp_accounting as dp

PATH = pathlib.Path(__file__).with_name("dp-accounting.json")


def account(accountant: Any, case: dict[str, Any]) -> float:
    for multiplier, rate, steps in case["parts"]:
        step = dp.GaussianDpEvent(multiplier)
        accountant.compose(step if rate == 1 else dp.PoissonSampledDpEvent(rate, step), steps)
    return float(accountant.get_epsilon(case["delta"]))


def main() -> None:
    figures = json.loads(PATH.read_text())
    for case in figures["cases"]:
        case["epsilon"] = account(dp.rdp.RdpAccountant(figures["orders"]), case)
        if "pld" in case:
            case["pld"] = account(dp.pld.PLDAccountant(), case)
    PATH.write_text(json.dumps(figures, separators=(",", ":")) + "\n")


if __name__ == "__main__":
    main()
