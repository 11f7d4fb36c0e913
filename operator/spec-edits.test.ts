// The operator copies the fields of EdgeModels and actuators one by one, so a new field could be forgotten. These tests
// check that editing a field changes what the operator sends or reports, but not that the receiver acts on the change.
import { expect, it } from 'vitest'
import * as z from 'zod'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { ModelState, ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { buildNodeConfig } from './device-profile/agent-access.ts'
import { decide } from './edge-model/decide.ts'
import type { DeviceProfile } from './runtime/types.ts'
import { aCampaign, aNode, aProfile, T0 } from './testing/builders.ts'

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
}
/** Maps each field to its value before the edit and its value after the edit. */
type Edits = Readonly<Record<string, readonly [unknown, unknown]>>

const MODEL_EDITS: Edits = {
  'source.storageUri': ['configmap://a/a', 'configmap://a/b'],
  'source.digest': [undefined, 'sha256:0'],
  'source.revision': [1, 2],
  'source.force': [false, true],
  'source.scaling': [undefined, 'None'],
  'promotion.allowedNamespaces': [[], ['a']],
  inputs: [undefined, [{ columns: [{ name: 'a' }] }]],
  outputs: [undefined, [{ classes: ['a', 'b'] }]],
  'serving.nodeSelector': [{}, { matchLabels: { a: 'b' } }],
  'serving.includeSites': [false, true],
  'serving.threads': [1, 2],
  'rollout.paused': [false, true],
  'rollout.version': [undefined, 1],
  'rollout.abort': [undefined, { version: 1 }],
  'rollout.reject': [undefined, { versions: [1] }],
  'rollout.promote': [undefined, { version: 1 }],
  'rollout.retry': [undefined, { version: 1 }],
  'rollout.steps': [[{ nodes: 1 }], [{ nodes: 2 }]],
  'rollout.gates': [undefined, [{ metric: 'errorRate', atMost: 0.1 }]],
  'rollout.maxFailedNodes': [0, 1],
  'rollout.concurrency': [1, 2],
  'rollout.progressDeadlineSeconds': [1, 2],
  'rollout.windows': [undefined, [{ start: '01:00', end: '02:00' }]],
  'rollout.requireConfirmation': [false, true],
  'rollout.includeSites': [false, true],
  'quantization.metric': [undefined, 'loss'],
  'quantization.worseByAtMost': [0, 0.1],
  'quantization.offerUnevaluated': [false, true],
  'retraining.federatedRoundRef': [{ name: 'a' }, { name: 'b' }],
  'retraining.schedule': ['@daily', '@hourly'],
  'retraining.timeZone': ['UTC', 'Asia/Tokyo'],
  'retraining.drift': [undefined, { nodesPercent: 1 }],
  publishTo: [undefined, [{ storageUri: 's3://a' }]],
  'recovery.adopt': [undefined, 'a'],
  'recovery.discard': [undefined, 'b'],
  'recovery.skipVersions': [undefined, [1]],
  revisionHistoryLimit: [1, 2],
}

const ACTUATOR_EDITS: Edits = {
  name: ['a', 'b'],
  mqtt: [undefined, { topic: 'a' }],
  opcua: [undefined, { address: 'a' }],
  model: ['a', 'b'],
  dataset: ['a', 'b'],
  switchOn: [undefined, { atLeast: 1 }],
  switchOff: [undefined, { below: 1 }],
  setPoint: [undefined, {}],
  holdSeconds: [1, 2],
  repeatSeconds: [1, 2],
  failSafe: [undefined, {}],
}

const toSchema = (spec: z.ZodType) => z.toJSONSchema(spec, { io: 'input' }) as Schema

function build(edits: Edits, edited?: string): Record<string, unknown> {
  const spec: Record<string, unknown> = {}
  for (const [path, values] of Object.entries(edits)) {
    const [field = '', inner] = path.split('.')
    const value = values[path === edited ? 1 : 0]
    spec[field] = inner === undefined ? value : { ...(spec[field] as object), [inner]: value }
  }
  return spec
}

function decideModel(edited?: string): unknown {
  const state = ModelState.fromPartial({
    phase: Phase.READY,
    versions: [{ version: 1 }],
  })
  const model = { ...aProfile(), spec: build(MODEL_EDITS, edited), status: undefined }
  const site = { uid: 'site', namespaces: [model.namespace], serves: true, campaigns: [] }
  return decide({
    now: T0,
    model,
    nodes: [aNode('edge'), aNode('site', { site })],
    campaigns: [
      {
        ...aCampaign({ modelRef: { name: model.name } }, { name: 'a' }),
        hasEnded: true,
        copiedFor: undefined,
      },
    ],
    agentPods: { serving: new Map(), fetching: new Map() },
    hub: { kind: 'known', state },
  })
}

function configureActuator(edited?: string): string {
  const datasets = ['a', 'b'].map((name) => ({ name, sensor: name }))
  const sensors = ['a', 'b'].map((name) => ({ name }))
  const spec = { datasets, sensors, actuators: [build(ACTUATOR_EDITS, edited)] }
  return buildNodeConfig({ ...aProfile(), spec } as unknown as DeviceProfile, new Map())
}

it('has an edit for each field', () => {
  const ofModel = Object.entries(toSchema(EdgeModelSpec).properties ?? {}).flatMap(
    ([field, { properties }]) =>
      properties ? Object.keys(properties).map((inner) => `${field}.${inner}`) : field,
  )
  const ofActuator = toSchema(DeviceProfileSpec).properties?.['actuators']?.items?.properties ?? {}
  expect(Object.keys(MODEL_EDITS).sort()).toEqual(ofModel.sort())
  expect(Object.keys(ACTUATOR_EDITS).sort()).toEqual(Object.keys(ofActuator).sort())
})

it.each(Object.keys(MODEL_EDITS))("does not drop an edit of an EdgeModel's %s", (path) => {
  expect(JSON.stringify(decideModel(path))).not.toEqual(JSON.stringify(decideModel()))
})

it.each(Object.keys(ACTUATOR_EDITS))("does not drop an edit of an actuator's %s", (path) => {
  expect(configureActuator(path)).not.toEqual(configureActuator())
})
