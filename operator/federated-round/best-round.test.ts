// until.patience and publish BestRound.
import { describe, expect, it } from 'vitest'
import { EvaluationDetails, RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'
import { aCampaign, aHubState, anObservation, aRoundState } from '../testing/builders.ts'
import { decide } from './decide.ts'
import { parseRecord } from './restore/record.ts'
import { describeRestored } from './restore/restore.ts'
import { deriveEvents } from './status/events.ts'
import type { Decision } from './types.ts'

const details = (anomalyThreshold: number) => EvaluationDetails.fromPartial({ anomalyThreshold })
const best = { round: 2, evaluations: 3, metrics: { loss: 0.3, macroF1: 0.8 }, details: details(2) }
const aDoneRound = (round: number, metrics: Record<string, number> = { loss: 0.5, macroF1: 0.7 }) =>
  aRoundState({
    round,
    phase: Phase.DONE,
    evaluations: 3,
    metrics,
    trainingLoss: 0.25,
    details: details(round),
  })

function decideAfter(round: number, spec: object, state: Partial<CampaignState> = {}): Decision {
  const hub = aHubState({ current: aDoneRound(round), best, ...state })
  const recorded = { text: '', record: undefined }
  return decide(anObservation({ campaign: aCampaign({ rounds: 9, ...spec }), hub, recorded }))
}

const findReady = ({ status }: Decision) => status?.conditions?.find(({ type }) => type === 'Ready')
const findPublished = ({ actions }: Decision) =>
  actions.find((each) => each.kind === 'publishVersion')?.request.round

describe('until', () => {
  const patience = { metric: 'macroF1', patience: 3 }

  it.each([
    { name: 'before patience runs out', round: 4, until: patience, reason: 'RoundPlanned' },
    { name: 'when patience runs out', round: 5, until: patience, reason: 'StoppedImproving' },
    { name: 'below a threshold', round: 5, until: { ...patience, atLeast: 0.9 }, reason: 'StoppedImproving' },
    { name: 'at a threshold', round: 3, until: { ...patience, atLeast: 0.7 }, reason: 'TargetReached' },
    {
      name: 'without patience',
      round: 8,
      until: { metric: 'macroF1', atLeast: 0.9 },
      reason: 'RoundPlanned',
    },
    {
      name: 'if no round has the metric',
      round: 8,
      until: { ...patience, metric: 'auc' },
      reason: 'RoundPlanned',
    },
  ])('reports $reason $name', ({ round, until, reason }) => {
    expect(findReady(decideAfter(round, { until, publish: 'Never' }))?.reason).toBe(reason)
  })

  it('does not stop after a round that few nodes evaluated', () => {
    const current = { ...aDoneRound(7), partlyEvaluated: true }
    expect(findReady(decideAfter(7, { until: patience }, { current }))?.reason).toBe('RoundPlanned')
  })

  it.each([
    { bestBy: 'loss', reason: 'RoundPlanned' },
    { bestBy: 'macroF1', reason: 'StoppedImproving' },
  ])('reports $reason if the hub ranked by $bestBy', ({ bestBy, reason }) => {
    expect(findReady(decideAfter(7, { until: patience, publish: 'Never' }, { bestBy }))?.reason).toBe(reason)
  })

  it('does not stop after a round without metrics', () => {
    const decision = decideAfter(7, { until: patience }, { current: aDoneRound(7, {}) })
    expect(findReady(decision)?.reason).toBe('RoundPlanned')
  })

  it.each([
    { until: undefined, bestBy: 'loss', settings: { minimumSamples: 20 } },
    { until: patience, bestBy: 'macroF1', settings: { minimumSamples: 20, also: ['macroF1'] } },
  ])('has the hub compute and rank by $bestBy', ({ until, bestBy, settings }) => {
    const plan = decideAfter(2, { until }).actions.find((action) => action.kind === 'applyCampaign')?.plan
    expect(plan?.bestBy).toBe(bestBy)
    expect(JSON.parse(plan?.training?.local?.evaluation ?? '')).toEqual(settings)
  })
})

describe('publish', () => {
  const publish = 'BestRound'
  const until = { metric: 'loss', patience: 3 }

  it.each([
    { name: 'BestRound before the end', round: 8, spec: { publish }, state: {}, published: undefined },
    { name: 'BestRound at the end', round: 9, spec: { publish }, state: {}, published: 2 },
    { name: 'BestRound after patience', round: 5, spec: { publish, until }, state: {}, published: 2 },
    { name: 'OnCompletion after patience', round: 5, spec: { until }, state: {}, published: 5 },
    {
      name: 'BestRound without metrics',
      round: 9,
      spec: { publish },
      state: { best: undefined },
      published: 9,
    },
  ])('publishes round $published for $name', ({ round, spec, state, published }) => {
    expect(findPublished(decideAfter(round, spec, state))).toBe(published)
  })

  it.each([{}, { publishedVersion: 4, publishedRound: 9 }])(
    'has the hub rank by a changed metric before it chooses a round (%o)',
    (state) => {
      const spec = { publish, until: { metric: 'macroF1', patience: 3 } }
      const { actions } = decideAfter(9, spec, { ...state, bestBy: 'loss' })
      expect(
        actions.filter(({ kind }) => kind === 'applyCampaign' || kind === 'publishVersion'),
      ).toMatchObject([
        { kind: 'applyCampaign', plan: { bestBy: 'macroF1', round: undefined, finished: false } },
      ])
      expect(findPublished(decideAfter(9, spec, { bestBy: 'macroF1' }))).toBe(2)
    },
  )

  it('names the best round in the status, the event and the completion record', () => {
    const decision = decideAfter(9, { publish }, { publishedVersion: 4, publishedRound: 2 })
    expect(findPublished(decision)).toBeUndefined()
    expect(findReady(decision)?.message).toBe(
      'all 9 rounds are done; published round 2, which has the best loss',
    )
    expect(decision.status).toMatchObject({
      modelVersion: 'v4',
      publishedRound: 2,
      best: { round: 2, metricName: 'loss' },
      evaluation: { round: 2, anomalyThreshold: 2 },
      history: [{ round: 9, trainingLoss: 0.25 }],
    })
    expect(deriveEvents(undefined, decision.status ?? {}).map(({ note }) => note)).toContain(
      'published the merged model of round 2 as version v4 of the EdgeModel',
    )
    const text = decision.actions.find((action) => action.kind === 'recordCampaign')?.plan.completion
    expect(describeRestored(parseRecord(text ?? '')?.result ?? {})).toContain(
      'after round 9 and published v4 from round 2',
    )
  })

  it.each([
    { name: 'the last round until it is published', state: {}, metric: '0.500' },
    { name: 'the published best round', state: { publishedVersion: 4, publishedRound: 2 }, metric: '0.300' },
  ])('shows the metric of $name', ({ state, metric }) => {
    expect(decideAfter(9, { publish }, state).status?.metric).toBe(metric)
  })

  it('says so if a later round was published before the switch to BestRound', () => {
    const decision = decideAfter(9, { publish }, { publishedVersion: 7, publishedRound: 6 })
    expect(findReady(decision)?.message).toContain(
      'round 2 has the best loss, but round 6 was already published',
    )
  })
})

describe('a campaign whose held-out samples changed', () => {
  const changed = { best: undefined, heldOutChangedIn: 3 }
  const spec = { publish: 'BestRound', until: { metric: 'loss', patience: 2 } }
  const findWarning = ({ status }: Decision) =>
    status?.conditions?.find(({ type }) => type === 'RoundsComparable')

  it('ignores patience, publishes the last round, and warns', () => {
    expect(findReady(decideAfter(8, spec, changed))?.reason).toBe('RoundPlanned')
    expect(findPublished(decideAfter(9, spec, changed))).toBe(9)
    const decision = decideAfter(9, spec, { ...changed, publishedVersion: 2, publishedRound: 9 })
    expect(findReady(decision)?.message).toContain('published round 9, because the rounds are not comparable')
    expect(findWarning(decision)).toMatchObject({
      status: 'False',
      reason: 'HeldOutChanged',
      message: expect.stringMatching(/in round 3.* the last round.*patience is ignored/) as string,
    })
  })

  it('only states the round if no setting ranks the rounds', () => {
    const decision = decideAfter(8, {}, changed)
    expect([decision.status?.heldOutChangedIn, findWarning(decision)]).toEqual([3, undefined])
  })
})

describe('a campaign whose model is not finite', () => {
  const lastFinite = { round: 6, evaluations: 3, metrics: { loss: 0.4 }, details: details(6) }
  const diverged = (round: number) => ({
    current: aDoneRound(round, {}),
    divergence: { sinceRound: 7, lastFinite },
  })

  it.each([
    { publish: 'OnCompletion', round: 9, published: 6 },
    { publish: 'BestRound', round: 9, published: 2 },
    { publish: 'EveryRound', round: 7, published: 6 },
    { publish: 'Never', round: 9, published: undefined },
  ])('publishes round $published with $publish', ({ publish, round, published }) => {
    expect(findPublished(decideAfter(round, { publish }, diverged(round)))).toBe(published)
  })

  it.each(['OnCompletion', 'EveryRound', 'BestRound'])('reports the last finite round with %s', (publish) => {
    const state = { ...diverged(9), best: undefined, publishedVersion: 4, publishedRound: 6 }
    const decision = decideAfter(9, { publish }, state)
    expect(findReady(decision)?.message).toBe(
      'all 9 rounds are done; published round 6, because the model of later rounds is not finite',
    )
    expect(decision.status).toMatchObject({ metric: '0.400', publishedRound: 6, evaluation: { round: 6 } })
    expect(decision.status?.conditions?.find(({ type }) => type === 'Evaluated')?.reason).toBe(
      'ModelNotFinite',
    )
  })

  it.each(['OnCompletion', 'EveryRound', 'BestRound', 'Never'])(
    'fails with %s if no round was finite',
    (publish) => {
      const state = { best: undefined, divergence: { sinceRound: 1 } }
      const decisions = [8, 9].map((round) =>
        decideAfter(round, { publish }, { ...state, current: aDoneRound(round, {}) }),
      )
      expect(decisions.map(findPublished)).toEqual([undefined, undefined])
      expect(decisions.map((decision) => findReady(decision)?.reason)).toEqual([
        'RoundPlanned',
        'ModelNotFinite',
      ])
      expect(decisions[1]?.status?.phase).toBe('Failed')
    },
  )
})
