// What the status says about the results of a container trainer.
import { describe, expect, it } from 'vitest'
import { toStatusRound } from '#crds/round-summary/stored.ts'
import { toRoundSummary } from '#crds/round-summary/summary.ts'
import { getType } from '#federation/campaign-types.ts'
import { describeUnreported } from '#federation/metrics/trainer.ts'
import { TRAINER_WARNINGS } from '#federation/trainer/report.ts'
import {
  EvaluationDetails,
  FleetData,
  RoundState_Phase as Phase,
} from '#federation/wire/generated/tributary.ts'
import type { CampaignState, RoundState } from '#federation/wire/generated/tributary.ts'
import { describeDroppedMetric, NO_STATISTICS } from '#federation/wire/reports/released-messages.ts'
import { aCampaign, aHubState, anObservation, aRoundState } from '#operator/testing/builders.ts'
import { buildResults } from './evaluation.ts'
import { buildWarnings } from './warnings.ts'

const container = { image: 'r.io/trainer:1', metrics: [{ name: 'acc', reportAs: 'accuracy' }] }
const withTrainer = { training: undefined, trainer: { type: 'Container', container } }

function report(round: Partial<RoundState>, state: Partial<CampaignState> = {}, spec: object = withTrainer) {
  const current = aRoundState({ round: 3, phase: Phase.DONE, evaluations: 2, metrics: { loss: 1 }, ...round })
  const hub = aHubState({ current, ...state })
  if (hub.kind !== 'known') throw new Error('the hub has no state')
  const observed = anObservation({ campaign: aCampaign(spec), hub })
  const results = buildResults(observed, hub.state)
  return { notes: results.evaluation?.notes, warnings: buildWarnings(observed, results, false) }
}

describe('a missing metric', () => {
  const percent = `${describeDroppedMetric('acc')} declare a percentage with scale: 0.01`
  const data = FleetData.fromPartial({ notes: [{ message: percent, count: 2, node: 'a' }] })

  it('has the cause for which the nodes dropped it', () => {
    expect(report({}, { data }).warnings).toMatchObject([
      { reason: 'MetricMissing', message: `round 3 has no accuracy; ${percent}` },
    ])
    expect(report({ metrics: {}, noMetrics: 'no value' }, { data }).warnings).toMatchObject([
      { reason: 'NoEvaluations', message: `no node evaluated round 3: no value; ${percent}` },
    ])
  })

  it.each([
    {
      note: describeUnreported('accuracy'),
      cause: "1 node sent no statistics (the trainer's result has none)",
    },
    { note: `macroF1: ${NO_STATISTICS}`, cause: `macroF1: ${NO_STATISTICS}` },
  ])('does not repeat the note "$note"', ({ note, cause }) => {
    const details = EvaluationDetails.fromPartial({ withheld: { NotSent: 1 }, notes: [note] })
    expect(report({ details }).warnings[0]?.message.split('; ')).toEqual([
      'round 3 has no accuracy',
      expect.stringContaining("no trainer's evaluation has acc"),
      cause,
    ])
  })
})

describe('what trainers report with their updates', () => {
  const none = { training: {}, received: {}, warnings: {} }

  it.each([
    { kind: 'training', field: 'trainingMetrics' },
    { kind: 'received', field: 'receivedMetrics' },
  ])('is in $field, and is not missed in the evaluation', ({ kind, field }) => {
    const trainer = { ...none, [kind]: { accuracy: 2 / 3 } }
    const { trainingMetrics, receivedMetrics } = toStatusRound(
      toRoundSummary(aRoundState({ trainer }), getType()),
    )
    expect({ trainingMetrics, receivedMetrics }).toEqual({ [field]: { accuracy: 0.666667 } })
    expect(report({ trainer }).warnings).toEqual([])
  })

  it('does not serve until, which needs the metric of the merged model', () => {
    const spec = { ...withTrainer, until: { metric: 'accuracy', patience: 2 } }
    const { warnings } = report({ trainer: { ...none, received: { accuracy: 1 } } }, {}, spec)
    expect(warnings).toMatchObject([{ reason: 'MetricMissing' }])
  })

  it('is said to be withheld if a private campaign lacks a declared metric', () => {
    const spec = { ...withTrainer, privacy: { secureAggregation: { minMembers: 3, maxChange: 1 } } }
    expect(report({}, {}, spec).warnings[0]?.message).toContain('privacy withholds the metrics')
  })

  it.each([
    { named: {}, text: 'were not sent, so' },
    { named: { 'KeyNotSent:round': 'c', 'KeyNotSent:mu': 'b' }, text: 'were not sent ("mu", "round"), so' },
  ])('names the unsent keys that the nodes have named: $text', ({ named, text }) => {
    const trainer = { ...none, warnings: { KeyNotSent: 'b', ...named } }
    expect(report({ trainer, metrics: { accuracy: 1 } }).warnings[0]?.message).toContain(text)
  })

  it.each(TRAINER_WARNINGS)('warns with %s', (reason) => {
    const trainer = { ...none, warnings: { OfTomorrow: 'a', [reason]: 'b' } }
    expect(report({ trainer, metrics: { accuracy: 1 } }).warnings).toMatchObject([
      { type: 'TrainerCompatible', reason, message: expect.stringMatching(/^first on node b: /) as unknown },
    ])
  })
})

describe('the best round', () => {
  const details = EvaluationDetails.fromPartial({})

  it.each([
    { evaluations: 1, spec: withTrainer, notes: [expect.stringMatching(/^round 2 .*\(1 against 2\)/)] },
    { evaluations: 2, spec: withTrainer, notes: undefined },
    { evaluations: 1, spec: {}, notes: [expect.stringMatching(/^round 2 /)] },
  ])('has a note if fewer nodes evaluated it: case %#', ({ evaluations, spec, notes }) => {
    const best = { round: 2, evaluations, metrics: { loss: 0.5 }, details }
    for (const publishedRound of [0, 2])
      expect(report({ details }, { best, publishedRound }, { ...spec, publish: 'BestRound' }).notes).toEqual(
        notes,
      )
  })
})
