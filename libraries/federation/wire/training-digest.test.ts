import { expect, it } from 'vitest'

import { HoldoutSplit, TrainAssignment } from './generated/tributary.ts'
import { digestTraining } from './training-digest.ts'

const blob = (digest: string) => ({ digest, size: 1 })
const BASE = TrainAssignment.fromPartial({
  graphs: { manifest: blob('m'), trainingStep: blob('t') },
  parameters: blob('p'),
  training: { epochs: 1, learningRate: 0.1 },
})
const withTraining = (changes: object) => ({ training: { ...BASE.training!, ...changes } })

it.each([
  withTraining({ learningRate: 1e-30 }),
  withTraining({ epochs: 2 }),
  withTraining({ seed: 2 }),
  withTraining({ holdoutFraction: 0.99 }),
  withTraining({ holdoutSplit: HoldoutSplit.RANDOM }),
  withTraining({ trainer: '{}' }),
  { graphs: { ...BASE.graphs!, trainingStep: blob('other') } },
  { graphs: { ...BASE.graphs!, gpuStep: blob('g') } },
  { parameters: blob('other') },
  { serverControl: blob('c') },
  { transfer: '{}' },
])('changes with what shapes an update (%#)', (changes) => {
  expect(digestTraining({ ...BASE, ...changes })).not.toBe(digestTraining(BASE))
})

it('is the same in a retry, and on both sides of the wire', () => {
  const retry = {
    ...BASE,
    ...withTraining({ rounds: 9, deadlineSeconds: 5, evaluation: '{}' }),
    deadlineUnixMs: 7,
  }
  expect(digestTraining(TrainAssignment.decode(TrainAssignment.encode(retry).finish()))).toBe(
    digestTraining(BASE),
  )
})
