import { describe, expect, it } from 'vitest'
import { EdgeModelSpec, type EdgeModelStatus } from '#crds/edge-model.ts'
import { FINALIZER } from '#crds/names.ts'
import {
  ModelState,
  ModelState_Phase as Phase,
  ModelVersion,
  PlaceState,
} from '#federation/wire/generated/tributary.ts'
import type { EdgeModel } from '#operator/objects.ts'
import { SECOND, T0 } from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import type { Observation } from './decision.ts'
import { transitions } from './status.ts'

const REGISTRY = 'oci://registry.example/models'
const BUCKET = 's3://models'

function aModel(places: string[], status?: EdgeModelStatus): EdgeModel {
  const publishTo = places.map((storageUri) => ({ storageUri }))
  return {
    ...{ namespace: 'city', name: 'digits', uid: 'uid', resourceVersion: '1', generation: 1, createdAt: T0 },
    ...{ deleting: false, finalizers: [FINALIZER], status },
    spec: EdgeModelSpec.parse({
      source: { storageUri: 'configmap://digits/model.onnx' },
      ...(places.length > 0 && { publishTo }),
    }),
  }
}

/** A model that no node serves: each version counts as rolled out. */
function aSight(model: EdgeModel, places: Partial<PlaceState>[], versions = [3]): Observation {
  const state = ModelState.fromPartial({
    phase: Phase.READY,
    versions: versions.map((version) => ModelVersion.fromPartial({ version, digest: 'sha256:x' })),
    places,
  })
  const hub = { kind: 'known' as const, state }
  const agentPods = { serving: new Map(), fetching: new Map() }
  return { now: T0 + SECOND, model, nodes: [], campaigns: [], agentPods, hub }
}

const published = (status: EdgeModelStatus | undefined) =>
  status?.conditions?.find(({ type }) => type === 'Published')

function planOf(seen: Observation) {
  const [action] = decide(seen).actions
  return action?.kind === 'applyModel' ? action.plan : undefined
}

describe('spec.publishTo', () => {
  it('names the version that is rolled out to the hub, and none before', () => {
    const model = aModel([REGISTRY, BUCKET])
    expect(planOf(aSight(model, []))?.publishing).toEqual({ storageUris: [REGISTRY, BUCKET], rolledOut: 3 })
    expect(planOf(aSight(model, [], []))?.publishing?.rolledOut).toBe(0)
  })

  it('leaves plan and status as they are where it is absent', () => {
    const seen = aSight(aModel([]), [])
    expect(planOf(seen)).not.toHaveProperty('publishing')
    expect(published(decide(seen).status)).toBeUndefined()
  })

  it.each<{ name: string; places: Partial<PlaceState>[]; want: string }>([
    {
      name: 'is True with the addresses',
      places: [{ version: 3, address: 'registry.example/models/city/digits:v3' }],
      want: 'True Published: registry.example/models/city/digits:v3',
    },
    {
      name: 'names what is on its way',
      places: [{ version: 2, next: 3 }],
      want: `False Publishing: version 3 is on its way to ${REGISTRY}`,
    },
    {
      name: 'says why a version is not there',
      places: [{ next: 3, reason: 'PublishDenied', message: 'the registry answered PUT with 403' }],
      want: `False PublishDenied: version 3 is not in ${REGISTRY}: the registry answered PUT with 403; the hub tries again`,
    },
    {
      name: 'understands a later hub',
      places: [{ next: 3, reason: 'QuotaExceeded', message: 'full' }],
      want: `False PublishFailed: version 3 is not in ${REGISTRY}: full; the hub tries again`,
    },
    {
      name: 'waits for the rollout',
      places: [{}],
      want: 'False AwaitingRollout: no version is rolled out yet',
    },
    { name: 'waits for the hub to hear of it', places: [], want: 'False Publishing: the hub is being told' },
  ])('$name', ({ places, want }) => {
    const told = places.map((place) => PlaceState.fromPartial({ storageUri: REGISTRY, ...place }))
    const { status } = decide(aSight(aModel([REGISTRY]), told))
    const { status: truth, reason, message } = published(status) ?? {}
    expect(`${truth ?? ''} ${reason ?? ''}: ${message ?? ''}`).toBe(want)
    expect(status?.phase).toBe('Ready')
  })

  it('says that a hub of an older release does not know it', () => {
    const before = decide(aSight(aModel([REGISTRY]), []))
    expect(before.requeueAfterMs).toBeGreaterThan(0)
    const { status } = decide(aSight(aModel([REGISTRY], before.status), []))
    expect(published(status)).toMatchObject({ status: 'Unknown', reason: 'HubOutdated' })
  })

  it('is told in events when it succeeds and when it fails', () => {
    const failed = [PlaceState.fromPartial({ storageUri: REGISTRY, next: 3, reason: 'VersionTaken' })]
    const done = [PlaceState.fromPartial({ storageUri: REGISTRY, version: 3, address: 'x:v3' })]
    const first = decide(aSight(aModel([REGISTRY]), failed)).status ?? { conditions: [] }
    const then = decide(aSight(aModel([REGISTRY], first), done)).status ?? { conditions: [] }
    expect(transitions({ conditions: [] }, first)).toContainEqual(
      expect.objectContaining({ type: 'Warning', reason: 'VersionTaken' }),
    )
    expect(transitions(first, then)).toEqual([{ type: 'Normal', reason: 'Published', note: 'x:v3' }])
  })
})
