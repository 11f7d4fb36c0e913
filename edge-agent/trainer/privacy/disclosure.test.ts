// pod-privacy.loopback.test.ts has the guarantees on the wire. These cases need masks, a GPU or a container trainer.
import { describe, expect, it } from 'vitest'

import type { Protection, RowsGuarantee } from '#federation/privacy/settings.ts'
import type { EvaluationResult } from '#federation/wire/generated/tributary.ts'

import { discloseMessage, discloseTraining, isPrivate } from './disclosure.ts'

const MASKS: Protection = { secureAggregation: { minMembers: 3, maxChange: 1 } }
const ROWS = {
  type: 'Rows',
  metric: { name: 'accuracy' },
} as RowsGuarantee
const NODES = { type: 'Nodes', metric: { name: 'dice' } } as Protection['guarantee']

const RESULT: EvaluationResult = {
  round: 1,
  parametersDigest: 'd',
  samples: 41,
  metrics: { accuracy: 37 / 41, loss: 1234.5 },
  device: { device: 'CPU', reason: 'Faster', message: '12 ms for 164 samples' },
  data: { rows: 205, samples: 205, skipped: {}, notes: ['a note'] },
  statistics: { values: {}, withheld: '', ratios: { values: { accuracy: { sum: 37, count: 41 } } } },
  initial: { samples: 41, metrics: {} },
}

describe('what a pod discloses', () => {
  it.each([
    { name: 'masks', protection: MASKS, samples: 1, metrics: { accuracy: 0.902, loss: 1230 } },
    {
      name: 'masks and Rows',
      protection: { ...MASKS, guarantee: ROWS },
      samples: 1,
      metrics: { accuracy: 37 / 41 },
    },
    { name: 'Rows', protection: { guarantee: ROWS }, samples: 1, metrics: { accuracy: 37 / 41 } },
    { name: 'Nodes without its metric', protection: { guarantee: NODES }, samples: 0, metrics: {} },
  ])('has no sample count in an evaluation with $name', ({ protection, samples, metrics }) => {
    const device = { device: 'CPU', reason: 'Faster', message: '' }
    expect(
      discloseMessage({ kind: { $case: 'evaluation', value: RESULT } }, protection)?.kind?.value,
    ).toStrictEqual({ round: 1, parametersDigest: 'd', samples, metrics, device })
  })

  it('has only means in a comparison under masks, and no comparison under a guarantee', () => {
    const comparison = { base: RESULT, result: RESULT, published: RESULT }
    const send = (protection: Protection) =>
      discloseMessage({ kind: { $case: 'evaluation', value: { ...RESULT, comparison } } }, protection)?.kind
        ?.value
    const means = { samples: 1, metrics: { accuracy: 0.902, loss: 1230 } }
    expect((send(MASKS) as EvaluationResult).comparison).toEqual({
      base: means,
      result: means,
      published: means,
    })
    expect(send({ guarantee: ROWS })).not.toHaveProperty('comparison')
  })

  it.each([MASKS, { guarantee: NODES }])(
    "has a trainer's warnings, but no metrics of its training (%#)",
    (protection) => {
      const ratios = { dice: { sum: 37, count: 41 } }
      const trainer = { round: 1, training: ratios, received: ratios, warnings: ['MissedFirstRound'] }
      const sent = discloseMessage(
        { kind: { $case: 'evaluation', value: { ...RESULT, trainer } } },
        protection,
      )
      expect(sent?.kind?.value).toHaveProperty('trainer', {
        ...trainer,
        round: 0,
        training: {},
        received: {},
      })
    },
  )

  it.each([
    { protection: MASKS, found: { isReread: true }, sent: undefined },
    { protection: MASKS, found: { heldOutChanged: true }, sent: true },
    { protection: { guarantee: NODES }, found: { heldOutChanged: true }, sent: undefined },
    { protection: { guarantee: NODES }, found: { isReread: true }, sent: true },
  ])(
    'tells of changed samples under a guarantee only what the settings tell (%#)',
    ({ protection, found, sent }) => {
      const message = discloseMessage(
        { kind: { $case: 'evaluation', value: { ...RESULT, ...found } } },
        protection,
      )
      expect((message!.kind!.value as EvaluationResult).heldOutChanged).toBe(sent)
    },
  )

  it.each(['DatasetTooSmall', 'TrainerFailed', 'TrainerResultInvalid', 'ReasonOfTomorrow'])(
    'has no details of %s with masks',
    (reason) => {
      const value = { round: 1, reason, message: '99 samples' }
      const sent = discloseMessage({ kind: { $case: 'failure', value } }, { ...MASKS, guarantee: ROWS })
      expect(sent?.kind?.value).toEqual({
        ...value,
        message: expect.stringContaining('withholds') as unknown,
      })
    },
  )

  it('keeps the weight for the mask, but no loss and no steps', () => {
    const file = { digest: 'd', size: 8, state: [] }
    const result = {
      ...file,
      samples: 164,
      steps: 21,
      loss: 0.3,
      initialLoss: 0.4,
      metrics: { training: {}, received: {} },
    }
    expect(discloseTraining(result, MASKS)).toStrictEqual({ ...file, samples: 164, steps: 1, loss: 0 })
  })

  it.each([{}, MASKS])('has no count under Rows, in an update or a failure (%#)', (others) => {
    const protection = { ...others, guarantee: ROWS }
    const result = { digest: 'd', size: 8, state: [], samples: 777, steps: 21, loss: 0.3, gradientNorms: [2] }
    expect(discloseTraining(result, protection)).not.toHaveProperty('gradientNorms')
    expect(discloseTraining(result, protection).samples).toBe(1)
    const value = { round: 1, reason: 'DatasetTooSmall', message: '399 samples' }
    expect(discloseMessage({ kind: { $case: 'failure', value } }, protection)?.kind?.value).toMatchObject({
      message: expect.stringMatching(/^\D+$/) as unknown,
    })
  })

  it('is not restricted by clipping alone', () => {
    expect([undefined, { maxSamples: 1 }, MASKS].map(isPrivate)).toEqual([false, false, true])
  })
})
