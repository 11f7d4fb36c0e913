import { describe, expect, it } from 'vitest'
import type { EvaluatorsStatus } from '#crds/federated-round/evaluators.ts'
import type { CampaignSource } from './campaign-source.ts'
import { compareCampaigns } from './comparison/compare.ts'
import { comparisonToCsv } from './comparison/csv.ts'
import { diagnose } from './diagnosis/diagnose.ts'
import { describeScores } from './evaluators.ts'
import { campaign, condition, fleet, metadata, profile, record, round } from './testing/objects.ts'
import { describeVerdict } from './verdict/describe.ts'
import { summarizeCampaign } from './verdict/from-campaign.ts'

const scored = (accuracy: number) => ({ nodes: 2, expected: 2, samples: 600, metrics: { accuracy } })
const PARTIAL = { ...scored(0.99), nodes: 1, samples: 100, partial: true }
const FINAL: EvaluatorsStatus = { ...scored(0.8), round: 2, metricName: 'accuracy', base: { accuracy: 0.7 } }
const withEvaluators = (settings: object) => ({ evaluators: { profiles: ['center'], ...settings } })

it.each([
  [undefined, []],
  [FINAL, ['round 2 has accuracy 0.8 on 600 samples of 2 evaluators']],
  [{ ...FINAL, ...PARTIAL }, ['round 2 has accuracy 0.99 on 100 samples of 1 of 2 evaluators (partial)']],
  [{ ...FINAL, metrics: {} }, ['round 2 has no score from the evaluators']],
])('describes the scores %j', (evaluators, lines) => {
  expect(describeScores({ evaluators })).toEqual(lines)
})

describe('the verdict of a campaign that only evaluators evaluate', () => {
  const RESULT =
    "The model has accuracy 80.0 % on the evaluators' data; on a cluster, no node trains alone for comparison."
  const conditions = [condition('Complete', 'True', 'RoundsCompleted')]

  it.each([
    [{}, {}, '', false],
    [{ chooseRound: true }, { choseRound: true }, " The evaluators' data chose the round.", true],
    [{ mustImprove: true }, { improved: true }, ' The result was published because it beats', true],
    [
      { mustImprove: true },
      { improved: false },
      ' The result was not published, because it does not beat',
      false,
    ],
    [{ mustImprove: true }, {}, ' The result was not published, because the evaluators did not score', false],
  ])('with %j and %j says what they decided', (settings, outcome, decision, isOptimistic) => {
    const live = campaign(
      { phase: 'Completed', conditions, evaluators: { ...FINAL, ...outcome } },
      withEvaluators(settings),
    )
    const verdict = summarizeCampaign({ campaign: live })!
    const { sentence, notes } = describeVerdict(verdict)
    expect(sentence).toContain(RESULT + decision)
    expect(notes.join().includes('slightly optimistic')).toBe(isOptimistic)
    expect(verdict.overall).toEqual({ samples: 600, start: 0.7, federated: 0.8 })
    expect(summarizeCampaign({ record: record(live, []) })).toEqual({ ...verdict, heldOut: undefined })
  })

  it('says nothing of publishing while the campaign runs', () => {
    const live = campaign(
      { evaluators: { ...FINAL, improved: false } },
      withEvaluators({ mustImprove: true }),
    )
    expect(describeVerdict(summarizeCampaign({ campaign: live })!).sentence).toBe(RESULT)
  })
})

describe('a comparison', () => {
  const best = { round: 2, metricName: 'accuracy', metrics: {}, chosenBy: 'Evaluators' }
  const live = campaign({ best, evaluators: FINAL }, withEvaluators({ chooseRound: true }))
  const logged = [scored(0.6), scored(0.8), PARTIAL].map((evaluators, index) =>
    round(index + 1, { evaluators, metrics: { accuracy: (index + 1) / 4 } }),
  )
  const source: CampaignSource = { record: record(live, logged) }

  it('shows the round that the evaluators chose as the best, although a later one has higher values', () => {
    const { metrics, notes } = compareCampaigns([source])
    expect(metrics.map(({ name, better, values }) => [name, better, values[0]?.best])).toEqual([
      ['accuracy', 'Higher', { round: 2, value: 0.5 }],
      ['evaluators:accuracy', 'Higher', { round: 2, value: 0.8 }],
    ])
    expect(notes).toEqual([
      "The best round of digits is 2, chosen by its evaluators' data, whose scores are then slightly optimistic.",
      "The evaluators' scores of digits are partial, and so not comparable, in round 3.",
    ])
  })

  it('has their scores in its CSV', () => {
    const lines = comparisonToCsv(compareCampaigns([source]))
      .trim()
      .split('\r\n')
    expect(lines.map((line) => line.split(',').slice(-5).join())).toEqual([
      'evaluators.accuracy,evaluators,evaluatorsExpected,evaluatorSamples,evaluatorsPartial',
      '0.6,2,2,600,false',
      '0.8,2,2,600,false',
      '0.99,1,2,100,true',
    ])
  })
})

it('traces missing scores to a profile of the evaluators that matches no node', () => {
  const conditions = [condition('EvaluatorsScored', 'False', 'EvaluatorsMissing')]
  const empty = profile({ matchedNodes: 0, conditions: [condition('Ready', 'False', 'NoNodesMatched')] })
  const campaigns = [campaign({ conditions }, withEvaluators({}))]
  const findings = diagnose(
    fleet({ campaigns, profiles: [profile(), { ...empty, metadata: metadata('center') }] }),
  )
  expect(findings).toMatchObject([
    { object: { name: 'center' }, affected: [{ reason: 'EvaluatorsMissing' }] },
  ])
})
