import { describe, expect, it } from 'vitest'
import type { ContainerStatus, Node, Pod } from '../kube/resources.ts'
import { toNodeView, toPodView, toTrainingPodView, trimNode, trimResource } from './views.ts'

const waiting = (name: string, reason: string, message?: string): ContainerStatus => ({
  name,
  state: { waiting: { reason, message } },
})

function getProblem(status: Pod['status']): { reason: string; message: string } {
  const { reason, message } = toPodView({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'digits-1' },
    status,
  })
  return { reason, message }
}

describe('toPodView', () => {
  it.each([
    {
      name: 'no problem while containers are being created',
      status: {
        initContainerStatuses: [waiting('prepare-folder', 'ContainerCreating')],
        containerStatuses: [waiting('train', 'PodInitializing')],
      },
      want: { reason: '', message: '' },
    },
    {
      name: 'an image pull failure',
      status: { containerStatuses: [waiting('train', 'ImagePullBackOff', 'no such image')] },
      want: { reason: 'ImagePullBackOff', message: 'no such image' },
    },
    {
      name: 'a crash-looping init container with its termination message',
      status: {
        initContainerStatuses: [
          {
            ...waiting('prepare-folder', 'CrashLoopBackOff', 'back-off 10s'),
            lastState: { terminated: { exitCode: 1, message: '/campaigns/x belongs to user 1000' } },
          },
        ],
        containerStatuses: [waiting('train', 'PodInitializing')],
      },
      want: { reason: 'CrashLoopBackOff', message: 'back-off 10s — /campaigns/x belongs to user 1000' },
    },
    {
      name: 'no problem for a container that exited successfully',
      status: { containerStatuses: [{ name: 'train', state: { terminated: { exitCode: 0 } } }] },
      want: { reason: '', message: '' },
    },
    {
      name: 'a container that just failed, with its termination message',
      status: {
        containerStatuses: [
          {
            name: 'aggregate',
            state: { terminated: { exitCode: 1, reason: 'Error', message: 'bad setting' } },
          },
        ],
      },
      want: { reason: 'Error', message: 'bad setting' },
    },
    {
      name: 'the exit code of a container that was killed without a message',
      status: {
        containerStatuses: [{ name: 'train', state: { terminated: { exitCode: 137, reason: 'OOMKilled' } } }],
      },
      want: { reason: 'OOMKilled', message: 'exit code 137' },
    },
    {
      name: 'an unschedulable pod',
      status: {
        conditions: [
          { type: 'PodScheduled', status: 'False' as const, reason: 'Unschedulable', message: 'no memory' },
        ],
      },
      want: { reason: 'Unschedulable', message: 'no memory' },
    },
  ])('reports $name', ({ status, want }) => {
    expect(getProblem(status)).toEqual(want)
  })
})

describe('cache trimming', () => {
  const beat = (status: 'True' | 'False', heartbeat: string): Node => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'a', resourceVersion: heartbeat },
    status: { conditions: [{ type: 'Ready', status, lastTransitionTime: '2026-01-01T00:00:00Z' }] },
  })

  it('reuses the cached node if only its heartbeat changed', () => {
    const known = trimNode(beat('True', '1'))
    expect(trimNode(beat('True', '2'), known)).toBe(known)
    expect(toNodeView(trimNode(beat('False', '3'), known)).ready).toBe('False')
  })

  it('reuses the cached spec until the generation changes', () => {
    const round = (generation: number, phase: string) => ({
      apiVersion: 'v1',
      kind: 'FederatedRound',
      metadata: { name: 'a', generation, managedFields: [] },
      spec: { rounds: generation },
      status: { phase },
    })
    const known = trimResource(round(1, 'Waiting'))
    expect(known.metadata).toEqual({ name: 'a', generation: 1 })
    const later = trimResource(round(1, 'Training'), known)
    expect(later.spec).toBe(known.spec)
    expect(later.status).toEqual({ phase: 'Training' })
    expect(trimResource(round(2, 'Training'), later).spec).toEqual({ rounds: 2 })
  })
})

describe('trimNode', () => {
  const node = (...taints: [key: string, effect: string][]): Node => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'a' },
    spec: {
      taints: taints.map(([key, effect]) => ({ key, value: 'x', effect, timeAdded: '2026-01-01T00:00:00Z' })),
    },
  })

  it('keeps only taints that block scheduling, except those that mirror a node condition', () => {
    const tainted = node(
      ['dedicated', 'NoSchedule'],
      ['nicer-elsewhere', 'PreferNoSchedule'],
      ['node.kubernetes.io/not-ready', 'NoExecute'],
    )
    const taints = [{ key: 'dedicated', value: 'x', effect: 'NoSchedule' }]
    expect(trimNode(tainted).spec?.taints).toEqual(taints)
    expect(toNodeView(trimNode(tainted))).toEqual(toNodeView(tainted))
    expect(toNodeView(tainted).taints).toEqual(taints)
  })

  it('omits an empty taint list', () => {
    expect(trimNode(node(['nicer-elsewhere', 'PreferNoSchedule'])).spec?.taints).toBeUndefined()
  })
})

it.each([
  ['OOMKilled', 137, 'OOMKilled'],
  ['Unknown', 255, undefined],
  ['Completed', 0, undefined],
])('tells whether a running training pod has crashed, after an exit with %s', (reason, exitCode, crash) => {
  const startedAt = '2026-01-01T00:00:00Z'
  const container = {
    name: 'train',
    state: { running: { startedAt } },
    lastState: { terminated: { reason, exitCode } },
  }
  const view = toTrainingPodView({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a' },
    status: { containerStatuses: [container] },
  })
  expect([view.startedAt, view.reason, view.lastCrash?.reason]).toEqual([Date.parse(startedAt), '', crash])
})
