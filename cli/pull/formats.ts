export const FORMATS = ['onnx', 'safetensors', 'tflite'] as const
export type Format = (typeof FORMATS)[number]
