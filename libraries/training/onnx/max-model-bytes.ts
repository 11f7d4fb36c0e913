/** The size limit of a model file. It is not in read.ts, because that module builds ONNX's schemas when it loads. */
export const MAX_MODEL_BYTES = 256 * 2 ** 20
