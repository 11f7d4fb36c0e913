// Configures ONNX Runtime's WebGPU provider and checks its availability. Any GPU with a Vulkan driver works, but not
// Debian 12's llvmpipe. On SwiftShader, operators such as Sin and Cos differ from the CPU by up to 2e-4.
import { InferenceSession, listSupportedBackends } from '../../onnx/onnx-runtime.ts'

import { COMPILED_OPSET, writeModel } from '../../onnx/write.ts'
import { sessionOptions } from '../../onnx/session-options.ts'

/** @param threads CPU threads for operators that the GPU provider lacks */
export function gpuOptions(
  threads: number,
  forceCpuNodeNames: readonly string[] = [],
): InferenceSession.SessionOptions {
  // In the default NHWC layout, convolutions with 6, 9, 15, … input channels give wrong results.
  const provider = {
    name: 'webgpu',
    preferredLayout: 'NCHW',
    ...(forceCpuNodeNames.length > 0 && { forceCpuNodeNames }),
  } as const
  return { ...sessionOptions(threads), executionProviders: [provider] }
}

/** Returns undefined if a GPU is usable. Otherwise returns the reason and a remedy. */
export async function findGpuProblem(): Promise<string | undefined> {
  if (!listSupportedBackends().some(({ name }) => name === 'webgpu'))
    return 'this ONNX Runtime has no WebGPU provider: use an image with one that has (docs/kinds/federatedround.md#gpus)'
  try {
    await (await holdGpu()).release()
    return undefined
  } catch {
    return 'no Vulkan driver offers a GPU: give the pod one by resources and runtimeClassName (docs/kinds/federatedround.md#gpus)'
  }
}

export type GpuHold = Pick<InferenceSession, 'release'>

/** Keeps the device open. ONNX Runtime closes it with its last session, and discards the compiled shaders. */
export async function holdGpu(): Promise<GpuHold> {
  return await InferenceSession.create(buildCopyGraph([[1]]), gpuOptions(1))
}

/** Builds an ONNX file that copies its inputs `in.0`, `in.1`, … to `out.0`, `out.1`, … */
export function buildCopyGraph(shapes: readonly (readonly number[])[]): Uint8Array {
  const side = (name: string) =>
    shapes.map((shape, index) => ({ name: `${name}.${index}`, type: 'float32' as const, shape }))
  const nodes = shapes.map((_, index) => ({
    op: 'Identity',
    name: '',
    inputs: [`in.${index}`],
    outputs: [`out.${index}`],
    attributes: {},
  }))
  const graph = { inputs: side('in'), outputs: side('out'), initializers: new Map(), nodes }
  return writeModel(graph, 'copies', COMPILED_OPSET)
}
