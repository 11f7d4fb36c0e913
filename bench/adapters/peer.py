"""The PyTorch side of bench/adapters.

peer.py prepare FOLDER FORTUNES   writes model.onnx, a token table for each of two devices, and a held-out table
peer.py train FOLDER              runs the training steps of start.json with PEFT and prints their losses
peer.py check FILE                fails unless onnx.checker accepts the file

The texts come from Debian's fortunes package. Each is labeled by the file that the package maintainers put it in.
"""
import json
import random
import sys
from pathlib import Path

import onnx
import torch
from peft import LoraConfig, get_peft_model
from transformers import AutoModelForSequenceClassification, AutoTokenizer

NAME = "sentence-transformers/all-MiniLM-L6-v2"
TOPICS = ["computers", "politics", "science", "men-women"]
TOKENS = 32
TEXTS_A_TOPIC = 580
TEXTS_A_DEVICE = 660


class Classifier(torch.nn.Module):
    """Disables dropout, whose random masks would differ between PyTorch and Tributary."""

    def __init__(self):
        super().__init__()
        torch.manual_seed(1)
        self.net = AutoModelForSequenceClassification.from_pretrained(
            NAME, num_labels=len(TOPICS), attn_implementation="eager")
        self.eval()

    def forward(self, tokens):
        return self.net(tokens, attention_mask=tokens != 0).logits


def write_table(file: Path, rows: list[list[int]]) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    head = [f"token{place}" for place in range(TOKENS)] + ["label"]
    file.write_text("".join(",".join(map(str, row)) + "\n" for row in [head, *rows]))


def prepare(folder: Path, fortunes: Path) -> None:
    tokenizer = AutoTokenizer.from_pretrained(NAME)
    draw = random.Random(1)
    rows = []
    for label, topic in enumerate(TOPICS):
        texts = draw.sample((fortunes / topic).read_text(errors="replace").split("\n%\n"), TEXTS_A_TOPIC)
        tokens = tokenizer(texts, max_length=TOKENS, padding="max_length", truncation=True)["input_ids"]
        rows += [[*row, label] for row in tokens]
    draw.shuffle(rows)
    write_table(folder / "data/a/samples.csv", rows[:TEXTS_A_DEVICE])
    write_table(folder / "data/b/samples.csv", rows[TEXTS_A_DEVICE:2 * TEXTS_A_DEVICE])
    write_table(folder / "unseen.csv", rows[2 * TEXTS_A_DEVICE:])
    torch.onnx.export(
        Classifier(), (torch.tensor(rows[:2])[:, :TOKENS],), folder / "model.onnx", dynamo=False,
        do_constant_folding=False, opset_version=17, input_names=["tokens"], output_names=["logits"],
        dynamic_axes={"tokens": {0: "batch"}, "logits": {0: "batch"}})


def train(folder: Path) -> None:
    start = json.loads((folder / "start.json").read_text())
    model = get_peft_model(Classifier(), LoraConfig(
        r=8, lora_alpha=16, target_modules=["query", "value"], modules_to_save=["classifier"])).eval()
    for name, values in start["adapters"].items():
        matrix = model.get_parameter(f"base_model.model.{name}.default.weight")
        matrix.data = torch.tensor(values, dtype=torch.float32).reshape(matrix.shape)
    optimizer = torch.optim.Adam([each for each in model.parameters() if each.requires_grad], start["learningRate"])
    losses = []
    for batch in torch.tensor(start["rows"]).split(start["batchSize"]):
        optimizer.zero_grad()
        loss = torch.nn.functional.cross_entropy(model(batch[:, :TOKENS]), batch[:, TOKENS])
        loss.backward()
        optimizer.step()
        losses.append(loss.item())
    print(json.dumps(losses))


def check(file: Path) -> None:
    onnx.checker.check_model(file, full_check=True)


{"prepare": prepare, "train": train, "check": check}[sys.argv[1]](*map(Path, sys.argv[2:]))
