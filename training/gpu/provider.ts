/* ONNX Runtime's WebGPU provider, which reaches any GPU through its Vulkan driver, and whether this machine has one. */
import { InferenceSession, listSupportedBackends } from '../runtime/onnx-runtime.ts'

import { COMPILED_OPSET, writeModel } from '../model/write.ts'
import { sessionOptions } from '../runtime/session-options.ts'

/** @param threads for the operators that the GPU lacks */
export function gpuOptions(
  threads: number,
  forceCpuNodeNames: readonly string[] = [],
): InferenceSession.SessionOptions {
  // In the default layout, NHWC, convolutions of 6, 9, 15, … input channels give wrong numbers.
  const provider = {
    name: 'webgpu',
    preferredLayout: 'NCHW',
    ...(forceCpuNodeNames.length > 0 && { forceCpuNodeNames }),
  } as const
  return { ...sessionOptions(threads), executionProviders: [provider] }
}

/** Why nothing can run on a GPU here, with the remedy. Undefined if something can. */
export async function whyNoGpu(): Promise<string | undefined> {
  if (!listSupportedBackends().some(({ name }) => name === 'webgpu'))
    return 'this ONNX Runtime has no WebGPU provider: use an image with one that has (docs/gpu.md)'
  try {
    const session = await InferenceSession.create(copyingGraph([[1]]), gpuOptions(1))
    await session.release()
    return undefined
  } catch {
    return 'no Vulkan driver offers a GPU: give the pod one by resources and runtimeClassName (docs/gpu.md)'
  }
}

/** An ONNX file that copies its inputs `in.0`, `in.1`, … to `out.0`, `out.1`, … */
export function copyingGraph(shapes: readonly (readonly number[])[]): Uint8Array {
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
