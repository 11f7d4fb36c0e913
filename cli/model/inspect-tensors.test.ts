import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'

import { encodeSafetensors } from '#util/safetensors/file.ts'
import { readModel } from '#training/index.ts'
import { recordedFile } from '#training/testing/recorded.ts'
import { formatInspection } from './format.ts'
import { formatTensors, inspectTensors } from './inspect-tensors.ts'
import { inspectModel } from './inspect.ts'
import { readModelBytes } from './read-model.ts'

describe('model inspect for a container trainer', () => {
  it.each(['net.safetensors', 'net.onnx'])('lists the tensors of %s with their roles', (file) => {
    const lines = formatTensors(inspectTensors(recordedFile(file), {}))
      .replaceAll(/ +/g, ' ')
      .split('\n')
    expect(lines[0]).toContain("tensors in the model's order")
    expect(lines).toEqual(
      expect.arrayContaining([
        'shift F32 [3, 1, 1] 3 state',
        'stem.bias F32 [2] 2 constant (frozen)',
        'norm.num_batches_tracked I64 [] 1 constant',
        'mix.weight F32 [3, 3] 9 learns',
        'head.weight F32 [3, 3] 9 tied to mix.weight',
        'elements: 80 trainable, 9 running state, 9 constant',
        'can be trained with trainer.type: Container',
      ]),
    )
  })

  it('lists a file that cannot be trained, and escapes its names', () => {
    const bytes = encodeSafetensors([{ name: 'a\u001b[2J', dtype: 'U8', shape: [], data: Uint8Array.of(1) }])
    const inspection = inspectTensors(bytes, {})
    expect(inspection.trainable).toBe(false)
    expect(formatTensors(inspection)).toMatch(/a\\u001b\[2J +U8[^]*cannot be trained:\n.*no trainable tensor/)
  })

  it('rejects the options of the built-in engine', () => {
    expect(() => inspectTensors(recordedFile('net.safetensors'), { frozen: ['a'] })).toThrow('--frozen')
  })
})

describe('the commands for the built-in engine', () => {
  it('count the recorded tensors, and do not claim that requires_grad is lost', async () => {
    const inspection = await inspectModel(readModel(recordedFile('net.onnx')), {})
    expect(inspection.notes).toEqual([])
    expect(formatInspection(inspection)).toContain('recorded tensors: 16 (frozen: 2, buffers: 4, tied: 1)')
  })

  it('say that a safetensors file has no graph', async () => {
    const file = fileURLToPath(
      new URL('../../libraries/training/testdata/recorded/net.safetensors', import.meta.url),
    )
    await expect(readModelBytes(file)).rejects.toThrow(/has no graph; .* trainer.type Container/)
  })
})
