import { describe, expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import {
  EvaluationDetails,
  FleetData,
  RoundState_Phase as Phase,
} from '#federation/wire/generated/tributary.ts'
import type { CampaignState, RoundState } from '#federation/wire/generated/tributary.ts'
import { GROUPS_DIVIDED, LOCAL_STATE_LOST, UNEVEN_SPLIT } from '#federation/wire/reports/released-messages.ts'
import { aCampaign, aHubState, anObservation, aRoundState } from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import type { ModelView } from '../types.ts'
import { deriveEvents } from './events.ts'
import { listWarnings } from './warnings.ts'

interface Case {
  spec?: object
  round?: Partial<RoundState>
  state?: Partial<CampaignState>
  model?: Partial<ModelView>
  isRefit?: true
}

/** By default, the last of three rounds is done and published. */
function buildStatus({ spec, round, state, model, isRefit }: Case): FederatedRoundStatus {
  const current = aRoundState({ round: 3, phase: Phase.DONE, evaluations: 3, metrics: { loss: 1 }, ...round })
  const observation = anObservation({
    campaign: aCampaign(spec, isRefit && { isRefit }),
    model: { uid: 'uid-model', admitted: 'Yes', message: '', agents: [], ...model },
    hub: aHubState({ current, publishedVersion: 2, publishedRound: 3, ...state }),
  })
  return decide(observation).status ?? {}
}

type Metrics = Record<string, number>
const against = (metrics: Metrics, trivial: Metrics): Partial<RoundState> => ({
  metrics,
  details: EvaluationDetails.fromPartial({ baseline: { type: 'MostFrequentClass', metrics: trivial } }),
})

const unevaluated = { evaluations: 0, metrics: {}, noMetrics: 'a failed: the loss is NaN' }
const tooFew = { details: EvaluationDetails.fromPartial({ withheld: { TooFewSamples: 3 } }) }
const commonest = { accuracy: 0.991, macroF1: 0.498 }
const local = { type: 'LocalParameters', localParameters: { names: ['head.*'] } }
const sorted = { message: UNEVEN_SPLIT, count: 2, node: 'a' }

const uncounted = { nodes: ['b', 'c'], count: 2, rounds: 3, others: 0, sinceRound: 1, isEarly: false }
const early = { ...uncounted, nodes: ['c'], count: 1, rounds: 1, isEarly: true }

const WARNINGS: [reason: string, text: string, Case][] = [
  [
    'NodesNeverCounted',
    'b, c were asked in at least 3 rounds and never counted, so the model may fail on their data although its metrics are good; if they are slow, give them time',
    { state: { uncounted } },
  ],
  [
    'NodesNeverCounted',
    'b, c and 7 more were asked in at least 3 rounds since round 5',
    { state: { uncounted: { ...uncounted, count: 9, sinceRound: 5 } } },
  ],
  ['NodesNeverCounted', 'c was asked and never counted', { state: { uncounted: early } }],
  ['NoEvaluations', 'no node evaluated round 3: a failed: the loss is NaN', { round: unevaluated }],
  [
    'NoEvaluations',
    '1 node had no held-out samples',
    { round: { evaluations: 1, metrics: {}, noMetrics: '1 node had no held-out samples' } },
  ],
  ['NoEvaluations', 'within 120 s (evaluation.deadlineSeconds)', { round: { evaluations: 0 } }],
  [
    'NoEvaluations',
    'until cannot check loss',
    { round: unevaluated, spec: { until: { metric: 'loss', patience: 1 } } },
  ],
  ['NoEvaluations', 'falls back to the last', { round: unevaluated, spec: { publish: 'BestRound' } }],
  ['NoEvaluations', 'cannot classify', { round: unevaluated, model: { anomalyQuantile: 0.99 } }],
  [
    'MetricMissing',
    'has no auc; 3 nodes sent no statistics',
    { round: tooFew, spec: { evaluation: { metrics: ['auc'] } } },
  ],
  ['MetricMissing', 'until cannot check dice', { spec: { until: { metric: 'dice', atLeast: 1 } } }],
  ['NoAnomalyThreshold', 'survey.minSamples', { round: tooFew, model: { anomalyQuantile: 0.99 } }],
  [
    'NoBetterThanBaseline',
    'macroF1 0.498 against 0.498',
    { round: against({ ...commonest, accuracy: 0.992 }, commonest) },
  ],
  [
    'NoBetterThanBaseline',
    '1255 against 34',
    { round: against({ meanAbsoluteError: 1255 }, { meanAbsoluteError: 34 }) },
  ],
  [
    'NoBetterThanBaseline',
    'macroF1',
    { round: against({ ...commonest, auc: 0.7 }, { ...commonest, auc: 0.5 }) },
  ],
  ['GlobalModelServed', 'local parameters are untrained', { spec: { personalization: local } }],
  [
    'GroupsDivided',
    '2 nodes, such as a: rows of one group',
    { state: { data: FleetData.fromPartial({ nodes: 3, notes: [{ ...sorted, message: GROUPS_DIVIDED }] }) } },
  ],
  [
    'SortedByLabel',
    '2 nodes, such as a',
    { state: { data: FleetData.fromPartial({ nodes: 3, notes: [sorted] }) } },
  ],
  [
    'LocalStateLost',
    'node b: the local state',
    {
      state: { data: FleetData.fromPartial({ notes: [{ message: LOCAL_STATE_LOST, count: 1, node: 'b' }] }) },
    },
  ],
  ['CompilerWarning', 'one; two', { state: { warnings: { messages: ['one', 'two'] } } }],
]

const QUIET: [name: string, Case][] = [
  ['an ordinary campaign', {}],
  [
    'a mean that covers other nodes than its baseline',
    {
      spec: { until: { metric: 'accuracy', atLeast: 1 } },
      round: {
        metrics: { accuracy: 0.9, macroF1: 0.7 },
        details: EvaluationDetails.fromPartial({
          nodes: 1,
          withheld: { TooFewSamples: 2 },
          baseline: { type: 'MostFrequentClass', metrics: commonest },
        }),
      },
    },
  ],
  [
    'a model that trades accuracy for a rare class',
    { round: against({ accuracy: 0.98, macroF1: 0.7 }, commonest) },
  ],
  ['a poor model before the end', { round: against(commonest, commonest), spec: { rounds: 9 } }],
  [
    'a threshold of 0',
    {
      round: { details: EvaluationDetails.fromPartial({ anomalyThreshold: 0 }) },
      model: { anomalyQuantile: 0.99 },
    },
  ],
  ['served personalization', { spec: { personalization: { ...local, serve: 'Personalized' } } }],
  ['personalization that is not published', { spec: { personalization: local, publish: 'Never' } }],
]

describe('warnings', () => {
  it.each(WARNINGS)('reports %s with "%s", in a condition and one event', (reason, text, input) => {
    const status = buildStatus(input)
    expect(status.phase).toBe('Completed')
    expect(listWarnings(status)).toMatchObject([{ status: 'False', reason }])
    expect(listWarnings(status)[0]?.message).toContain(text)
    const events = deriveEvents(undefined, status).filter(({ type }) => type === 'Warning')
    expect(events.map((event) => event.reason)).toEqual([reason])
    expect(deriveEvents(status, status)).toEqual([])
  })

  it.each(QUIET)('reports nothing for %s', (_name, input) => {
    expect(listWarnings(buildStatus(input))).toEqual([])
  })

  it('keeps a warning while the hub is unreachable', () => {
    const before = buildStatus({ round: unevaluated, spec: { rounds: 9 } })
    const campaign = aCampaign({ rounds: 9 }, { status: before })
    const { status } = decide(anObservation({ campaign, hub: { kind: 'unreachable', message: 'down' } }))
    expect(listWarnings(status)).toEqual(listWarnings(before))
    expect(listWarnings(status)).toHaveLength(1)
  })
})

describe('outliers', () => {
  const failure = { failureReason: 'MergeDiverged', failureMessage: 'NaN' }
  const earlier = { node: 'a', round: 1, message: 'its loss is high' }

  it('does not blame a node of an earlier round for the failure', () => {
    const { conditions } = buildStatus({ state: { ...failure, outliers: { nodes: [earlier] } } })
    expect(conditions?.find(({ type }) => type === 'Failed')?.message).toBe(
      'NaN; status.outliers lists nodes that stood out in earlier rounds',
    )
  })

  it('names the node in the status, an event and the failure', () => {
    const nodes = [earlier, { node: 'b', round: 3, message: 'its loss is 9000 times the median' }]
    const status = buildStatus({ state: { ...failure, outliers: { nodes } } })
    expect(status).toMatchObject({ phase: 'Failed', outliers: nodes })
    expect(deriveEvents(undefined, status)).toEqual(
      expect.arrayContaining([
        { type: 'Warning', reason: 'Outlier', note: 'b: its loss is 9000 times the median' },
        {
          type: 'Warning',
          reason: 'MergeDiverged',
          note: 'NaN; check node b (status.outliers): its loss is 9000 times the median',
        },
      ]),
    )
  })
})

it('does not warn of a node that has missed the first round while more rounds follow', () => {
  expect(listWarnings(buildStatus({ round: { round: 1 }, state: { uncounted: early } }))).toEqual([])
})

it('neither shows nor judges the few held-out samples of a refit', () => {
  const poor = { spec: { evaluation: { metrics: ['auc'] } }, round: against(commonest, commonest) }
  const usual = buildStatus(poor)
  const refit = buildStatus({ ...poor, isRefit: true })
  expect([listWarnings(usual).length, usual.metric]).toEqual([2, '0.991'])
  expect([listWarnings(refit), refit.metric]).toEqual([[], undefined])
})

it('says in conditions and events how many nodes a metric covers', () => {
  const status = buildStatus({
    spec: { until: { metric: 'accuracy', atLeast: 0.9 } },
    round: { ...against(commonest, commonest), coverage: { nodes: 2, eligible: 3 } },
  })
  const partial = deriveEvents(undefined, status).filter(({ note }) =>
    note.includes('on 2 of 3 eligible nodes'),
  )
  expect(partial.map(({ reason }) => reason)).toEqual(['RoundDone', 'TargetReached', 'NoBetterThanBaseline'])
})
