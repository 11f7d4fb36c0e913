import { describe, expect, it } from 'vitest'
import { EdgeModelSpec, type EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { ModelState, ModelState_Phase, type RolloutState } from '#federation/wire/generated/tributary.ts'
import { aNode, T0 } from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import { deriveEvents } from './status.ts'
import type { Observation } from './types.ts'

const VERSION = { version: 2, digest: 'sha256:2', size: 2 ** 30, createdUnixMs: T0 }
const GATES = [{ metric: 'errorRate', atMost: 0.01 }]
const DRIFT = { federatedRoundRef: { name: 'first' }, drift: { nodesPercent: 50 } }

function observe(
  spec: object,
  hub: { rollout?: Partial<RolloutState>; format?: undefined; versions?: (typeof VERSION)[] } = {},
): Observation {
  const state = ModelState.fromPartial({
    uid: 'uid',
    phase: ModelState_Phase.READY,
    format: 'safetensors',
    versions: [VERSION],
    agents: [{ node: 'a', version: 2, digest: VERSION.digest, connected: true }],
    ...hub,
  })
  const source = { storageUri: 'configmap://adapter/weights' }
  const model = {
    namespace: 'city',
    name: 'adapter',
    uid: 'uid',
    resourceVersion: '1',
    generation: 1,
    createdAt: T0,
    deleting: false,
    finalizers: [],
    status: { observedGeneration: 1 },
    spec: EdgeModelSpec.parse({ source, serving: { nodeSelector: {} }, ...spec }),
  }
  const agentPods = { serving: new Map(), fetching: new Map() }
  return { now: T0, model, hub: { kind: 'known', state }, nodes: [aNode('a')], campaigns: [], agentPods }
}

const getStatus = (observed: Observation): EdgeModelStatus => decide(observed).status ?? {}
const find = ({ conditions }: EdgeModelStatus, wanted: string) =>
  conditions?.find(({ type }) => type === wanted)

describe('an EdgeModel with safetensors versions', () => {
  it('shows the format and the path, and no memory warning, also while the hub is unreachable', () => {
    const observed = observe({})
    const status = getStatus(observed)
    const hub = { kind: 'unreachable', message: 'timeout' } as const
    const later = getStatus({ ...observed, hub, model: { ...observed.model, status } })
    for (const each of [status, later]) {
      expect(each.format).toBe('safetensors')
      expect(each.nodePath).toBe('weights/city/adapter/current/model.safetensors')
      expect([find(each, 'FitsMemory'), find(each, 'SettingsSupported')]).toEqual([undefined, undefined])
    }
    expect(status.phase).toBe('Ready')
  })

  it('shows no path if no node gets the model', () => {
    expect(getStatus(observe({ serving: undefined }))).not.toHaveProperty('nodePath')
  })

  it.each([
    ['spec.serving.threads', { serving: { nodeSelector: {}, threads: 2 } }, ['ThreadsApplied']],
    ['spec.rollout.gates', { rollout: { gates: GATES } }, []],
    [
      'spec.rollout.steps[1].shadowPercent',
      { rollout: { steps: [{ nodes: 1 }, { nodes: 2, shadowPercent: 5 }] } },
      [],
    ],
    ['spec.retraining.drift', { retraining: DRIFT }, ['RetrainingReady', 'Drifted']],
    ['spec.retraining.drift', { retraining: { ...DRIFT, schedule: '@daily' } }, ['Drifted']],
  ])('warns that %s cannot work, and stays Ready', (field, spec, others) => {
    const rollout = { stable: 2, reason: 'AllAgentsUpdated' }
    const status = getStatus(observe(spec, { rollout }))
    const note = expect.stringContaining(`cannot work: ${field};`) as string
    expect(deriveEvents({}, status)).toContainEqual({ type: 'Warning', reason: 'NoPredictions', note })
    const types = status.conditions
      ?.filter(({ reason }) => reason === 'NoPredictions')
      .map(({ type }) => type)
    expect(types?.toSorted()).toEqual(['SettingsSupported', ...others].toSorted())
    expect(status.phase).toBe('Ready')
    const onnx = getStatus(observe(spec, { rollout, format: undefined }))
    expect(JSON.stringify(onnx)).not.toMatch(/NoPredictions|safetensors/)
    expect(find(onnx, 'FitsMemory')?.status).toBe('False')
  })

  it.each(['Measuring', 'ProgressDeadlineExceeded'])(
    'is stalled by a gate when the hub reports %s',
    (reason) => {
      const gates = [{ metric: 'errorRate', verdict: 'Undecided', low: 0, high: 1, total: 0 }]
      const rollout = { stable: 1, candidate: 2, step: 1, steps: 2, reason, gates }
      const status = getStatus(observe({ rollout: { gates: GATES } }, { rollout }))
      const message = expect.stringContaining('remove spec.rollout.gates, or promote version 2') as string
      expect(find(status, 'RolledOut')).toMatchObject({ status: 'False', reason: 'NoPredictions', message })
      expect(find(status, 'GatesPassed')).toMatchObject({ status: 'False', reason: 'NoPredictions' })
      expect(find(status, 'Stalled')?.status).toBe('True')
    },
  )
})

it.each([
  [{ loss: 3, mAP: 0.5, r2: 0.1 }, '0.500', 'mAP'],
  [{ accuracy: 0.9, mAP: 0.5 }, '0.900', 'accuracy'],
  [{ loss: 3, r2: 0.1 }, '3.000', 'loss'],
])('the METRIC column of a version with %j is %s', (metrics, metric, metricName) => {
  const version = { ...VERSION, metrics }
  expect(decide(observe({}, { versions: [version] })).status).toMatchObject({ metric, metricName })
})
