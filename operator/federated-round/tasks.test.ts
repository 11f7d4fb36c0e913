// Campaigns that evaluate or collect statistics, and fields that an older hub does not support.
import { describe, expect, it } from 'vitest'
import { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { CampaignPlan, CampaignState } from '#federation/wire/generated/tributary.ts'
import {
  aCampaign,
  aHubState,
  aNode,
  anObservation,
  aPod,
  aRoundState,
  SECOND,
  T0,
} from '../testing/builders.ts'
import { decide } from './decide.ts'
import { deriveEvents } from './status/events.ts'
import type { Decision, Observation } from './types.ts'

const notTraining = { rounds: undefined, training: undefined }
const statistics = { columns: [{ name: 'age' }] }
const TASKS = {
  Evaluation: { campaign: aCampaign({ ...notTraining, task: { type: 'Evaluation' } }) },
  Statistics: {
    campaign: aCampaign({ ...notTraining, modelRef: undefined, task: { type: 'Statistics', statistics } }),
    model: undefined,
  },
}
const RESULT = { nodes: 3, rows: 90, suppressedRows: 0, suppressedShare: 0, columns: [] }
const pods = ['a', 'b', 'c'].map((node) => aPod(node))
const done = aRoundState({ phase: Phase.DONE, received: 3, evaluations: 3, closedUnixMs: T0 })

const hubWith = (state: Partial<CampaignState> = {}) => aHubState({ ...state })
const decideWith = (changes: Partial<Observation>): Decision =>
  decide(anObservation({ hub: hubWith({ known: false }), ...changes }))
const findPlan = ({ actions }: Decision): CampaignPlan | undefined =>
  actions.find((action) => action.kind === 'applyCampaign')?.plan
const findCondition = ({ status }: Decision, type: string) =>
  status?.conditions?.find((each) => each.type === type)
const listKinds = ({ actions }: Decision): string[] => actions.map(({ kind }) => kind)

describe.each([
  { task: 'Evaluation', phase: 'Evaluating', outcome: '3 of 3 nodes evaluated the model' },
  { task: 'Statistics', phase: 'Collecting', outcome: '3 of 3 nodes sent statistics' },
] as const)('task $task', ({ task, phase, outcome }) => {
  const base = TASKS[task]

  it('starts one round with a pod on each node and no edge controllers', () => {
    const decision = decideWith(base)
    expect(listKinds(decision)).toEqual(['createPod', 'createPod', 'createPod', 'applyCampaign'])
    expect(findPlan(decision)).toMatchObject({ tiers: [], round: { round: 1, rounds: 1, minimumUpdates: 2 } })
    expect(findPlan(decision)?.bestBy).toBeUndefined()
    expect(decision.status).toMatchObject({ task, phase, rounds: 1, roundProgress: '0/1' })
  })

  it('counts the available nodes without saying that they train', () => {
    const decision = decideWith({ ...base, nodes: [aNode('a')] })
    expect(findCondition(decision, 'ParticipantsAvailable')?.message).toContain(
      '1 of 1 matching nodes can take part',
    )
  })

  it('completes without publishing, notifies the hub and deletes the pods', () => {
    const hub = hubWith({ current: done, statistics: JSON.stringify(RESULT) })
    const decision = decideWith({ ...base, pods, hub })
    expect(listKinds(decision)).toEqual(['applyCampaign', 'deletePod', 'deletePod', 'deletePod'])
    expect(findPlan(decision)?.finished).toBe(true)
    expect(findCondition(decision, 'Complete')).toMatchObject({ status: 'True', message: outcome })
    const notes = deriveEvents(undefined, FederatedRoundStatus.parse(decision.status)).map(({ note }) => note)
    expect(notes).toContain('received the results of 3 of 3 nodes')
  })

  it.each([
    { attempt: 1, reason: 'RoundPlanned' },
    { attempt: 3, reason: 'QuorumNotReached' },
  ])('reports $reason after attempt $attempt misses the quorum', ({ attempt, reason }) => {
    const current = aRoundState({ phase: Phase.SHORT, attempt, received: 1, closedUnixMs: T0 })
    const decision = decideWith({ ...base, now: T0 + 100 * SECOND, hub: hubWith({ current }) })
    expect(findCondition(decision, 'Ready')?.reason).toBe(reason)
  })

  it('keeps its phase while the hub closes the round', () => {
    const hub = hubWith({ current: aRoundState({ phase: Phase.EVALUATING }) })
    expect(decideWith({ ...base, pods, hub }).status?.phase).toBe(phase)
  })

  it('withdraws its first round when suspended', () => {
    const campaign = { ...base.campaign, spec: { ...base.campaign.spec, suspend: true } }
    const plan = findPlan(decideWith({ ...base, campaign, pods, hub: hubWith() }))
    expect(plan).toMatchObject({ round: undefined, finished: false })
  })

  it('removes its data from the hub when deleted', () => {
    const decision = decideWith({ ...base, campaign: { ...base.campaign, deleting: true } })
    expect(listKinds(decision)).toEqual([
      'expectNoPods',
      'deleteCampaign',
      'rememberDeletion',
      'removeFinalizer',
    ])
  })
})

describe('task Evaluation', () => {
  it.each([
    { evaluation: undefined, version: 0 },
    { evaluation: { version: 4 }, version: 4 },
  ])('asks for version $version on all samples, without a survey or loss', ({ evaluation, version }) => {
    const campaign = aCampaign({ ...notTraining, task: { type: 'Evaluation', evaluation } })
    const survey = { columns: 2, classes: 0 }
    const plan = findPlan(
      decideWith({ campaign, model: { uid: 'm', admitted: 'Yes', message: '', agents: [], survey } }),
    )
    expect(plan?.task?.kind).toEqual({ $case: 'evaluation', value: { version } })
    expect(plan?.training?.local?.holdoutFraction).toBe(1)
    expect(plan?.training?.survey).toBeUndefined()
    expect(JSON.parse(plan?.training?.training ?? '')).not.toHaveProperty('loss')
  })

  it('passes on a given loss', () => {
    const campaign = aCampaign({ rounds: undefined, task: { type: 'Evaluation' } })
    expect(findPlan(decideWith({ campaign }))?.training?.training).toContain('SoftmaxCrossEntropy')
  })

  it('fails if the hub lacks the version', () => {
    const hub = hubWith({ failureReason: 'VersionNotFound', failureMessage: 'no version 4' })
    const failed = findCondition(decideWith({ ...TASKS.Evaluation, hub }), 'Failed')
    expect(failed).toMatchObject({ reason: 'VersionNotFound', message: 'no version 4' })
  })
})

describe('task Statistics', () => {
  it('needs no model, and reads only the declared columns', () => {
    const decision = decideWith(TASKS.Statistics)
    expect(findCondition(decision, 'ModelReady')).toBeUndefined()
    expect(findPlan(decision)).toMatchObject({ modelUid: '', training: undefined })
    expect(findPlan(decision)?.task?.kind?.value).toEqual({ request: JSON.stringify(statistics) })
    expect(decision.actions[0]).toMatchObject({
      pod: { dataset: { featureColumns: ['age'], labelColumns: [] } },
    })
  })

  it.each([
    { zoneLabel: undefined, zones: ['east', undefined] },
    { zoneLabel: 'site', zones: ['north', 'north'] },
  ])('takes zones from zoneLabel $zoneLabel', ({ zoneLabel, zones }) => {
    const { campaign } = TASKS.Statistics
    const spec = {
      ...campaign.spec,
      task: { type: 'Statistics' as const, statistics: { ...statistics, zoneLabel } },
    }
    const nodes = [
      aNode('a', { labels: { site: 'north', 'topology.kubernetes.io/zone': 'east' } }),
      aNode('b'),
    ]
    const plan = findPlan(decideWith({ campaign: { ...campaign, spec }, model: undefined, nodes }))
    expect(plan?.participants.map(({ zone }) => zone)).toEqual(zones)
  })

  it.each([
    { name: 'little suppression', result: { ...RESULT, suppressedShare: 0.05 }, warning: undefined },
    {
      name: 'much suppression',
      result: { ...RESULT, suppressedShare: 0.2 },
      warning: 'nodes suppressed 20.0 %',
    },
    { name: 'omitted zones', result: { ...RESULT, omittedZones: 7 }, warning: '7 zones did not fit' },
    { name: 'an unknown format', result: undefined, warning: 'no result that this release can read' },
  ])('reports a result with $name', ({ result, warning }) => {
    const hub = hubWith({ current: done, statistics: JSON.stringify(result ?? {}) })
    const decision = decideWith({ ...TASKS.Statistics, hub })
    expect(decision.status?.statistics).toEqual(result)
    expect(findCondition(decision, 'StatisticsComplete')?.message).toEqual(
      warning && expect.stringContaining(warning),
    )
  })
})
