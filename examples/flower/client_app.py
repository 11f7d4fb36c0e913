"""An ordinary Flower ClientApp. It imports nothing from Tributary."""

from __future__ import annotations

from flwr.app import Array, ArrayRecord, Context, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp

import task

app = ClientApp()


def read_weights(message: Message) -> task.Weights:
    return {name: array.numpy() for name, array in message.content.array_records["arrays"].items()}


@app.train()
def train(message: Message, context: Context) -> Message:
    samples, _ = task.load_data(str(context.node_config["data-path"]))
    epochs, learning_rate = int(context.run_config["local-epochs"]), float(context.run_config["learning-rate"])
    weights = task.train(read_weights(message), samples, epochs, learning_rate)
    loss, _ = task.score(weights, samples)
    arrays = ArrayRecord({name: Array(array) for name, array in weights.items()})
    metrics = MetricRecord({"train_loss": loss, "num-examples": len(samples[1])})
    return Message(RecordDict({"arrays": arrays, "metrics": metrics}), reply_to=message)


@app.evaluate()
def evaluate(message: Message, context: Context) -> Message:
    _, samples = task.load_data(str(context.node_config["data-path"]))
    loss, accuracy = task.score(read_weights(message), samples)
    metrics = MetricRecord({"eval_loss": loss, "eval_acc": accuracy, "num-examples": len(samples[1])})
    return Message(RecordDict({"metrics": metrics}), reply_to=message)
