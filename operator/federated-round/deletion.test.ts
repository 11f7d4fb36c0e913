import { describe, expect, it } from 'vitest'
import type { Observation } from './types.ts'
import { aNode, aPod, aCampaign, anObservation, SECOND, T0 } from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import { deriveEvents } from './status/events.ts'

const DELETED = T0 + 100 * SECOND
const unreachable = aNode('a', { ready: 'Unknown', readySince: '2026-01-01T00:00:07Z' })

function observe(changes: Partial<Observation> = {}): Observation {
  const campaign = aCampaign({ maxOfflineSeconds: 600 }, { deleting: true, deletedAt: DELETED })
  return anObservation({
    campaign,
    now: DELETED + 10 * SECOND,
    nodes: [unreachable, aNode('b'), aNode('c')],
    ...changes,
  })
}

const kinds = (given: Observation): string[] => decide(given).actions.map(({ kind }) => kind)
const progressing = (given: Observation) =>
  decide(given).status?.conditions?.find(({ type }) => type === 'Progressing')

it('creates no pods in a terminating namespace, and says so', () => {
  const terminating = anObservation({ isNamespaceTerminating: true })
  expect(kinds(anObservation())).toContain('createPod')
  expect(kinds(terminating)).toEqual([])
  expect(progressing(terminating)).toMatchObject({ status: 'False', reason: 'NamespaceTerminating' })
})

describe('FederatedRound deletion', () => {
  it.each([
    {
      name: 'deletes the hub data, then the pods, and keeps the finalizer',
      pods: [aPod('a')],
      want: ['deleteCampaign', 'deletePod'],
    },
    {
      name: 'deletes the pods even if the hub is unreachable',
      pods: [aPod('a')],
      hub: { kind: 'unreachable', message: 'no answer' } as const,
      want: ['deletePod'],
    },
    {
      name: 'keeps the finalizer while a pod is terminating',
      pods: [aPod('a', { deleting: true })],
      want: ['deleteCampaign'],
    },
    {
      name: 'removes the finalizer once no pod is left',
      pods: [],
      want: ['expectNoPods', 'deleteCampaign', 'rememberDeletion', 'removeFinalizer'],
    },
    {
      name: 'waits briefly for an unreachable hub',
      pods: [],
      hub: { kind: 'unreachable', message: 'no answer' } as const,
      want: [],
    },
    {
      name: 'removes the finalizer if the hub stays unreachable for 60 s',
      pods: [],
      hub: { kind: 'unreachable', message: 'no answer' } as const,
      now: DELETED + 60 * SECOND,
      want: ['expectNoPods', 'rememberDeletion', 'removeFinalizer'],
    },
    {
      name: 'keeps the finalizer until maxOfflineSeconds have passed',
      pods: [aPod('a', { deleting: true })],
      now: DELETED + 600 * SECOND - 1,
      want: ['deleteCampaign'],
    },
    {
      name: 'removes the finalizer after maxOfflineSeconds, even if a pod remains',
      pods: [aPod('a', { deleting: true })],
      now: DELETED + 600 * SECOND,
      want: ['deleteCampaign', 'rememberDeletion', 'removeFinalizer'],
    },
  ])('$name', ({ pods, now, hub, want }) => {
    const changes = { ...(now !== undefined && { now }), ...(hub && { hub }) }
    expect(kinds(observe({ pods, ...changes }))).toEqual(want)
  })

  it('reports the remaining pods, the state of their nodes, and the deadline', () => {
    const given = observe({ pods: [aPod('b'), aPod('a')] })
    const [a, b] = ['a', 'b'].map((node) => aPod(node).name)
    expect(decide(given).status?.phase).toBe('Deleting')
    expect(progressing(given)).toMatchObject({
      status: 'False',
      reason: 'AwaitingPods',
      message:
        `deleting; waiting until 2026-01-01T00:11:40Z for these pods to terminate: ${a} (node a, unreachable since ` +
        `2026-01-01T00:00:07Z), ${b} (node b)`,
    })
    expect(decide(given).requeueAfterMs).toBe(15_000)
  })

  it('reports HubUnreachable when only the hub delays the deletion', () => {
    const given = observe({ pods: [], hub: { kind: 'unreachable', message: 'no answer' } })
    expect(progressing(given)).toMatchObject({
      reason: 'HubUnreachable',
      message: 'deleting; waiting up to 60 s for the hub: no answer',
    })
  })

  it('keeps the existing conditions and status fields', () => {
    const running = decide(anObservation()).status
    const given = observe({ pods: [aPod('a')] })
    const { status } = decide({ ...given, campaign: { ...given.campaign, status: running } })
    expect(status?.conditions?.map(({ type }) => type).sort()).toEqual(
      running?.conditions?.map(({ type }) => type).sort(),
    )
    expect(status?.rounds).toBe(3)
  })

  it('returns the same status when nothing has changed', () => {
    const given = observe({ pods: [aPod('a', { deleting: true })] })
    const { status } = decide(given)
    const later = { ...given, now: given.now + 1000, campaign: { ...given.campaign, status } }
    expect(decide(later).status).toEqual(status)
  })

  it('names the first ten pods and reports how many more remain', () => {
    const pods = Array.from({ length: 12 }, (_, i) => aPod(`n${i}`, { deleting: true }))
    expect(progressing(observe({ pods }))?.message).toMatch(
      /(\S+ \(node n\d+\), ){9}\S+ \(node n\d+\) and 2 more$/,
    )
  })

  it('emits a warning when it stops waiting for pods', () => {
    const given = observe({ pods: [aPod('a', { deleting: true })], now: DELETED + 600 * SECOND })
    const { status } = decide(given)
    expect(deriveEvents(undefined, status!)).toContainEqual({
      type: 'Warning',
      reason: 'PodsGivenUp',
      note: expect.stringContaining('these pods may still be running: ') as string,
    })
  })

  it("does nothing if the operator's finalizer is absent", () => {
    const campaign = aCampaign({}, { deleting: true, finalizers: ['other/finalizer'] })
    expect(decide(observe({ campaign, pods: [aPod('a')] }))).toEqual({ actions: [] })
  })
})
