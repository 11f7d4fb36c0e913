// spec.evaluators: who gets which pod, and what the scores decide.
import { describe, expect, it } from 'vitest'
import { PROTECTIONS } from '#crds/testing/invalid-privacy.ts'
import {
  type CampaignState,
  RoundState_Phase as Phase,
  Scores,
} from '#federation/wire/generated/tributary.ts'
import {
  aCampaign,
  aHubState,
  aNode,
  anObservation,
  aPod,
  aProfile,
  aRoundState,
} from '../testing/builders.ts'
import { decide } from './decide.ts'
import { getPool } from './participants/pool.ts'
import { desiredConfigKey } from './training-pod/profile-config.ts'
import { buildTrainingPod } from './training-pod/training-pod.ts'
import type { Decision, Observation } from './types.ts'

const SUPPORTS = { baseVersion: 4 }
const { spec: ofGateway } = aProfile()
const RIG = aProfile({
  name: 'rig',
  spec: {
    ...ofGateway,
    nodeSelector: { matchLabels: { rig: 'true' } },
    datasets: ofGateway.datasets.map((dataset) => ({ ...dataset, name: 'test', hostPath: '/srv/test.csv' })),
  },
})
// The participants' profile selects it too.
const X = aNode('x', { labels: { site: 'north', rig: 'true' } })

function observe(
  evaluators: object = {},
  spec: object = {},
  changes: Partial<Observation> = {},
): Observation {
  return anObservation({
    campaign: aCampaign({ evaluators: { profiles: ['rig'], dataset: 'test', ...evaluators }, ...spec }),
    evaluatorProfiles: [RIG],
    nodes: [...anObservation().nodes, X],
    hub: aHubState({ ...SUPPORTS, known: false }),
    ...changes,
  })
}

const findCondition = ({ status }: Decision, name: string) =>
  status?.conditions?.find(({ type }) => type === name)
const listCreated = ({ actions }: Decision) =>
  actions.flatMap((each) => (each.kind === 'createPod' ? each.pod : []))

describe('planning', () => {
  it("gives an evaluator a pod with its own data set, and no place among the round's participants", () => {
    const decision = decide(observe())
    const plan = decision.actions.find((each) => each.kind === 'applyCampaign')?.plan
    expect(plan?.round).toMatchObject({ participants: ['a', 'b', 'c'], population: 3 })
    expect(plan?.participants.map(({ node }) => node)).toEqual(['a', 'b', 'c'])
    expect(plan?.evaluators?.nodes).toMatchObject([{ node: 'x' }])
    expect(listCreated(decision).at(-1)).toMatchObject({
      node: 'x',
      isEvaluator: true,
      dataset: { hostPath: '/srv/test.csv' },
    })
  })

  it('replaces the pod of a participant that becomes an evaluator, even if the data set is the same', () => {
    const [{ dataset }] = getPool(observe()) as [ReturnType<typeof getPool>[number]]
    const pod = aPod('x', { configKey: desiredConfigKey({ dataset }) })
    const same = { ...RIG, spec: { ...RIG.spec, datasets: ofGateway.datasets } }
    const { actions } = decide(
      observe({ dataset: undefined }, {}, { pods: [pod], evaluatorProfiles: [same] }),
    )
    expect(actions).toContainEqual({ kind: 'deletePod', name: pod.name, uid: pod.uid })
  })

  it("builds an evaluator's pod without protection, history or the split of a retraining", () => {
    const campaign = aCampaign(PROTECTIONS.Rows, { retrains: true })
    const settings = {
      image: 'i',
      imagePullPolicy: 'Never',
      hubAddress: 'h:1',
      hubCertificateAuthority: '',
      campaignsFolder: '/c',
    } as const
    const { spec } = buildTrainingPod(campaign, listCreated(decide(observe())).at(-1)!, settings)
    expect(spec?.containers?.[0]?.args).toEqual(['train'])
    const names = spec?.containers?.[0]?.env?.map(({ name }) => name)
    expect(names?.filter((name) => /EVALUATOR|RETRAINS|HISTORY/.test(name ?? ''))).toEqual([
      'TRIBUTARY_EVALUATOR',
    ])
  })

  it.each<[string, Partial<Observation>, string]>([
    ['their profile is missing', { evaluatorProfiles: [], missingProfiles: ['rig'] }, 'ProfileNotFound'],
    [
      'their profile lacks the data set',
      { evaluatorProfiles: [{ ...RIG, spec: ofGateway }] },
      'DatasetNotFound',
    ],
    [
      'a budget protects their data',
      { budgets: { items: [], onEvaluators: { name: 'b', dataset: 'test' } } },
      'GuaranteeMissing',
    ],
  ])('starts nothing if %s', (_, changes, reason) => {
    const decision = decide(observe({}, {}, changes))
    expect([findCondition(decision, 'Ready')?.reason, listCreated(decision)]).toEqual([reason, []])
    expect(findCondition(decision, 'EvaluatorsScored')).toBeUndefined()
  })

  it('trains without any evaluator, and warns', () => {
    const decision = decide(observe({}, {}, { nodes: anObservation().nodes }))
    expect(listCreated(decision)).toHaveLength(3)
    const plan = decision.actions.find((each) => each.kind === 'applyCampaign')?.plan
    expect(plan?.evaluators).toMatchObject({ nodes: [], vacantProfiles: ['rig'] })
    expect(findCondition(decision, 'EvaluatorsScored')?.message).toContain('no node or site can evaluate')
  })
})

const toScores = (loss: number, changes: Partial<Scores> = {}): Scores =>
  Scores.fromPartial({
    nodes: 1,
    expected: 1,
    samples: 50,
    metrics: { loss },
    base: { loss: 1 },
    basis: 'x',
    ...changes,
  })
const SILENT = toScores(0.1, {
  expected: 2,
  basis: '',
  issues: [{ node: 'x', reason: 'NoScore', message: 'gone' }],
})

function afterRound(round: number, scores: Scores, state: Partial<CampaignState> = {}): Partial<Observation> {
  const current = aRoundState({
    round,
    phase: Phase.DONE,
    received: 3,
    evaluations: 3,
    metrics: { loss: 0.01 },
    scores,
  })
  return { hub: aHubState({ ...SUPPORTS, current, ...state }) }
}

const findPublished = ({ actions }: Decision) =>
  actions.find((each) => each.kind === 'publishVersion')?.request.round

describe('mustImprove', () => {
  it.each([
    { name: 'a better result', scores: toScores(0.5), published: 3, reason: undefined },
    { name: 'a worse result', scores: toScores(2), published: undefined, reason: 'NotImproved' },
    { name: 'an equal result', scores: toScores(1), published: undefined, reason: 'NotImproved' },
    {
      name: 'no score of the base',
      scores: toScores(0.5, { base: {} }),
      published: undefined,
      reason: 'NotCompared',
    },
    { name: 'a missing evaluator', scores: SILENT, published: undefined, reason: 'NotCompared' },
  ])('publishes round $published with $name', ({ scores, published, reason }) => {
    const decision = decide(observe({ mustImprove: true }, {}, afterRound(3, scores)))
    expect([findPublished(decision), findCondition(decision, 'Improved')?.reason]).toEqual([
      published,
      reason,
    ])
  })

  it('completes without a version, and says why', () => {
    const decision = decide(observe({ mustImprove: true }, {}, afterRound(3, toScores(2))))
    expect(findCondition(decision, 'Complete')?.message).toBe(
      "all 3 rounds are done; round 3 was not published, because its loss on the evaluators' data is 2, and that of version 4 is 1",
    )
    expect(decision.status).not.toHaveProperty('modelVersion')
    expect(decision.status?.evaluators).toMatchObject({
      round: 3,
      metrics: { loss: 2 },
      base: { loss: 1 },
      improved: false,
    })
  })

  it("goes by until.metric's direction, and by each round with EveryRound", () => {
    const spec = { publish: 'EveryRound', until: { metric: 'accuracy', atLeast: 0.99 } }
    const published = [0.7, 0.9].map((accuracy) => {
      const scores = toScores(0, { metrics: { accuracy }, base: { accuracy: 0.8 } })
      return findPublished(decide(observe({ mustImprove: true }, spec, afterRound(1, scores))))
    })
    expect(published).toEqual([undefined, 1])
  })
})

describe('chooseRound', () => {
  const spec = { publish: 'Never', until: { metric: 'loss', atMost: 0.2 } }

  it.each([
    { chooseRound: true, scores: toScores(0.1), reason: 'TargetReached' },
    { chooseRound: true, scores: toScores(0.5), reason: 'RoundPlanned' },
    { chooseRound: true, scores: SILENT, reason: 'RoundPlanned' },
    { chooseRound: false, scores: toScores(0.5), reason: 'TargetReached' },
  ])(
    'reports $reason for $scores.metrics of $scores.expected evaluators with $chooseRound',
    ({ chooseRound, scores, reason }) => {
      expect(
        findCondition(decide(observe({ chooseRound }, spec, afterRound(1, scores))), 'Ready')?.reason,
      ).toBe(reason)
    },
  )

  it("publishes the evaluators' best round although the held-out samples changed, and says who chose it", () => {
    const best = { round: 2, evaluations: 3, metrics: { loss: 0.3 }, scores: toScores(0.2) }
    const state = { best, bestBy: 'loss', bestByScores: true, heldOutChangedIn: 2 }
    const decideWith = (changes: Partial<CampaignState>) =>
      decide(
        observe(
          { chooseRound: true },
          { publish: 'BestRound' },
          afterRound(3, toScores(0.5, { comparable: { basis: 'x', count: 2 } }), { ...state, ...changes }),
        ),
      )
    expect(findPublished(decideWith({}))).toBe(2)
    expect(findPublished(decideWith({ bestByScores: false }))).toBeUndefined()
    const decision = decideWith({ publishedRound: 2, publishedVersion: 5 })
    expect(findCondition(decision, 'Complete')?.message).toContain(
      "which has the best loss on the evaluators' data (only 2 of 3 rounds have comparable scores)",
    )
    expect(findCondition(decision, 'RoundsComparable')).toBeUndefined()
    expect(decision.status).toMatchObject({
      best: { chosenBy: 'Evaluators' },
      evaluators: { round: 2, choseRound: true },
    })
  })
})

it("names the cause of an evaluator's silence", () => {
  const nodes = [...anObservation().nodes, { ...X, ready: 'Unknown' as const }]
  const decision = decide(observe({}, {}, { ...afterRound(1, SILENT), nodes }))
  expect(findCondition(decision, 'EvaluatorsScored')?.message).toMatch(
    /^1 of 2 evaluators scored round 1; x: NodeUnreachable/,
  )
})
