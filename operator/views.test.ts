import { describe, expect, it } from 'vitest'
import type { ContainerStatus, Node, Pod } from './kube/resources.ts'
import { nodeView, podView, smallNode, smallResource } from './views.ts'

const waiting = (name: string, reason: string, message?: string): ContainerStatus => ({
  name,
  state: { waiting: { reason, message } },
})

function viewOf(status: Pod['status']): { reason: string; message: string } {
  const { reason, message } = podView({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'digits-1' },
    status,
  })
  return { reason, message }
}

describe('what stands in the way of a pod', () => {
  it.each([
    {
      name: 'nothing, while its containers are made',
      status: {
        initContainerStatuses: [waiting('prepare-folder', 'ContainerCreating')],
        containerStatuses: [waiting('train', 'PodInitializing')],
      },
      want: { reason: '', message: '' },
    },
    {
      name: 'an image that cannot be had',
      status: { containerStatuses: [waiting('train', 'ImagePullBackOff', 'no such image')] },
      want: { reason: 'ImagePullBackOff', message: 'no such image' },
    },
    {
      name: 'a folder that was refused, in the words of the container that did',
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
      name: 'nothing, when its work is done',
      status: { containerStatuses: [{ name: 'train', state: { terminated: { exitCode: 0 } } }] },
      want: { reason: '', message: '' },
    },
    {
      name: 'a container that has just failed, in its own words',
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
      name: 'a container that was ended without a word',
      status: {
        containerStatuses: [{ name: 'train', state: { terminated: { exitCode: 137, reason: 'OOMKilled' } } }],
      },
      want: { reason: 'OOMKilled', message: 'exit code 137' },
    },
    {
      name: 'no node that would take it',
      status: {
        conditions: [
          { type: 'PodScheduled', status: 'False' as const, reason: 'Unschedulable', message: 'no memory' },
        ],
      },
      want: { reason: 'Unschedulable', message: 'no memory' },
    },
  ])('is $name', ({ status, want }) => {
    expect(viewOf(status)).toEqual(want)
  })
})

describe('what stays in memory', () => {
  const beat = (status: 'True' | 'False', heartbeat: string): Node => ({
    ...{ apiVersion: 'v1', kind: 'Node', metadata: { name: 'a', resourceVersion: heartbeat } },
    status: { conditions: [{ type: 'Ready', status, lastTransitionTime: '2026-01-01T00:00:00Z' }] },
  })

  it('is the same node until more than its heartbeat changes', () => {
    const known = smallNode(beat('True', '1'))
    expect(smallNode(beat('True', '2'), known)).toBe(known)
    expect(nodeView(smallNode(beat('False', '3'), known)).ready).toBe('False')
  })

  it('is the same spec until its generation changes', () => {
    const round = (generation: number, phase: string) => ({
      ...{ apiVersion: 'v1', kind: 'FederatedRound', metadata: { name: 'a', generation, managedFields: [] } },
      ...{ spec: { rounds: generation }, status: { phase } },
    })
    const known = smallResource(round(1, 'Waiting'))
    expect(known.metadata).toEqual({ name: 'a', generation: 1 })
    const later = smallResource(round(1, 'Training'), known)
    expect(later.spec).toBe(known.spec)
    expect(later.status).toEqual({ phase: 'Training' })
    expect(smallResource(round(2, 'Training'), later).spec).toEqual({ rounds: 2 })
  })
})

describe('what stays of a node in memory', () => {
  const node = (...taints: [key: string, effect: string][]): Node => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'a' },
    spec: {
      taints: taints.map(([key, effect]) => ({ key, value: 'x', effect, timeAdded: '2026-01-01T00:00:00Z' })),
    },
  })

  it('are the taints that keep pods away, but for what its condition says', () => {
    const tainted = node(
      ['dedicated', 'NoSchedule'],
      ['nicer-elsewhere', 'PreferNoSchedule'],
      ['node.kubernetes.io/not-ready', 'NoExecute'],
    )
    const taints = [{ key: 'dedicated', value: 'x', effect: 'NoSchedule' }]
    expect(smallNode(tainted).spec?.taints).toEqual(taints)
    expect(nodeView(smallNode(tainted))).toEqual(nodeView(tainted))
    expect(nodeView(tainted).taints).toEqual(taints)
  })

  it('is no empty list of them', () => {
    expect(smallNode(node(['nicer-elsewhere', 'PreferNoSchedule'])).spec?.taints).toBeUndefined()
  })
})
