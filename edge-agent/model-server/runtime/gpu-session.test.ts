import { describe, expect, it } from 'vitest'

import { int64Tensor } from '#training/graph/graph.ts'
import { filled, modelBytes, node, x } from '#training/testdata/models.ts'
import { LACKS_GPU_PROVIDER } from '#training/testing/gpu.ts'

import { DEFAULT_LIMITS, ModelThread } from './model-thread.ts'
import { ENTRY } from '../../testing/edge-process.ts'

const load = async (model: Uint8Array) => ModelThread.load(ENTRY, model, DEFAULT_LIMITS, true)

async function infer(thread: ModelThread, row: readonly number[]): Promise<unknown> {
  const [output] = await thread.run(
    [{ name: 'x', type: 'float32', shape: [1, row.length], data: Float32Array.from(row) }],
    [],
  )
  return output?.data
}

describe.skipIf(LACKS_GPU_PROVIDER)('GPU inference', () => {
  it('runs several models concurrently while others are loaded and unloaded', async () => {
    const serve = async (factor: number): Promise<void> => {
      const thread = await load(
        modelBytes({ nodes: [node('MatMul', ['x', 'w'], 'y')], initializers: { w: filled(factor, 3, 1) } }),
      )
      expect(thread.description.whyNoGpu).toBeUndefined()
      for (let value = 0; value < 60 * factor; value++)
        expect(await infer(thread, [value, 1, 2])).toEqual(Float32Array.of(factor * (value + 3)))
      await thread.retire()
    }
    await Promise.all([serve(4), serve(1).then(async () => serve(2))])
  })

  it('falls back to the CPU when the GPU output differs', async () => {
    const initializers = {
      from: int64Tensor([5]),
      to: int64Tensor([0]),
      axis: int64Tensor([1]),
      step: int64Tensor([-2]),
    }
    const nodes = [node('Slice', ['x', ...Object.keys(initializers)], 'y')]
    const thread = await load(modelBytes({ nodes, initializers, inputs: [x('batch', 7)] }))
    expect(thread.description.whyNoGpu).toBe('output y differs between GPU and CPU')
    expect(await infer(thread, [0, 1, 2, 3, 4, 5, 6])).toEqual(Float32Array.of(5, 3, 1))
    await thread.retire()
  })
})
