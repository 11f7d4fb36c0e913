import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { compileCampaign } from './compile.ts'

const MODEL = readFileSync(new URL('../../../libraries/training/testdata/mlp.onnx', import.meta.url))

it('compiles a campaign with balanced class weights without running the survey', async () => {
  const training = {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD', learningRate: 0.1 },
    classWeights: 'Balanced',
  }
  const participants = { profiles: ['gateway'] }
  const spec = FederatedRoundSpec.parse({
    modelRef: { name: 'model' },
    dataset: 'data',
    rounds: 1,
    participants,
    training,
  })
  const { manifest } = await compileCampaign(spec, MODEL)
  expect(manifest.classWeights).toBeUndefined()
})

it('compiles the baselines of a Rows campaign without DP-SGD', async () => {
  const guarantee = { type: 'Rows', epsilon: 4, delta: 1e-5, maxRounds: 3, rows: { samplingRate: 0.25 } }
  const { manifest } = await compileCampaign(
    FederatedRoundSpec.parse(minimalRound({ evaluation: { split: 'Random' }, privacy: { guarantee } }).spec),
    MODEL,
  )
  expect(manifest.privacy).toBeUndefined()
})
