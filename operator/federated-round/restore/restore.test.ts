import { describe, expect, it } from 'vitest'
import { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import { aCampaign, aHubState, aRoundState, anObservation, SECOND, T0 } from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import type { Decision, Observation } from '../types.ts'
import { identifyCampaign, parseRecord } from './record.ts'
import { deriveEvents } from '../status/events.ts'

const done = (round: number) =>
  aRoundState({ round, phase: Phase.DONE, received: 3, metrics: { accuracy: 0.9 }, closedUnixMs: T0 })
const hubAt = (state: Partial<CampaignState>) => aHubState({ modelUid: 'uid-model', ...state })
const recorded = (text: string) => ({ text, record: parseRecord(text) })
const kinds = ({ actions }: Decision) => actions.map(({ kind }) => kind)
const ready = ({ status }: Decision) => status?.conditions?.find(({ type }) => type === 'Ready')
const getRecord = ({ actions }: Decision): string =>
  actions.flatMap((action) => (action.kind === 'recordCampaign' ? action.plan.completion : [])).join()

const published = { publishedRound: 3, publishedVersion: 2 }
const completed = decide(
  anObservation({ hub: hubAt({ current: done(3), ...published }), recorded: recorded('') }),
)
const inRound3 = hubAt({ current: aRoundState({ round: 3 }), history: [done(2), done(1)] })
const running = decide(anObservation({ hub: inRound3, recorded: recorded('') }))

/** The same manifest with a new UID, an hour later. */
function restored(record: string, campaign: Partial<FederatedRound> = {}): Observation {
  const createdAt = T0 + 3600 * SECOND
  const changes = { uid: 'uid-new', createdAt, ...campaign }
  return anObservation({ now: createdAt, campaign: aCampaign({}, changes), recorded: recorded(record) })
}

describe('completed campaign restored with a new UID', () => {
  it.each([
    { name: 'without a status', status: undefined },
    { name: 'with the status of an earlier round', status: running.status },
  ])('stays completed even before its model is restored: $name', ({ status }) => {
    const decision = decide({ ...restored(getRecord(completed), { status }), model: undefined })
    expect(ready(decision)).toMatchObject({ status: 'True', reason: 'Restored' })
    const { history } = completed.status ?? {}
    const result = { phase: 'Completed', roundProgress: '3/3', metric: '0.900', modelVersion: 'v2', history }
    expect(FederatedRoundStatus.parse(decision.status)).toMatchObject(result)
    expect(decision.status).not.toHaveProperty('restarted')
    expect(kinds(decision)).toEqual(['recordCampaign'])
    expect(deriveEvents(status, decision.status ?? {}).map(({ reason }) => reason)).toEqual(['Restored'])
  })

  it('changes neither the status nor an up-to-date record after a second restore', () => {
    const first = decide(restored(getRecord(completed)))
    const second = decide(restored(getRecord(first), { uid: 'uid-third' }))
    expect(second.status).toEqual({ ...first.status, observedUid: 'uid-third' })
    expect(kinds(decide(restored(getRecord(first), { status: first.status })))).toEqual([])
  })

  it('stays completed if this release cannot parse its result', () => {
    const decision = decide(restored('{"uid":"uid-round","result":{"round":"three"}}'))
    expect(ready(decision)).toMatchObject({ status: 'True', reason: 'Restored' })
  })
})

describe('completed campaign with no record in the hub', () => {
  const { observedUid: _, ...legacyStatus } = completed.status ?? {}
  const campaign = aCampaign({}, { status: legacyStatus })

  it.each([
    { name: 'after an upgrade', hub: hubAt({ current: done(3), ...published }), first: [] },
    { name: 'when the hub volume is empty', hub: aHubState({ known: false }), first: [] },
    {
      name: 'when the hub was restored from a backup in which it is still running',
      hub: inRound3,
      first: ['applyCampaign'],
    },
  ])('keeps its status and stores a completion record: $name', ({ hub, first }) => {
    const decision = decide(anObservation({ campaign, hub, recorded: recorded('') }))
    expect(decision.status).toEqual(legacyStatus)
    expect(kinds(decision)).toEqual([...first, 'recordCampaign'])
    expect(getRecord(decision)).toBe(getRecord(completed))
  })

  it('sends no record to an older hub, and requeues if the hub is unreachable', () => {
    expect(kinds(decide(anObservation({ campaign })))).toEqual([])
    const unreachable = decide(
      anObservation({ campaign, hub: { kind: 'unreachable', message: 'no answer' } }),
    )
    expect(unreachable.requeueAfterMs).toBeGreaterThan(0)
  })
})

describe('running campaign restored with a new UID', () => {
  const { observedUid: _, ...legacyStatus } = { ...running.status, modelVersion: 'v3' }

  it.each([
    { name: 'without a status', record: getRecord(running), status: undefined, when: 'before it completed' },
    { name: 'with its status', record: '', status: running.status, when: 'in round 3' },
    { name: 'with a status from release 0.2.0', record: '', status: legacyStatus, when: 'in round 3' },
  ])('restarts from round 1 and reports the restart once: $name', ({ record, status, when }) => {
    const decision = decide(restored(record, { status }))
    const after = decision.status ?? {}
    expect(after).toMatchObject({ phase: 'Training', round: 0, history: [] })
    expect(after.restarted).toContain(when)
    expect(after.modelVersion).toBeUndefined()
    expect(decision.actions.find(({ kind }) => kind === 'applyCampaign')).toMatchObject({
      plan: { uid: 'uid-new', round: { round: 1 } },
    })
    expect(deriveEvents(status, after).map(({ reason }) => reason)).toContain('CampaignRestarted')
    expect(decide(restored(getRecord(decision), { status: after })).status).toEqual(after)
  })
})

describe('running campaign whose hub was restored from a backup', () => {
  const allDone = decide(anObservation({ hub: hubAt({ current: done(3) }) }))

  it.each([
    { name: 'before round 1', before: running, current: undefined },
    { name: 'in an earlier round', before: running, current: aRoundState({ round: 2 }) },
    { name: 'after an earlier round', before: running, current: done(2) },
    { name: 'during a round that has since finished', before: allDone, current: aRoundState({ round: 3 }) },
  ])(
    'fails, keeps its history and publishes nothing if the backup was taken $name',
    ({ before, current }) => {
      const campaign = aCampaign({ publish: 'EveryRound' }, { status: before.status })
      const decision = decide(anObservation({ campaign, hub: hubAt({ current }) }))
      expect(ready(decision)).toMatchObject({ status: 'False', reason: 'HubDataLost' })
      expect(decision.status).toMatchObject({ phase: 'Failed', round: 3, history: before.status?.history })
      expect(decision.actions).toMatchObject([{ kind: 'applyCampaign', plan: { finished: true } }])
    },
  )

  it('continues with its published version if the backup was taken during the current round', () => {
    const campaign = aCampaign({}, { status: { ...running.status, modelVersion: 'v3' } })
    const { status } = decide(anObservation({ campaign, hub: inRound3 }))
    expect(status).toMatchObject({ phase: 'Training', modelVersion: 'v3' })
  })
})

describe('identifyCampaign', () => {
  const digest = (campaign: FederatedRound) => identifyCampaign(campaign).specDigest

  it.each([
    { spec: { suspend: true }, isSame: true },
    { spec: { rounds: 4 }, isSame: false },
    { spec: { training: { loss: { type: 'SoftmaxCrossEntropy' }, seed: 7 } }, isSame: false },
  ])('compares spec digests after a change (change: $spec, equal: $isSame)', ({ spec, isSame }) => {
    expect(digest(aCampaign(spec)) === digest(aCampaign())).toBe(isSame)
  })

  it('does not depend on key order', () => {
    const campaign = aCampaign()
    const spec = Object.fromEntries(Object.entries(campaign.spec).reverse()) as FederatedRound['spec']
    expect(digest({ ...campaign, spec })).toBe(digest(campaign))
  })
})
