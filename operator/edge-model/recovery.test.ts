import { describe, expect, it } from 'vitest'
import { EdgeModelSpec, type EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { FINALIZER } from '#crds/common/names.ts'
import {
  HistoryState,
  ModelState,
  ModelState_Phase as Phase,
  ModelVersion,
} from '#federation/wire/generated/tributary.ts'
import type { EdgeModel } from '../runtime/types.ts'
import { aNode, T0 } from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import type { Observation } from './types.ts'
import { hasNameConflict } from './name-conflict.ts'
import { serializeHistory } from './recovery.ts'
import { deriveEvents } from './status.ts'

function aModel(namespace: string, site: string, status?: EdgeModelStatus): EdgeModel {
  const spec = {
    source: { storageUri: 'configmap://m/model.onnx' },
    serving: { nodeSelector: { matchLabels: { site } } },
  }
  const identity = {
    namespace,
    name: 'digits',
    uid: 'uid',
    resourceVersion: '1',
    generation: 1,
    createdAt: T0,
  }
  return { ...identity, deleting: false, finalizers: [FINALIZER], spec: EdgeModelSpec.parse(spec), status }
}

function observe(state: Partial<ModelState>, status?: EdgeModelStatus): Observation {
  return {
    now: T0,
    model: aModel('city', 'north', status),
    nodes: [aNode('a'), aNode('b', { labels: { site: 'south' } })],
    campaigns: [],
    agentPods: { serving: new Map(), fetching: new Map() },
    hub: { kind: 'known', state: ModelState.fromPartial(state) },
  }
}

function hubWith(newest: number, history: Partial<HistoryState> = {}): Partial<ModelState> {
  return {
    phase: Phase.READY,
    versions: [ModelVersion.fromPartial({ version: newest, digest: `sha256:${newest}`, createdUnixMs: T0 })],
    history: HistoryState.fromPartial({ uid: 'uid', revision: newest, highestVersion: newest, ...history }),
  }
}

const BEFORE = decide(observe(hubWith(6))).status!
const condition = (status: EdgeModelStatus | undefined, type: string) =>
  status?.conditions?.find((each) => each.type === type)

describe('EdgeModel status after the hub lost data', () => {
  it.each([
    ['an empty volume', { phase: Phase.UNKNOWN }, 'HubDataLost'],
    ['an older backup', hubWith(2, { awaitsPlan: true }), 'HubDataLost'],
    [
      'a backup that lacks only a rollout decision',
      hubWith(6, { awaitsPlan: true, revision: 5 }),
      'HubDataLost',
    ],
    ['a recovery in progress', hubWith(2, { reason: 'HubDataLost', revision: 7 }), 'HubDataLost'],
    ['the history of an earlier EdgeModel', hubWith(1, { reason: 'AdoptionRequired' }), 'AdoptionRequired'],
  ])('keeps the version list and reports Stalled when the hub has %s', (_name, state, reason) => {
    const { status, actions } = decide(observe(state, BEFORE))
    expect(status).toMatchObject({ phase: 'Recovering', versions: BEFORE.versions, history: BEFORE.history })
    expect(condition(status, 'Stalled')).toMatchObject({ status: 'True', reason })
    expect(deriveEvents(BEFORE, status!)).toMatchObject([{ type: 'Warning', reason }])
    const [plan] = actions.flatMap((action) => (action.kind === 'applyModel' ? [action.plan] : []))
    expect(JSON.parse(plan?.history ?? '')).toMatchObject({
      uid: 'uid',
      revision: 6,
      versions: [{ version: 6 }],
    })
  })

  it('sends the hub the stable, previous and rejected versions', () => {
    const rollout = { stableVersion: 6, previousVersion: 4, refusedVersions: [5], heldNodes: 0 }
    const history: unknown = JSON.parse(serializeHistory(aModel('city', 'north'), { ...BEFORE, rollout }))
    expect(history).toMatchObject({ stable: 6, previous: 4, refused: [5] })
  })

  it('keeps the status unchanged after a normal hub restart, until the hub receives the plan', () => {
    expect(decide(observe(hubWith(6, { awaitsPlan: true }), BEFORE)).status).toBe(BEFORE)
  })

  it('does not warn at the end of a recovery if agents have yet to reconnect', () => {
    const recovering = decide(observe({ phase: Phase.UNKNOWN }, BEFORE)).status
    expect(BEFORE.agents).toMatchObject([{ reason: 'NoAgent' }])
    expect(deriveEvents(recovering, BEFORE).map(({ reason }) => reason)).not.toContain('NoAgent')
  })

  it('emits VersionsAdopted for an adoption, but not for the first status after an upgrade', () => {
    const { history: _history, ...upgraded } = BEFORE
    const reasons = (before?: EdgeModelStatus) => deriveEvents(before, BEFORE).map(({ reason }) => reason)
    expect(reasons()).toContain('VersionsAdopted')
    expect(reasons(upgraded)).not.toContain('VersionsAdopted')
  })

  it('lists unrecovered versions and warns once', () => {
    const { status } = decide(observe(hubWith(6, { lostVersions: [4, 3] }), BEFORE))
    expect(status?.history?.lostVersions).toEqual([4, 3])
    expect(deriveEvents(BEFORE, status!)).toMatchObject([{ type: 'Warning', reason: 'VersionsLost' }])
    expect(deriveEvents(status, status!)).toEqual([])
  })
})

describe('EdgeModel name conflicts', () => {
  it.each([
    ['plant', 'digits', true],
    ['plant', 'city.digits', true],
    ['city', 'digits', false],
    ['plant', 'traffic', false],
  ])('%s/%s conflicts with city/digits: %s', (namespace, name, expected) => {
    const one = { namespace, name }
    const other = aModel('city', 'north')
    expect([hasNameConflict(one, other), hasNameConflict(other, one)]).toEqual([expected, expected])
  })

  it('reports ShortNameAmbiguous with the qualified names only if the models share a node', () => {
    const conditionWithConflict = (site: string) =>
      condition(
        decide({ ...observe(hubWith(1)), conflictingModels: [aModel('plant', site)] }).status,
        'ShortNameAmbiguous',
      )
    expect(conditionWithConflict('north')?.message).toMatch(/plant\.digits.*city\.digits/)
    expect(conditionWithConflict('south')).toBeUndefined()
  })

  it.each([
    { own: T0, other: T0 + 1000, want: undefined },
    { own: T0, other: T0, want: undefined },
    { own: T0, other: T0 - 1000, want: 'plant.digits' },
    { own: T0 + 1000, other: undefined, want: 'plant.digits' },
  ])('warns only the newer model, and says whose model answers: $own, $other', ({ own, other, want }) => {
    const conflictingModels = [{ ...aModel('plant', 'north'), createdUnixMs: other }]
    const { status } = decide({ ...observe({ ...hubWith(1), createdUnixMs: own }), conflictingModels })
    expect(condition(status, 'ShortNameAmbiguous')?.message).toEqual(
      want && expect.stringContaining(`the older ${want} answers the short name`),
    )
  })
})
