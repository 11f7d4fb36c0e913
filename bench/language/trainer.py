"""The Python side of bench/language. JOB is lora or classify.

trainer.py JOB prepare   writes the texts and the initial weights to the working directory
trainer.py JOB train     the container trainer
trainer.py JOB check     loads the published version, and prints its held-out loss and the whole model's bytes
"""

import json
import sys
from pathlib import Path
from typing import Any

import torch
import tributary_fl
from peft import LoraConfig, get_peft_model
from texts import FAULTS, write_nodes
from transformers import AutoModelForCausalLM, AutoModelForSequenceClassification, AutoTokenizer
from tributary_fl.torch import get_parameters, load, save, set_parameters

NAMES = {"lora": "distilbert/distilgpt2", "classify": "sentence-transformers/all-MiniLM-L6-v2"}
TEXTS_PER_NODE = {"lora": (16, 8), "classify": (96, 48)}

job, command = sys.argv[1:]
torch.manual_seed(1)
tokenizer = AutoTokenizer.from_pretrained(NAMES[job])
if job == "lora":
    tokenizer.pad_token = tokenizer.eos_token
    adapters = LoraConfig(r=8, lora_alpha=16, target_modules=["c_attn"], fan_in_fan_out=True)
    model = get_peft_model(AutoModelForCausalLM.from_pretrained(NAMES[job]), adapters)
else:
    model = AutoModelForSequenceClassification.from_pretrained(NAMES[job], num_labels=len(FAULTS))
    for name, parameter in model.named_parameters():
        parameter.requires_grad = any(part in name for part in ("layer.4.", "layer.5.", "pooler", "classifier"))


def run(tickets: list[dict[str, Any]]) -> Any:
    batch = tokenizer([each["text"] for each in tickets], padding=True, return_tensors="pt")
    if job == "lora":
        return model(**batch, labels=batch.input_ids.masked_fill(batch.attention_mask == 0, -100))
    return model(**batch, labels=torch.tensor([each["label"] for each in tickets]))


def train(task: tributary_fl.Task, tickets: list[dict[str, Any]]) -> None:
    torch.manual_seed(task.seed)
    optimizer = torch.optim.Adam(model.train().parameters(), task.learning_rate)
    losses = []
    for batch in torch.randperm(len(tickets)).split(task.batch_size):
        loss = run([tickets[at] for at in batch]).loss
        loss.backward()
        optimizer.step()
        optimizer.zero_grad()
        losses.append(loss.item())
    task.done(get_parameters(model, task.names), samples=len(tickets), metrics={"loss": sum(losses) / len(losses)})


@torch.no_grad()
def evaluate(tickets: list[dict[str, Any]]) -> dict[str, float]:
    model.eval()
    output = run(tickets)
    if job == "lora":
        return {"loss": output.loss.item()}
    is_right = output.logits.argmax(1) == torch.tensor([each["label"] for each in tickets])
    return {"loss": output.loss.item(), "accuracy": is_right.float().mean().item()}


if command == "prepare":
    write_nodes(Path(), *TEXTS_PER_NODE[job])
    save(model, "model.safetensors", trainable_only=True)
elif command == "check":
    load(model, "out/tickets.safetensors", trainable_only=True)
    nodes = [evaluate(json.loads(file.read_text())["evaluate"]) for file in Path().glob("data/*/tickets.json")]
    size = sum(parameter.nbytes for parameter in model.parameters())
    print(json.dumps({"loss": sum(each["loss"] for each in nodes) / len(nodes), "bytes": size}))
else:
    for task in tributary_fl.tasks():
        set_parameters(model, task.parameters())
        tickets = json.loads(task.data.read_text())[task.kind]
        if task.kind == "train":
            train(task, tickets)
        else:
            task.done(samples=len(tickets), metrics=evaluate(tickets))
