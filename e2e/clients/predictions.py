"""Queries an agent with the Triton and KServe clients, using their defaults, and prints the decoded responses.

usage: predictions.py <host:port> <model that doubles x of shape [n, 3]> <model of the columns wind and speed, and of classes>
    <folder with red.png and green.jpg for the model colors, and half.wav for the model level>
"""

import asyncio
import base64
import importlib.util
import json
import sys
import types
from pathlib import Path
from unittest.mock import MagicMock

import numpy as np
import tritonclient.http as triton

ADDRESS, MODEL, TABLE, FOLDER = sys.argv[1:]
IMAGES = [Path(FOLDER, name).read_bytes() for name in ["red.png", "green.jpg"]]
BASE64 = [base64.b64encode(image).decode() for image in IMAGES]
X = np.arange(6, dtype=np.float32).reshape(2, 3)


def ask_triton():
    client = triton.InferenceServerClient(ADDRESS)
    x = triton.InferInput("x", list(X.shape), "FP32")
    x.set_data_from_numpy(X)
    unknown = triton.InferInput("x", [1, 3], "FP32")
    unknown.set_data_from_numpy(np.full((1, 3), np.nan, dtype=np.float32))
    packed = client.infer(MODEL, [x], request_compression_algorithm="gzip", request_id="7")
    named = client.infer(MODEL, [x], outputs=[triton.InferRequestedOutput("y")])
    try:
        client.get_model_config(MODEL)
        refusal = None
    except triton.InferenceServerException as error:
        refusal = error.message()
    return {
        "ready": client.is_server_ready() and client.is_model_ready(MODEL),
        "plain": client.infer(MODEL, [x]).as_numpy("y").tolist(),
        "packed": packed.as_numpy("y").tolist(),
        "id": packed.get_response()["id"],
        "named": named.as_numpy("y").tolist(),
        "unknown": bool(np.isnan(client.infer(MODEL, [unknown]).as_numpy("y")).all()),
        "refusal": refusal,
    }


def ask_with_columns():
    def column(name, values, datatype):
        tensor = triton.InferInput(name, [len(values), 1], datatype)
        tensor.set_data_from_numpy(np.array(values).reshape(-1, 1))
        return tensor

    wind = column("wind", np.array(["N", "S"], dtype=object), "BYTES")
    speed = column("speed", [31.5, np.nan], "FP64")
    outputs = [triton.InferRequestedOutput("predict"), triton.InferRequestedOutput("y")]
    answer = triton.InferenceServerClient(ADDRESS).infer(TABLE, [wind, speed], outputs=outputs)
    names = [name.decode() for name in answer.as_numpy("predict").flatten()]
    return {"y": answer.as_numpy("y").tolist(), "names": names}


def send_files_with_triton():
    client = triton.InferenceServerClient(ADDRESS)

    def infer(model, files, output, binary=True):
        x = triton.InferInput("x", [len(files)], "BYTES")
        x.set_data_from_numpy(np.array(files, dtype=object), binary_data=binary)
        return client.infer(model, [x], outputs=[triton.InferRequestedOutput(output)]).as_numpy(output).flatten()

    try:
        infer("colors", [b"\x00", IMAGES[0]], "predict")
        refusal = None
    except triton.InferenceServerException as error:
        refusal = error.message()
    return {
        "binary": [name.decode() for name in infer("colors", IMAGES, "predict")],
        "base64": [name.decode() for name in infer("colors", BASE64, "predict", binary=False)],
        "level": infer("level", [Path(FOLDER, "half.wav").read_bytes()], "y").item(),
        "refusal": refusal,
    }


def import_kserve():
    """Stubs the dependencies of KServe's server (300 MB), which the package imports but the client does not need."""
    for unused in ["pandas", "psutil", "cloudevents", "cloudevents.conversion", "cloudevents.http", "fastapi"]:
        sys.modules[unused] = MagicMock()
    sys.modules["fastapi.responses"] = MagicMock()
    package = types.ModuleType("kserve")
    package.__path__ = importlib.util.find_spec("kserve").submodule_search_locations
    sys.modules["kserve"] = package


async def ask_kserve():
    import_kserve()
    from kserve.inference_client import InferenceRESTClient, RESTConfig
    from kserve.protocol.infer_type import InferInput, InferRequest

    x = InferInput("x", list(X.shape), "FP32")
    x.set_data_from_numpy(X)
    url = f"http://{ADDRESS}"
    async with InferenceRESTClient(RESTConfig(protocol="v2")) as client:
        answer = await client.infer(url, InferRequest(model_name=MODEL, infer_inputs=[x]), model_name=MODEL)
        ready = await client.is_server_ready(url) and await client.is_model_ready(url, MODEL)
    return {"ready": ready, "plain": answer.outputs[0].as_numpy().tolist()}


async def send_files_with_kserve():
    from kserve.inference_client import InferenceRESTClient, RESTConfig
    from kserve.protocol.infer_type import InferInput, InferRequest, RequestedOutput

    binary = InferInput("x", [len(IMAGES)], "BYTES")
    binary.set_data_from_numpy(np.array(IMAGES, dtype=object))
    names = {}
    async with InferenceRESTClient(RESTConfig(protocol="v2")) as client:
        for form, x in {"binary": binary, "base64": InferInput("x", [len(BASE64)], "BYTES", data=BASE64)}.items():
            request = InferRequest("colors", [x], request_outputs=[RequestedOutput("predict")])
            answer = await client.infer(f"http://{ADDRESS}", request, model_name="colors")
            names[form] = answer.outputs[0].data
    return names


answers = {"triton": ask_triton(), "columns": ask_with_columns(), "kserve": asyncio.run(ask_kserve())}
answers["files"] = {"triton": send_files_with_triton(), "kserve": asyncio.run(send_files_with_kserve())}
print(json.dumps(answers))
