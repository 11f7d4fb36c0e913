"""Serves the benchmark's models with KServe and ONNX Runtime, on loopback: peer.py FOLDER PORT."""

import asyncio
import base64
import io
import logging
import sys
from pathlib import Path
from typing import Any

import numpy as np
import onnxruntime
import uvicorn
from kserve import InferOutput, InferRequest, InferResponse, Model, ModelServer
from PIL import Image

RESIZE, CROP = 256, 224


def preprocess(file: bytes) -> np.ndarray:
    """Resizes and crops as torchvision does. The model normalizes the pixels itself."""
    image = Image.open(io.BytesIO(file)).convert("RGB")
    width, height = (RESIZE * side // min(image.size) for side in image.size)
    left, top = round((width - CROP) / 2), round((height - CROP) / 2)
    resized = image.resize((width, height), Image.Resampling.BILINEAR)
    cropped = resized.crop((left, top, left + CROP, top + CROP))
    return np.asarray(cropped, dtype=np.float32).transpose(2, 0, 1)[np.newaxis]


class OnnxModel(Model):
    def __init__(self, path: Path) -> None:
        super().__init__(path.stem)
        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads = options.inter_op_num_threads = 1
        self.session = onnxruntime.InferenceSession(path, options)
        self.output = self.session.get_outputs()[0].name
        self.ready = True

    async def predict(self, payload: InferRequest, headers: Any = None, response_headers: Any = None) -> InferResponse:
        given = payload.inputs[0]
        x = preprocess(base64.b64decode(given.data[0])) if given.datatype == "BYTES" else given.as_numpy()
        [y] = self.session.run(None, {given.name: x})
        binary = payload.use_binary_outputs
        output = InferOutput(self.output, list(y.shape), "FP32")
        output.set_data_from_numpy(y, binary_data=binary)
        return InferResponse(payload.id or "", self.name, [output], use_binary_outputs=binary)


class LoopbackConfig(uvicorn.Config):
    """KServe has no setting for its address, and would listen on all interfaces."""

    def __init__(self, *args: Any, **settings: Any) -> None:
        super().__init__(*args, **{**settings, "host": "127.0.0.1", "access_log": False})


def main() -> None:
    folder, port = sys.argv[1:]
    uvicorn.Config = LoopbackConfig  # type: ignore[misc]
    server = ModelServer(http_port=int(port), enable_grpc=False, enable_latency_logging=False)
    # The agent logs nothing per request either.
    logging.disable(logging.INFO)
    # KServe expects an event loop before it starts its own. Python 3.14 no longer creates one on demand.
    asyncio.set_event_loop(asyncio.new_event_loop())
    server.start([OnnxModel(path) for path in sorted(Path(folder).glob("*.onnx"))])


if __name__ == "__main__":
    main()
