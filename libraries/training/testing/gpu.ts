import { beforeAll } from 'vitest'

/** GPU tests are skipped on other architectures, because onnxruntime-node ships WebGPU only for x64. */
export const LACKS_GPU_PROVIDER = process.arch !== 'x64'

/** Lets the tests of a suite share their compiled shaders. SwiftShader spends most of its time compiling them. */
export function shareGpu(): void {
  beforeAll(async () => {
    // Imported lazily, because some importers of this file never load ONNX Runtime.
    const hold = await (await import('../runtime/gpu/provider.ts')).holdGpu()
    return async () => await hold.release()
  })
}
