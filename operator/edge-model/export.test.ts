import { describe, expect, it } from 'vitest'
import { EdgeModelSpec, type EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { FINALIZER } from '#crds/common/names.ts'
import {
  ModelState,
  ModelState_Phase as Phase,
  ModelVersion,
  PlaceState,
} from '#federation/wire/generated/tributary.ts'
import type { EdgeModel } from '../runtime/types.ts'
import { SECOND, T0 } from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import type { Observation } from './types.ts'
import { deriveEvents } from './status.ts'

const REGISTRY = 'oci://registry.example/models'
const BUCKET = 's3://models'

function aModel(places: string[], status?: EdgeModelStatus): EdgeModel {
  const publishTo = places.map((storageUri) => ({ storageUri }))
  return {
    namespace: 'city',
    name: 'digits',
    uid: 'uid',
    resourceVersion: '1',
    generation: 1,
    createdAt: T0,
    deleting: false,
    finalizers: [FINALIZER],
    status,
    spec: EdgeModelSpec.parse({
      source: { storageUri: 'configmap://digits/model.onnx' },
      ...(places.length > 0 && { publishTo }),
    }),
  }
}

/** No node serves this model, so every version counts as rolled out. */
function anObservation(model: EdgeModel, places: Partial<PlaceState>[], versions = [3]): Observation {
  const state = ModelState.fromPartial({
    phase: Phase.READY,
    versions: versions.map((version) => ModelVersion.fromPartial({ version, digest: 'sha256:x' })),
    places,
  })
  const hub = { kind: 'known' as const, state }
  const agentPods = { serving: new Map(), fetching: new Map() }
  return { now: T0 + SECOND, model, nodes: [], campaigns: [], agentPods, hub }
}

const findPublished = (status: EdgeModelStatus | undefined) =>
  status?.conditions?.find(({ type }) => type === 'Published')

function getPlan(observed: Observation) {
  const [action] = decide(observed).actions
  return action?.kind === 'applyModel' ? action.plan : undefined
}

describe('spec.publishTo', () => {
  it('sends the hub the rolled-out version, or 0 if there is none', () => {
    const model = aModel([REGISTRY, BUCKET])
    expect(getPlan(anObservation(model, []))?.publishing).toEqual({
      storageUris: [REGISTRY, BUCKET],
      rolledOut: 3,
    })
    expect(getPlan(anObservation(model, [], []))?.publishing?.rolledOut).toBe(0)
  })

  it('adds no export plan or Published condition without spec.publishTo', () => {
    const observed = anObservation(aModel([]), [])
    expect(getPlan(observed)).not.toHaveProperty('publishing')
    expect(findPublished(decide(observed).status)).toBeUndefined()
  })

  it.each<{ name: string; places: Partial<PlaceState>[]; want: string }>([
    {
      name: 'sets Published to True and lists the exported addresses',
      places: [{ version: 3, address: 'registry.example/models/city/digits:v3' }],
      want: 'True Published: registry.example/models/city/digits:v3',
    },
    {
      name: 'reports the version that is being exported',
      places: [{ version: 2, next: 3 }],
      want: `False Publishing: exporting version 3 to ${REGISTRY}`,
    },
    {
      name: 'reports why an export failed',
      places: [{ next: 3, reason: 'PublishDenied', message: 'the registry answered PUT with 403' }],
      want: `False PublishDenied: failed to export version 3 to ${REGISTRY}: the registry answered PUT with 403; the hub will retry`,
    },
    {
      name: 'maps an unknown reason from a newer hub to PublishFailed',
      places: [{ next: 3, reason: 'QuotaExceeded', message: 'full' }],
      want: `False PublishFailed: failed to export version 3 to ${REGISTRY}: full; the hub will retry`,
    },
    {
      name: 'waits for the rollout',
      places: [{}],
      want: 'False AwaitingRollout: no version is rolled out yet',
    },
    {
      name: 'waits for the hub to receive the plan',
      places: [],
      want: 'False Publishing: sending spec.publishTo to the hub',
    },
  ])('$name', ({ places, want }) => {
    const states = places.map((place) => PlaceState.fromPartial({ storageUri: REGISTRY, ...place }))
    const { status } = decide(anObservation(aModel([REGISTRY]), states))
    const { status: conditionStatus, reason, message } = findPublished(status) ?? {}
    expect(`${conditionStatus ?? ''} ${reason ?? ''}: ${message ?? ''}`).toBe(want)
    expect(status?.phase).toBe('Ready')
  })

  it('looks again until the hub has the export plan', () => {
    const before = decide(anObservation(aModel([REGISTRY]), []))
    expect(before.requeueAfterMs).toBeGreaterThan(0)
    const { status } = decide(anObservation(aModel([REGISTRY], before.status), []))
    expect(findPublished(status)).toMatchObject({ status: 'False', reason: 'Publishing' })
  })

  it('emits an event when an export fails and when it succeeds', () => {
    const failed = [PlaceState.fromPartial({ storageUri: REGISTRY, next: 3, reason: 'VersionTaken' })]
    const done = [PlaceState.fromPartial({ storageUri: REGISTRY, version: 3, address: 'x:v3' })]
    const first = decide(anObservation(aModel([REGISTRY]), failed)).status ?? { conditions: [] }
    const then = decide(anObservation(aModel([REGISTRY], first), done)).status ?? { conditions: [] }
    expect(deriveEvents({ conditions: [] }, first)).toContainEqual(
      expect.objectContaining({ type: 'Warning', reason: 'VersionTaken' }),
    )
    expect(deriveEvents(first, then)).toEqual([{ type: 'Normal', reason: 'Published', note: 'x:v3' }])
  })
})
