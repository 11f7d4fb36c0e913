"""The smallest services that a user would write instead of the agent and the collector.

Usage: service.py FOLDER KIND PORT. The kinds plain and uvloop answer tensors and records, and mqtt turns readings into
commands.
"""

import json
import sys
from pathlib import Path

import numpy as np
import onnxruntime
import uvicorn
from fastapi import FastAPI, Request
from fastapi.responses import JSONResponse
from paho.mqtt import client as mqtt
from paho.mqtt.enums import CallbackAPIVersion

OPTIONS = onnxruntime.SessionOptions()
OPTIONS.intra_op_num_threads = 1
SESSIONS = {path.stem: onnxruntime.InferenceSession(path, OPTIONS) for path in Path(sys.argv[1]).glob("*.onnx")}
DATA = {name: json.loads(each.get_modelmeta().custom_metadata_map["tributary.data"]) for name, each in SESSIONS.items()}
COLUMNS = {name: [column["name"] for column in data.get("columns", [])] for name, data in DATA.items()}

app = FastAPI()


@app.get("/v2/models/{name}/ready")
async def ready(name: str) -> JSONResponse:
    return JSONResponse({"ready": name in SESSIONS})


@app.post("/v2/models/{name}/infer")
async def infer(name: str, request: Request) -> JSONResponse:
    body = await request.json()
    if "inputs" in body:
        tensor = body["inputs"][0]
        values = np.array(tensor["data"], np.float32).reshape(tensor["shape"])
        scores = SESSIONS[name].run(None, {tensor["name"]: values})[0]
        output = {"name": "output", "datatype": "FP32", "shape": scores.shape, "data": scores.ravel().tolist()}
        return JSONResponse({"model_name": name, "outputs": [output]})
    rows = np.array([[record[column] for column in COLUMNS[name]] for record in body["instances"]], np.float32)
    scores = SESSIONS[name].run(None, {"input": rows})[0]
    odds = np.exp(scores - scores.max(axis=1, keepdims=True))
    shares = (odds / odds.sum(axis=1, keepdims=True)).tolist()
    classes = DATA[name]["classes"]
    answers = [
        {"prediction": classes[best], "probabilities": dict(zip(classes, row, strict=True))}
        for best, row in zip(scores.argmax(axis=1).tolist(), shares, strict=True)
    ]
    return JSONResponse({"predictions": answers})


def command(client: mqtt.Client, _data: object, message: mqtt.MQTTMessage) -> None:
    level = SESSIONS["gauge"].run(None, {"x": np.array([[float(message.payload)]], np.float32)})[0].item()
    client.publish("script/a/valve", "open" if level >= 8 else "close")


def main() -> None:
    kind, port = sys.argv[2], int(sys.argv[3])
    if kind == "mqtt":
        client = mqtt.Client(CallbackAPIVersion.VERSION2)
        client.on_message = command
        client.connect("127.0.0.1", port)
        client.subscribe("script/a/pressure")
        client.loop_forever()
    # Without its optional packages uvloop and httptools, uvicorn uses these two.
    plain = {"loop": "asyncio", "http": "h11"} if kind == "plain" else {}
    uvicorn.run(app, host="127.0.0.1", port=port, log_level="warning", **plain)  # type: ignore[arg-type]


if __name__ == "__main__":
    main()
