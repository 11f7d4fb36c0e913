import { describe, expect, it } from 'vitest'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { WITH_MIN_ROWS } from '#crds/testing/invalid-privacy.ts'
import { minimalModel, minimalRound } from '#crds/testing/manifests.ts'
import { ModelState, ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { DriftState } from '#federation/wire/generated/tributary.ts'
import { aCampaign, aNode, T0 } from '#operator/testing/builders.ts'
import { getCopyName } from './campaign-copy.ts'
import { IMPORTED } from '../testing/imported-source.ts'
import { decide } from './decide.ts'
import type { Action, CampaignView, Observation } from './types.ts'
import { deriveEvents } from './status.ts'
import { withOldDefaults } from '#crds/federated-round/old-defaults.ts'

const HOUR = 3_600_000
const at = (text: string): number => Date.parse(text)

const campaign = (name: string, changes: Partial<CampaignView> = {}): CampaignView => ({
  ...aCampaign({}, { name, uid: `uid-${name}` }),
  hasEnded: true,
  copiedFor: undefined,
  ...changes,
})

function withTask(name: string, type: 'Evaluation' | 'Statistics'): CampaignView {
  const { spec, ...view } = campaign(name, { hasEnded: false })
  const modelRef = type === 'Evaluation' ? spec.modelRef : undefined
  return { ...view, spec: { ...spec, task: { type }, modelRef, rounds: undefined, training: undefined } }
}

/** Observes an EdgeModel that retrains daily at 02:00, with the given retraining status. */
function anObservation(
  now: string,
  changes: { retraining?: object; campaigns?: CampaignView[]; status?: object } = {},
) {
  const { retraining, campaigns = [campaign('digits')], status } = changes
  const spec = { federatedRoundRef: { name: 'digits' }, schedule: '0 2 * * *', ...retraining }
  const observed: Observation = {
    now: at(now),
    model: {
      ...aCampaign(),
      uid: 'uid-model',
      spec: EdgeModelSpec.parse(
        minimalModel({ source: { storageUri: 'configmap://digits/model.onnx' }, retraining: spec }).spec,
      ),
      status: { retraining: status },
    },
    nodes: [],
    campaigns,
    agentPods: { serving: new Map(), fetching: new Map() },
    hub: {
      kind: 'known',
      state: ModelState.fromPartial({ source: IMPORTED, phase: Phase.READY, versions: [{ version: 1 }] }),
    },
  }
  return observed
}

const SCHEDULED = { nextTime: '2026-01-10T02:00:00Z' }
const LATE = '2026-01-10T02:00:05Z'
const COPY = 'digits-20260110-0200'
const REASON = 'schedule "0 2 * * *" in UTC'

const createdCampaigns = (actions: Action[]) =>
  actions.flatMap((action) => (action.kind === 'createCampaign' ? [action.campaign] : []))
const deletedCampaigns = (actions: Action[]) =>
  actions.flatMap((action) => (action.kind === 'deleteCampaign' ? [action.name] : []))

describe('scheduled retraining', () => {
  it('does not wait for campaigns that do not train', () => {
    const campaigns = [campaign('digits'), withTask('check', 'Evaluation'), withTask('count', 'Statistics')]
    const { actions } = decide(anObservation(LATE, { campaigns, status: SCHEDULED }))
    expect(createdCampaigns(actions)).toHaveLength(1)
  })

  it('creates no copy of a campaign with minRows, and says why', () => {
    const campaigns = [campaign('digits', { spec: aCampaign(WITH_MIN_ROWS).spec })]
    const { actions, status } = decide(anObservation(LATE, { campaigns, status: SCHEDULED }))
    expect(createdCampaigns(actions)).toEqual([])
    expect(status?.conditions?.find(({ type }) => type === 'RetrainingReady')).toMatchObject({
      status: 'False',
      reason: 'PrivacyConflict',
      message: expect.stringMatching(
        /"digits" would fail: .*minRows is 2000.*samplingRate.*federatedRoundRef$/,
      ) as unknown,
    })
  })

  it('waits for the next scheduled time, regardless of how old the model is', () => {
    const { actions, status, requeueAfterMs } = decide(anObservation('2026-01-10T01:30:00Z'))
    expect(createdCampaigns(actions)).toEqual([])
    expect(status?.retraining).toEqual(SCHEDULED)
    expect(requeueAfterMs).toBe(HOUR / 2)
  })

  it('creates a copy when it is due, with the original spec, a reason annotation and an owner reference', () => {
    const original = campaign('digits', {
      spec: withOldDefaults(FederatedRoundSpec.parse(minimalRound({ rounds: 7, suspend: true }).spec)),
    })
    const { actions, status } = decide(anObservation(LATE, { status: SCHEDULED, campaigns: [original] }))
    expect(createdCampaigns(actions)).toEqual([
      {
        apiVersion: 'tributary.dev/v1alpha1',
        kind: 'FederatedRound',
        metadata: {
          name: COPY,
          namespace: 'city',
          labels: { 'tributary.dev/copy-of': 'digits' },
          annotations: { 'tributary.dev/reason': REASON, 'tributary.dev/retrains': 'true' },
          ownerReferences: [
            {
              apiVersion: 'tributary.dev/v1alpha1',
              kind: 'EdgeModel',
              name: 'digits',
              uid: 'uid-model',
              controller: true,
              blockOwnerDeletion: false,
            },
          ],
        },
        spec: { ...original.spec, suspend: false },
      },
    ])
    expect(status?.retraining).toEqual(SCHEDULED)
  })

  it('advances nextTime once the copy exists, and emits RetrainingStarted once', () => {
    const copy = campaign(COPY, { createdAt: at(LATE), hasEnded: false, copiedFor: REASON })
    const observed = anObservation(LATE, { status: SCHEDULED, campaigns: [campaign('digits'), copy] })
    const { actions, status } = decide(observed)
    const retraining = {
      nextTime: '2026-01-11T02:00:00Z',
      last: { time: LATE, federatedRound: COPY, message: REASON },
    }
    expect(createdCampaigns(actions)).toEqual([])
    expect(status?.retraining).toEqual(retraining)
    const events = deriveEvents(observed.model.status, status!)
    expect(events).toContainEqual({ type: 'Normal', reason: 'RetrainingStarted', note: `${COPY}: ${REASON}` })
    const again = decide({ ...observed, model: { ...observed.model, status } })
    expect(again.status?.retraining).toEqual(retraining)
    expect(deriveEvents(status, again.status!)).toEqual([])
  })

  it.each([
    { name: 'the original', running: campaign('digits', { hasEnded: false }) },
    { name: 'a copy', running: campaign('digits-20260109-0200', { hasEnded: false, copiedFor: REASON }) },
    { name: 'another campaign of the model', running: campaign('by-hand', { hasEnded: false }) },
  ])('skips the scheduled run and emits an event while $name is unfinished', ({ running }) => {
    const campaigns = [running, campaign('digits')]
    const observed = anObservation(LATE, { status: SCHEDULED, campaigns })
    const { actions, status } = decide(observed)
    expect(createdCampaigns(actions)).toEqual([])
    const message = `FederatedRound "${running.name}" has not finished`
    expect(status?.retraining).toEqual({
      nextTime: '2026-01-11T02:00:00Z',
      last: { time: SCHEDULED.nextTime, message },
    })
    expect(deriveEvents(observed.model.status, status!)).toContainEqual({
      type: 'Normal',
      reason: 'RetrainingSkipped',
      note: `skipped retraining at ${SCHEDULED.nextTime}: ${message}`,
    })
  })

  it.each([
    {
      name: 'a campaign that is being deleted',
      other: campaign('gone', { hasEnded: false, deleting: true }),
    },
    {
      name: 'a campaign of another model',
      other: campaign('other', { ...aCampaign({ modelRef: { name: 'other' } }), name: 'x', hasEnded: false }),
    },
  ])('does not wait for $name', ({ other }) => {
    const { actions } = decide(
      anObservation(LATE, { status: SCHEDULED, campaigns: [campaign('digits'), other] }),
    )
    expect(createdCampaigns(actions)).toHaveLength(1)
  })

  it('creates only one copy after missing several scheduled runs', () => {
    const first = anObservation('2026-01-20T12:00:00Z', { status: SCHEDULED })
    const [copy] = createdCampaigns(decide(first).actions)
    expect(copy?.metadata.name).toBe(COPY)
    const campaigns = [campaign('digits'), campaign(COPY, { copiedFor: REASON })]
    expect(decide({ ...first, campaigns }).status?.retraining?.nextTime).toBe('2026-01-21T02:00:00Z')
  })

  it('discards the stored time when the schedule changes', () => {
    const observed = anObservation(LATE, { status: SCHEDULED, retraining: { schedule: '0 5 * * *' } })
    const { actions, status } = decide(observed)
    expect(createdCampaigns(actions)).toEqual([])
    expect(status?.retraining?.nextTime).toBe('2026-01-10T05:00:00Z')
  })

  it('evaluates the schedule in the configured time zone', () => {
    const observed = anObservation('2026-01-10T00:30:00Z', { retraining: { timeZone: 'Europe/Vienna' } })
    expect(decide(observed).status?.retraining?.nextTime).toBe('2026-01-10T01:00:00Z')
  })

  it('keeps the source campaign and the three newest finished copies, and deletes older copies', () => {
    const copies = [1, 2, 3, 4, 5, 6].map((day) =>
      campaign(`copy-${day}`, {
        createdAt: T0 + day * 24 * HOUR,
        copiedFor: REASON,
        hasEnded: day !== 6,
        deleting: day === 1,
      }),
    )
    const campaigns = [campaign('digits'), campaign('by-hand', { createdAt: 0 }), ...copies]
    expect(deletedCampaigns(decide(anObservation('2026-01-10T00:30:00Z', { campaigns })).actions)).toEqual([
      'copy-2',
    ])
    const retraining = { federatedRoundRef: { name: 'copy-2' } }
    expect(
      deletedCampaigns(decide(anObservation('2026-01-10T00:30:00Z', { campaigns, retraining })).actions),
    ).toEqual([])
  })

  it.each([
    {
      name: 'a missing campaign',
      changes: { campaigns: [] },
      says: 'CampaignNotFound: FederatedRound "digits" not found',
    },
    {
      name: 'a campaign of another model',
      changes: {
        campaigns: [{ ...campaign('digits'), spec: aCampaign({ modelRef: { name: 'cars' } }).spec }],
      },
      says: 'CampaignOfOtherModel: FederatedRound "digits" trains the EdgeModel "cars"',
    },
    {
      name: 'a campaign that does not train',
      changes: { campaigns: [withTask('digits', 'Statistics')] },
      says: 'CampaignOfOtherModel: FederatedRound "digits" has task.type Statistics and trains no model',
    },
    {
      name: 'a date that never occurs',
      changes: { retraining: { schedule: '0 0 30 2 *' } },
      says: 'ScheduleUnusable: schedule "0 0 30 2 *" in UTC never fires',
    },
    {
      name: 'a time zone that does not exist',
      changes: { retraining: { timeZone: 'Europe/Vienne' } },
      says: 'ScheduleUnusable: schedule "0 2 * * *" in time zone "Europe/Vienne"',
    },
  ])('reports an error for $name and creates no copy', ({ changes, says }) => {
    const { actions, status } = decide(anObservation(LATE, { status: SCHEDULED, ...changes }))
    const condition = status?.conditions?.find(({ type }) => type === 'RetrainingReady')
    expect(`${condition?.reason ?? ''}: ${condition?.message ?? ''}`).toContain(says)
    expect(condition?.status).toBe('False')
    expect(createdCampaigns(actions)).toEqual([])
  })
})

describe('drift-triggered retraining', () => {
  const retraining = { schedule: undefined, drift: { nodesPercent: 20 } }
  const NOON = '2026-01-10T12:00:00Z'
  const TODAY = 'digits-20260110-0000'
  const DRIFT_MESSAGE = 'predictions on 2 of 10 nodes have drifted since the first period of version 5'

  /** Observes a model with ten serving nodes. */
  function drifting(drift: DriftState | 'silent' | undefined, campaigns?: CampaignView[]): Observation {
    const observed = anObservation(NOON, { retraining, ...(campaigns && { campaigns }) })
    const serving = { nodeSelector: { matchLabels: { site: 'north' } } }
    return {
      ...observed,
      model: { ...observed.model, spec: { ...observed.model.spec, serving } },
      nodes: Array.from({ length: 10 }, (_, index) => aNode(`node-${index}`)),
      hub:
        drift === 'silent'
          ? { kind: 'unreachable', message: 'refused' }
          : { kind: 'known', state: ModelState.fromPartial({ phase: Phase.READY, drift }) },
    }
  }
  const enough = { version: 5, judged: 4, drifted: 2 }

  it.each([
    { drift: enough, want: `True Drifted: ${DRIFT_MESSAGE}`, copies: 1 },
    {
      drift: { ...enough, drifted: 1 },
      want: 'False NotDrifted: predictions on 1 of 10 nodes have drifted since the first period of version 5',
      copies: 0,
    },
    { drift: { version: 5, judged: 0, drifted: 0 }, want: 'Unknown NotEnoughData: no node has', copies: 0 },
    { drift: undefined, want: 'Unknown NotEnoughData: no node has', copies: 0 },
    { drift: 'silent' as const, want: 'Unknown HubUnreachable: the hub is unreachable', copies: 0 },
  ])('sets the Drifted condition to $want', ({ drift, want, copies }) => {
    const { actions, status } = decide(drifting(drift))
    const condition = status?.conditions?.find(({ type }) => type === 'Drifted')
    expect(`${condition?.status ?? ''} ${condition?.reason ?? ''}: ${condition?.message ?? ''}`).toContain(
      want,
    )
    expect(createdCampaigns(actions)).toHaveLength(copies)
  })

  it('passes the settings to the hub, starts one copy per period, and looks again within a minute', () => {
    const decideWith = (other = 'digits-20260110-1150') => {
      const observed = drifting(enough, [campaign('digits'), campaign(other, { copiedFor: DRIFT_MESSAGE })])
      Object.assign(observed.model.spec.retraining!, {
        drift: { nodesPercent: 20, periodSeconds: 600, limit: 0.5 },
      })
      const state = ModelState.fromPartial({ phase: Phase.READY, drift: enough })
      return decide({ ...observed, hub: { kind: 'known', state } })
    }
    const { actions, requeueAfterMs } = decideWith()
    expect(actions.find(({ kind }) => kind === 'applyModel')).toMatchObject({
      plan: { driftPeriodSeconds: 600, driftLimit: 0.5 },
    })
    expect(createdCampaigns(actions).map(({ metadata }) => metadata.name)).toEqual(['digits-20260110-1200'])
    expect(requeueAfterMs).toBeLessThan(60_000)
    expect(createdCampaigns(decideWith('digits-20260110-1200').actions)).toEqual([])
  })

  it('records the number of drifted nodes in the copy, an event and the status', () => {
    const [copy] = createdCampaigns(decide(drifting(enough)).actions)
    expect(copy?.metadata).toMatchObject({
      name: TODAY,
      annotations: { 'tributary.dev/reason': DRIFT_MESSAGE },
    })
    const existing = campaign(TODAY, { createdAt: at(NOON), copiedFor: DRIFT_MESSAGE })
    const observed = drifting(enough, [campaign('digits'), existing])
    const { status } = decide(observed)
    expect(status?.retraining).toEqual({
      driftedNodes: 2,
      last: { time: NOON, federatedRound: TODAY, message: DRIFT_MESSAGE },
    })
    expect(deriveEvents(observed.model.status, status!)).toContainEqual({
      type: 'Normal',
      reason: 'RetrainingStarted',
      note: `${TODAY}: ${DRIFT_MESSAGE}`,
    })
  })

  it.each([
    {
      name: 'if a copy was already created today',
      other: campaign(TODAY, { copiedFor: DRIFT_MESSAGE }),
      copies: 0,
    },
    { name: 'while another campaign is running', other: campaign('by-hand', { hasEnded: false }), copies: 0 },
    {
      name: 'if the last copy is from yesterday',
      other: campaign('digits-20260109-0000', { copiedFor: DRIFT_MESSAGE }),
      copies: 1,
    },
  ])('starts the expected number of campaigns ($copies): $name', ({ other, copies }) => {
    expect(createdCampaigns(decide(drifting(enough, [campaign('digits'), other])).actions)).toHaveLength(
      copies,
    )
  })
})

it('shortens a long campaign name so that copy names are unique and at most 63 characters long', () => {
  const names = ['a', 'b'].map((last) => getCopyName(`${'long-'.repeat(12)}${last}`, T0))
  for (const name of names) expect(name).toMatch(/^(long-)+[0-9a-f]{8}-20260101-0000$/)
  expect(new Set(names.map((name) => name.length <= 63 && name)).size).toBe(2)
})
