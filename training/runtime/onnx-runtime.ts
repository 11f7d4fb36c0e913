/* Import ONNX Runtime from here only: then it reports nothing to its maker. */
import './no-telemetry.ts'

export { InferenceSession, listSupportedBackends, Tensor, type OnnxValue } from 'onnxruntime-node'
