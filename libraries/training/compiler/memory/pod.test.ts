import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'

import { readModel } from '../../onnx/read.ts'
import { modelBytes, node, weight, x } from '../../testdata/models.ts'
import { compileTraining } from '../compile.ts'
import { compileForPod, type PodRequest } from './pod.ts'

const MIB = 2 ** 20
const LOSS = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' } } as const

/** Its activations are much larger than its weights. */
const DENSE = readModel(
  modelBytes({
    inputs: [x('batch', 1)],
    nodes: [
      node('MatMul', ['x', 'up'], 'wide'),
      node('Tanh', ['wide'], 'bent'),
      node('MatMul', ['bent', 'down'], 'y'),
    ],
    initializers: { up: weight(1, 2048), down: weight(2048, 1) },
  }),
)
const configuration = { ...LOSS, batchSize: 512 }

async function getFailure(compiling: Promise<unknown>): Promise<string> {
  return await compiling.then(
    () => '',
    (error: unknown) => String(error),
  )
}

describe('compileForPod', () => {
  it('compiles the usual graphs without a limit, and with a limit that suffices', async () => {
    const { trainingStep } = await compileTraining(DENSE, configuration)
    const { podBytes, shared } = await compileForPod(DENSE, { configuration })
    const limited = await compileForPod(DENSE, { configuration, podLimitBytes: podBytes })
    expect([shared.trainingStep, limited.shared.trainingStep]).toEqual([trainingStep, trainingStep])
    expect(podBytes).toBeGreaterThan(192 * MIB + shared.report.memory.peak)
    expect(limited.slowdown).toBeUndefined()
  })

  it.each<Pick<PodRequest, 'personalization'>>([{}, { personalization: { type: 'Ditto', lambda: 0.1 } }])(
    'chooses a plan that fits and says that it is slower (%j)',
    async (personal) => {
      const podLimitBytes = 203 * MIB
      const { podBytes, slowdown } = await compileForPod(DENSE, { configuration, ...personal, podLimitBytes })
      expect(podBytes).toBeLessThanOrEqual(podLimitBytes)
      expect(slowdown).toMatch(/203Mi .* micro-batches.* a limit of \d+Mi does not need it/)
    },
  )

  it('names a limit and a batch size that do fit if no plan does', async () => {
    // BatchNormalization rules out micro-batches.
    const model = readModel(readFileSync(new URL('../../testdata/cnn.onnx', import.meta.url)))
    const compile = async (batchSize: number, mebibytes: number) =>
      await compileForPod(model, { configuration: { ...LOSS, batchSize }, podLimitBytes: mebibytes * MIB })
    const message = await getFailure(compile(512, 200))
    const [, limit, batchSize] = /(\d+)Mi[^,\d]*, or with training.batchSize (\d+)$/.exec(message) ?? []
    expect(message).toContain('batchSize 512 does not fit into the 200Mi of template.resources.limits.memory')
    expect((await compile(512, Number(limit))).podBytes).toBeLessThanOrEqual(Number(limit) * MIB)
    expect((await compile(Number(batchSize), 200)).podBytes).toBeLessThanOrEqual(200 * MIB)
  })

  it('names no batch size if the process alone exceeds the limit', async () => {
    const message = await getFailure(compileForPod(DENSE, { configuration, podLimitBytes: 100 * MIB }))
    expect(message).toMatch(/create the campaign with a limit of 256Mi$/)
  })

  it("reports a memoryLimit that is too low in that field's terms", async () => {
    const request = { configuration: { ...configuration, memoryLimitBytes: 1 }, podLimitBytes: 1024 * MIB }
    await expect(compileForPod(DENSE, request)).rejects.toThrow('memoryLimit is 1 bytes')
  })
})
