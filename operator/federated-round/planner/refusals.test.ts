import { describe, expect, it } from 'vitest'
import { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { aHubState } from '#operator/testing/builders.ts'
import { aFleet, someFacts } from '#operator/testing/planning.ts'
import { decide } from '../decide.ts'
import { deriveEvents } from '../status/events.ts'
import type { Observation } from '../types.ts'

const LAST = { round: 4, reason: 'UpdateRefused', message: 'value 1 is not a finite number' }

function observe(counts: Record<string, number>, participants: object, changes: Partial<Observation> = {}) {
  const nodes = Object.entries(counts).map(([node, count]) => ({ node, count, ...LAST }))
  const facts = nodes.map((rejections) => someFacts(rejections.node, undefined, { rejections }))
  const hub = aHubState({ known: true, rejections: { nodes } })
  return aFleet({ facts, participants }, { hub, ...changes })
}

function run(observed: Observation) {
  const { actions, ...decision } = decide(observed)
  const status = FederatedRoundStatus.parse(decision.status)
  const [plan] = actions.flatMap((action) => (action.kind === 'applyCampaign' ? [action.plan] : []))
  const getCondition = (name: string) => status.conditions?.find(({ type }) => type === name)
  return { status, asked: plan?.round?.participants, getCondition }
}

describe('maxRefusals', () => {
  it.each([
    [{}, 100, ['a', 'b', 'c']],
    [{ maxRefusals: 3 }, 2, ['a', 'b', 'c']],
    [{ maxRefusals: 3 }, 3, ['b', 'c']],
    [{ maxRefusals: 3, selection: { type: 'Utility' }, perRound: 3 }, 3, ['b', 'c']],
    [{ maxRefusals: 3, readmit: [{ node: 'a', refusals: 3 }] }, 5, ['a', 'b', 'c']],
    [{ maxRefusals: 3, readmit: [{ node: 'a', refusals: 3 }] }, 6, ['b', 'c']],
    [{ maxRefusals: 3, readmit: [{ node: 'b', refusals: 3 }] }, 3, ['b', 'c']],
  ])('with %j and %d rejections of node a asks %j', (participants, count, asked) => {
    expect(run(observe({ a: count }, participants)).asked).toEqual(asked)
  })

  it('explains the exclusion in the status and in an event', () => {
    const { status } = run(observe({ a: 3 }, { maxRefusals: 3 }))
    const message = `maxRefusals is 3; 3 updates were rejected, the last in round 4: ${LAST.message}`
    expect(status.excluded).toEqual({ TooManyRefusals: 1 })
    expect(status.participants).toContainEqual({ node: 'a', reason: 'TooManyRefusals', message })
    const event = { type: 'Warning', reason: 'TooManyRefusals', note: `a: ${message}` }
    expect(deriveEvents(undefined, status)).toContainEqual(event)
  })

  it('fails the campaign after startDeadlineSeconds if too few nodes are left', () => {
    const observed = observe({ a: 3, b: 4 }, { maxRefusals: 3 })
    const { status, asked, getCondition } = run(observed)
    expect([asked, getCondition('ParticipantsAvailable')?.reason]).toEqual([undefined, 'TooManyRefusals'])
    const now = observed.now + 1000 * observed.campaign.spec.startDeadlineSeconds
    const later = run({ ...observed, now, campaign: { ...observed.campaign, status } })
    expect(later.getCondition('Failed')).toMatchObject({ status: 'True', reason: 'StartDeadlineExceeded' })
  })
})

it('reports each rejection once, also without maxRefusals', () => {
  const [first, second] = [1, 2].map((count) => run(observe({ a: count }, {})).status)
  const listNotes = (before: FederatedRoundStatus | undefined) =>
    deriveEvents(before, second!).flatMap(({ reason, note }) => (reason === 'UpdateRejected' ? [note] : []))
  expect(second?.rejections).toEqual([{ node: 'a', count: 2, ...LAST }])
  expect(listNotes(first)).toEqual([`a: 2 updates were rejected, the last in round 4: ${LAST.message}`])
  expect(listNotes(second)).toEqual([])
})
