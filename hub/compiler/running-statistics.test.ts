import { fileURLToPath } from 'node:url'

import { expect, it } from 'vitest'

import { compile } from './compile.ts'
import type { WriteOutput } from './output.ts'

const MODEL = fileURLToPath(new URL('../../libraries/training/testdata/cnn.onnx', import.meta.url))
const discard: WriteOutput = async () => await Promise.resolve({ path: '', byteLength: 0 })

async function compileForNodes(frozen: string[], local: string[]) {
  const configuration = {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: 2,
    frozen,
  }
  const settings = {
    configuration: JSON.stringify(configuration),
    personalization: JSON.stringify({ type: 'LocalParameters', names: local }),
    rejectsRunningStatistics: true,
  }
  return await compile({ kind: 'compile', model: MODEL, settings }, discard)
}

it('names the running statistics that a Nodes guarantee would merge', async () => {
  await expect(compileForNodes([], ['1.running_*'])).rejects.toThrow(
    /learn from the data: "5.running_mean", "5.running_var"; keep them on the node/,
  )
})

it('accepts running statistics that are frozen or local', async () => {
  expect((await compileForNodes(['5.running_*'], ['1.running_*'])).localRanges).toHaveLength(2)
})
