import { expect, it } from 'vitest'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { sumBy } from '#util/sum.ts'
import type { Learner } from './alone-engine.ts'
import { trainRounds } from './best-round.ts'
import type { EvaluationContext, ScoredSamples } from './scored-samples.ts'

it('scores no block with a round that this block has chosen', async () => {
  // losses[round - 1][sample]. Round 2 has the lower total loss, but only because it is lucky on sample 0.
  const losses = [
    [1, 1, 1, 1],
    [-9, 2, 2, 2],
  ]
  const heldOut = {
    source: { count: 4, labels: Float32Array.of(0, 1, 2, 3) },
    blocks: [0, 1, 2, 3].map((sample) => Uint32Array.of(sample)),
  } as unknown as ScoredSamples
  const trainer = {
    manifest: { loss: { type: 'Model' }, label: {} },
    evaluate: ({
      parameters: [round = 0],
      samples,
    }: {
      parameters: Float32Array
      samples: { labels: Float32Array }
    }) => {
      const loss = sumBy([...samples.labels], (sample) => losses[round - 1]?.[sample] ?? NaN)
      return Promise.resolve({ samples: 1, sums: { loss, weight: 1 }, metrics: { loss } })
    },
  }
  const learner = {
    initial: Float32Array.of(0),
    train: (_, { round }) => Promise.resolve(Float32Array.of(round)),
  } as Learner
  const spec = FederatedRoundSpec.parse(minimalRound({ publish: 'BestRound' }).spec)
  const rounds = [1, 2].map((round) => ({ round, learningRate: 1, seed: 0 }))
  const plan = { node: 'a', spec, rounds, heldOut }
  const { parameters, byBlock } = await trainRounds(plan, learner, {
    trainer,
    settings: { minimumSamples: 0 },
  } as unknown as EvaluationContext)
  expect([parameters, ...[0, 1, 2, 3].map(byBlock)].map(([round]) => round)).toEqual([2, 1, 2, 2, 2])
})
