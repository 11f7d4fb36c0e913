/* Always import ONNX Runtime through this module, which disables its telemetry. */
import './no-telemetry.ts'

export { InferenceSession, listSupportedBackends, Tensor, type OnnxValue } from 'onnxruntime-node'
