import { describe, expect, it } from 'vitest'
import { FINALIZER } from '#crds/common/names.ts'
import { EdgeModelSpec, EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { getSourceId } from '#federation/artifact/origin.ts'
import { ModelState, ModelState_Phase as Phase, ModelVersion } from '#federation/wire/generated/tributary.ts'
import { T0 } from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import { deriveEvents } from './status.ts'

const FIRST = { storageUri: 'configmap://digits/model.onnx' }
const NEXT = { storageUri: 'configmap://digits/next.onnx' }
const DIGEST = `sha256:${'a'.repeat(64)}`
const V1 = ModelVersion.fromPartial({ version: 1, digest: DIGEST, createdUnixMs: T0 })
const READY = { phase: Phase.READY, versions: [V1] }

function run(spec: object, state: Partial<ModelState> | undefined, before?: EdgeModelStatus) {
  const identity = { namespace: 'city', name: 'digits', uid: 'uid', resourceVersion: '1', generation: 1 }
  const model = { ...identity, createdAt: T0, deleting: false, finalizers: [FINALIZER], status: before }
  const {
    actions,
    status = {},
    requeueAfterMs,
  } = decide({
    now: T0,
    nodes: [],
    campaigns: [],
    agentPods: { serving: new Map(), fetching: new Map() },
    model: { ...model, spec: EdgeModelSpec.parse(spec) },
    hub: state
      ? { kind: 'known', state: ModelState.fromPartial(state) }
      : { kind: 'unreachable', message: '' },
  })
  return {
    status: EdgeModelStatus.parse(status),
    plan: actions.find((action) => action.kind === 'applyModel')?.plan,
    requeueAfterMs,
    condition: (type: string) => status.conditions?.find((each) => each.type === type),
    events: deriveEvents(before, status).map(({ type, reason }) => `${type} ${reason}`),
  }
}

const withSource = (reason: string, source = NEXT): Partial<ModelState> => ({
  ...READY,
  source: { id: getSourceId(source), reason, message: 'details', digest: '', version: 0 },
})
const settled = run({ source: FIRST }, withSource('Imported', FIRST)).status

describe('the condition SourceImported', () => {
  it.each([
    ['Imported', 'True', []],
    ['AlreadyInLineage', 'True', ['Normal AlreadyInLineage']],
    ['Importing', 'Unknown', []],
    ['SourceRejected', 'False', ['Warning SourceRejected']],
    ['SourceUnreachable', 'False', ['Warning SourceUnreachable']],
    ['SourceNotRead', 'False', ['Warning SourceNotRead']],
  ])('is %s while the model stays Ready', (reason, status, events) => {
    const result = run({ source: NEXT }, withSource(reason), settled)
    expect(result.condition('SourceImported')).toMatchObject({ status, reason, message: 'details' })
    expect([result.status.phase, result.events]).toEqual(['Ready', events])
    expect(run({ source: NEXT }, withSource(reason), result.status).events).toEqual([])
  })

  it('never shows the result of the previous source', () => {
    const result = run({ source: NEXT }, withSource('SourceRejected', FIRST), settled)
    expect(result.condition('SourceImported')?.reason).toBe('Importing')
    expect(result.requeueAfterMs).toBeDefined()
    expect(result.plan?.history).not.toContain('rejectedSource')
  })

  it('gives a rejection and the imports back to a hub that has lost its volume', () => {
    const imports = [{ sourceId: getSourceId(FIRST), digest: DIGEST, version: 1 }]
    const record = { uid: 'uid', revision: 1, highestVersion: 1, lostVersions: [], awaitsPlan: false }
    const history = { ...record, reason: '', message: '', imports: JSON.stringify(imports) }
    const { status } = run({ source: NEXT }, { ...withSource('SourceRejected'), history })
    const outage = run({ source: NEXT }, undefined, status)
    const { plan } = run({ source: NEXT }, { ...READY, phase: Phase.UNKNOWN, versions: [] }, outage.status)
    const rejectedSource = { sourceId: getSourceId(NEXT), message: 'details' }
    expect(JSON.parse(plan?.history ?? '')).toMatchObject({ imports, rejectedSource })
  })
})

it('waits for a push without a warning', () => {
  const state = { ...READY, phase: Phase.ADMITTING, versions: [], reason: 'AwaitingPush' }
  const { status, plan, events, condition } = run({}, state)
  expect([status.phase, plan?.storageUri, events]).toEqual(['AwaitingPush', '', []])
  expect(condition('Ready')).toMatchObject({ status: 'False', reason: 'AwaitingPush' })
})

it('shows the origin, parent and metrics of a promoted version, and warns of what it lacks', () => {
  const origin = { type: 'Promotion', uri: 'edgemodel://staging/digits:4', digest: DIGEST }
  const details = { origin, parentDigest: 'sha256:1', metrics: { accuracy: 0.9 }, warning: 'no scales' }
  const versions = [{ ...V1, version: 2, ...details }, V1]
  const { status, events } = run({ source: NEXT }, { ...withSource('Imported'), versions }, settled)
  expect(status.versions?.[0]).toMatchObject(details)
  expect(status.versions?.[1]).not.toHaveProperty('origin')
  expect([status.metric, events]).toEqual(['0.900', ['Normal VersionPublished', 'Warning VersionUntrained']])
})

describe('the condition SourceCurrent', () => {
  const OTHER = `sha256:${'b'.repeat(64)}`
  const changed = (source: typeof FIRST): Partial<ModelState> => ({
    ...withSource('Imported', source),
    changedFile: { sourceId: getSourceId(source), digest: OTHER, unusedRevision: 3 },
  })

  it.each([
    [undefined, 'revision to 3'],
    [DIGEST, `digest to ${OTHER}`],
    [OTHER, 'revision to 3'],
  ])('names the edit that imports the file if the digest is %s', (digest, step) => {
    const source = { ...FIRST, ...(digest && { digest }) }
    const result = run({ source }, changed(source), settled)
    expect(result.condition('SourceCurrent')).toMatchObject({
      status: 'False',
      reason: 'ConfigMapChanged',
      message: `model.onnx in ConfigMap digits differs from the file that the hub read; to import it, set spec.source.${step}`,
    })
    expect([result.status.phase, result.events]).toEqual(['Ready', ['Warning ConfigMapChanged']])
    expect(result.requeueAfterMs).toBeUndefined()
    expect(run({ source }, changed(source), result.status).status).toEqual(result.status)
  })

  it('also names force if an earlier version has the file', () => {
    const changedFile = { sourceId: getSourceId(FIRST), digest: OTHER, unusedRevision: 3, needsForce: true }
    const result = run({ source: FIRST }, { ...changed(FIRST), changedFile }, settled)
    expect(result.condition('SourceCurrent')?.message).toMatch(
      /revision to 3 and spec\.source\.force to true$/,
    )
  })

  it('stays while the hub is away, and ends with the difference or the source', () => {
    const { status, condition } = run({ source: FIRST }, changed(FIRST), settled)
    const later = [
      run({ source: FIRST }, undefined, status),
      run({ source: FIRST }, withSource('Imported', FIRST), status),
      run({ source: NEXT }, changed(FIRST), status),
    ].map((result) => result.condition('SourceCurrent'))
    expect(later).toEqual([condition('SourceCurrent'), undefined, undefined])
  })
})
