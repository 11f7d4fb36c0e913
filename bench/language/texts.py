"""Generates maintenance tickets about four topics. Held-out tickets describe their faults in other words."""

import json
import random
from pathlib import Path

FAULTS = {
    "electrical": (
        "a blown fuse, a short circuit, a tripped breaker, low voltage, a burnt cable, a dead battery, "
        "a sparking socket, a faulty relay, corroded wiring, a power surge"
    ),
    "leak": (
        "dripping oil, a burst pipe, a puddle of coolant, a wet seal, a leaking valve, water on the floor, "
        "a flooded tray, a split hose, seeping fluid, escaping steam"
    ),
    "noise": (
        "a loud rattle, a grinding sound, a high whine, constant squeaking, a deep hum, heavy knocking, "
        "a shrill screech, a clicking sound, loud banging, an odd buzz"
    ),
    "software": (
        "a frozen screen, a failed update, a login error, a corrupt database, a crashed program, an expired license, "
        "a firmware bug, a wrong password, a missing file, a network timeout"
    ),
}
MACHINES = ["pump", "press", "conveyor", "boiler", "mixer", "crane", "lathe", "compressor"]
SEEN_FAULTS = 6


def draw_tickets(count: int, topics: list[int], is_held_out: bool, draw: random.Random) -> list[dict[str, object]]:
    tickets: list[dict[str, object]] = []
    for at in range(count):
        label = topics[at % len(topics)]
        faults = list(FAULTS.values())[label].split(", ")
        fault = draw.choice(faults[SEEN_FAULTS:] if is_held_out else faults[:SEEN_FAULTS])
        text = f"Shift report: the {draw.choice(MACHINES)} in hall {draw.randint(1, 9)} stopped with {fault}."
        tickets.append({"text": text, "label": label})
    return tickets


def write_nodes(folder: Path, training: int, held_out: int) -> None:
    """Each node trains on three of the topics, and evaluates on all four."""
    draw = random.Random(1)
    for node, topics in {"a": [0, 1, 2], "b": [1, 2, 3]}.items():
        tickets = {
            "train": draw_tickets(training, topics, False, draw),
            "evaluate": draw_tickets(held_out, [0, 1, 2, 3], True, draw),
        }
        (folder / "data" / node).mkdir(parents=True)
        (folder / "data" / node / "tickets.json").write_text(json.dumps(tickets))
