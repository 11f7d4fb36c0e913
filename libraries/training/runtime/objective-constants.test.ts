import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compiler/compile.ts'
import type { Objective } from '../configuration.ts'
import type { Constants } from './objective-constants.ts'
import type { TrainingManifest } from '../manifest.ts'
import { readModel } from '../onnx/read.ts'
import { LocalTrainer } from './local-trainer.ts'
import { MLP, modelBytes, someNumbers } from '../testdata/models.ts'

async function loadTrainer(objective: Objective, frozen?: string[]) {
  const compiled = await compileTraining(readModel(modelBytes(MLP)), {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD' },
    objective,
    batchSize: 4,
    ...(frozen && { frozen }),
  })
  const trainer = await LocalTrainer.load(compiled)
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  const samples = {
    x: Float32Array.from(someNumbers(12)),
    y: Float32Array.from(someNumbers(8)),
    count: 4,
  }
  const train = (constants?: Constants) =>
    trainer.trainEpochs({
      parameters,
      samples,
      epochs: 1,
      learningRate: 0.1,
      seed: 1,
      ...(constants && { constants }),
    })
  return { manifest: compiled.manifest, parameters, train }
}

const listRoles = ({ constants }: TrainingManifest) =>
  constants.map(({ role, parameter }) => `${role} ${parameter}`)

describe('objective constants', () => {
  it('declares one constant per trainable parameter', async () => {
    const { manifest } = await loadTrainer({ type: 'Proximal', mu: 1 }, ['w1', 'b2'])
    expect(listRoles(manifest)).toEqual(['reference b1', 'reference w2'])
    expect(manifest.trainableCount).toBe(12)
  })

  it('declares no constants for the Plain objective', async () => {
    const { manifest } = await loadTrainer({ type: 'Plain' })
    expect(manifest.constants).toEqual([])
  })

  it('pulls each parameter toward its reference in proportion to the distance', async () => {
    const plain = await loadTrainer({ type: 'Plain' })
    const pulled = await loadTrainer({ type: 'Proximal', mu: 0.5 })
    const start = plain.parameters
    const reference = Float32Array.from(someNumbers(start.length, 3))
    const without = await plain.train()
    const withTerm = await pulled.train({ reference })
    for (const [index, value] of withTerm.parameters.entries()) {
      const distance = start[index]! - reference[index]!
      expect(value).toBeCloseTo(without.parameters[index]! - 0.1 * 0.5 * distance, 5)
    }
  })

  const invalidCases: { name: string; objective: Objective; constants?: Constants; want: string }[] = [
    {
      name: 'a missing vector',
      objective: { type: 'Scaffold' },
      constants: { serverControl: new Float32Array(26) },
      want: 'constants.clientControl is missing; objective Scaffold needs 26 elements',
    },
    {
      name: 'a request without any vectors',
      objective: { type: 'FedDyn', alpha: 1 },
      want: 'constants.reference is missing; objective FedDyn needs 26 elements',
    },
    {
      name: 'an unused vector',
      objective: { type: 'Plain' },
      constants: { reference: new Float32Array(26) },
      want: 'constants.reference was given, but objective Plain does not use it',
    },
    {
      name: 'a vector of the wrong length',
      objective: { type: 'Proximal', mu: 1 },
      constants: { reference: new Float32Array(25) },
      want: 'constants.reference has 25 elements, expected 26',
    },
  ]
  it.each(invalidCases)('rejects $name', async ({ objective, constants, want }) => {
    const { train } = await loadTrainer(objective)
    await expect(train(constants)).rejects.toThrow(want)
  })
})
