// What keeps a result from being published, and spec.publishAnyway.
import { describe, expect, it } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { summarizeCampaign } from '#crds/problems/attention/attention.ts'
import { PROTECTIONS } from '#crds/testing/invalid-privacy.ts'
import {
  type CampaignState,
  Comparison,
  ModelState,
  RoundState_Phase as Phase,
  Scores,
} from '#federation/wire/generated/tributary.ts'
import { aCampaign, aHubState, anObservation, aRoundState } from '../testing/builders.ts'
import { decide } from './decide.ts'
import { identifyCampaign } from './restore/record.ts'
import type { Decision, Observation } from './types.ts'

const compare = (accuracy: number) =>
  Comparison.fromPartial({ nodes: 3, samples: 300, metrics: { accuracy }, base: { accuracy: 0.92 } })

interface Setup {
  spec?: object
  round?: Partial<Parameters<typeof aRoundState>[0]>
  hub?: Partial<CampaignState>
  status?: FederatedRoundStatus | undefined
  /** Versions beside the base version 4. */
  versions?: number[]
  refused?: number[]
}

function observe({ spec, round, hub, status, versions = [], refused = [] }: Setup = {}): Observation {
  const { model } = anObservation()
  const current = aRoundState({
    round: 3,
    phase: Phase.DONE,
    evaluations: 3,
    metrics: { loss: 1 },
    comparison: compare(0.25),
    ...round,
  })
  const lineage = ModelState.fromPartial({
    versions: [...versions, 4].map((version) => ({ version })),
    rollout: { refused },
  })
  return anObservation({
    campaign: { ...aCampaign({ ...spec }), status, generation: status ? 2 : 1 },
    model: { ...model!, lineage },
    hub: aHubState({ baseVersion: 4, modelUid: model!.uid, current, ...hub }),
  })
}

const findPublished = ({ actions }: Decision) =>
  actions.find((each) => each.kind === 'publishVersion')?.request.round
const getAttention = ({ status = {} }: Decision) => summarizeCampaign(aCampaign().spec, status)
const WITHHELD = 'not published: accuracy 0.25, but v4 has 0.92'

describe('a result', () => {
  it.each(['OnCompletion', 'BestRound', 'EveryRound'])(
    'is withheld with %s only if it is clearly worse',
    (publish) => {
      const worse = decide(observe({ spec: { publish } }))
      expect([findPublished(worse), worse.status?.phase, getAttention(worse)]).toEqual([
        undefined,
        'Completed',
        WITHHELD,
      ])
      expect(worse.status?.comparison).toMatchObject({ round: 3, nodes: 3, worseMetric: 'accuracy' })
      expect(findPublished(decide(observe({ spec: { publish }, round: { comparison: compare(0.9) } })))).toBe(
        3,
      )
    },
  )

  it.each([
    ['EveryRound', WITHHELD],
    ['OnCompletion', undefined],
    ['Never', undefined],
  ])('goes on after a worse round with %s', (publish, attention) => {
    const decision = decide(observe({ spec: { publish }, round: { round: 1 } }))
    expect([findPublished(decision), decision.status?.phase, getAttention(decision)]).toEqual([
      undefined,
      'Training',
      attention,
    ])
  })

  it('is skipped by EveryRound if its round merged other columns', () => {
    const sound = { spec: { publish: 'EveryRound' }, round: { round: 1, comparison: compare(0.95) } }
    expect(findPublished(decide(observe(sound)))).toBe(1)
    expect(findPublished(decide(observe({ ...sound, hub: { mixedRound: 1 } })))).toBeUndefined()
  })

  it('is judged by its own round with BestRound', () => {
    const best = { round: 2, evaluations: 3, metrics: { loss: 0.1 }, comparison: compare(0.93) }
    expect(
      findPublished(decide(observe({ spec: { publish: 'BestRound' }, hub: { best, bestBy: 'loss' } }))),
    ).toBe(2)
  })

  it("is withheld if only the evaluators' data shows the fault", () => {
    const scores = Scores.fromPartial({ ...compare(0.25), basis: 'x' })
    const { status } = decide(observe({ round: { comparison: compare(0.95), scores } }))
    expect(findCondition({ status }, 'Improved')?.message).toContain(
      "accuracy on the evaluators' data is 0.25",
    )
  })

  it.each<[Setup, RegExp]>([
    [
      { round: { comparison: Comparison.fromPartial({ leftOut: { NoBaseScore: 3 } }) } },
      /3 nodes with no score of the base/,
    ],
    [{ round: { comparison: undefined }, spec: PROTECTIONS.Nodes }, /would cost epsilon/],
  ])('is published without a comparison, and the status says so', (setup, cause) => {
    const decision = decide(observe(setup))
    expect(findPublished(decision)).toBe(3)
    expect(decision.status?.comparison?.message).toMatch(cause)
  })

  it('of a refit is judged by its first campaign', () => {
    const published = [undefined, decide(observe()).status].map((status) => {
      const observed = observe({ round: { comparison: compare(status ? 0.99 : 0.1) } })
      const campaign = { ...observed.campaign, isRefit: true as const }
      return findPublished(decide({ ...observed, campaign, firstCampaign: { name: 'first', status } }))
    })
    expect(published).toEqual([3, undefined])
  })
})

describe('publishAnyway', () => {
  const spec = { publishAnyway: true }
  const { status: ended } = decide(observe())

  it.each([undefined, ended])('publishes unless a newer version counts', (status) => {
    const published = [{}, { versions: [5], refused: [5] }, { versions: [5] }].map((model) =>
      findPublished(decide(observe({ spec, status, ...model }))),
    )
    expect(published).toEqual([3, 3, undefined])
  })

  it.each<[Setup, string]>([
    [{ versions: [5] }, 'version 5 is newer than version 4'],
    [{ hub: { known: false } }, 'the hub no longer has the result'],
  ])('says why it has no effect, until it is removed', (setup, cause) => {
    const decision = decide(observe({ spec, status: ended, ...setup }))
    expect(getAttention(decision)).toBe('spec.publishAnyway has no effect')
    expect(findCondition(decision, 'PublishedAnyway')?.message).toContain(cause)
    expect(getAttention(decide(observe({ status: decision.status, ...setup })))).toBe(WITHHELD)
  })

  it('shows the version of an ended campaign, and is no ignored edit', () => {
    const observed = observe({ spec, status: ended, hub: { publishedRound: 3, publishedVersion: 5 } })
    const decision = decide(observed)
    expect(decision.status).toMatchObject({ phase: 'Completed', modelVersion: 'v5', publishedRound: 3 })
    expect([findPublished(decision), getAttention(decision)]).toEqual([undefined, undefined])
    expect(findCondition(decision, 'Complete')?.message).toMatch(/then published it as version 5$/)
    expect(identifyCampaign(observed.campaign)).toEqual(identifyCampaign(observe().campaign))
  })
})
