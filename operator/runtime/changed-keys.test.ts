import { expect, it } from 'vitest'
import type { Pod } from '../kube/resources.ts'
import { markChangedKeys } from './changed-keys.ts'
import { toPodView } from './views.ts'

const at = (time: string): string => `2026-01-01T${time}Z`
const CERTIFICATE = { authority: 'new', createdAt: Date.parse(at('12:00:00')) }

/** The API server's clock gives `created`, and the node's clock the other times. */
const fetcher = (created: string, accepted: string, started?: string): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: 'pod',
    labels: { 'app.kubernetes.io/component': 'agent-fetcher' },
    creationTimestamp: at(created),
  },
  status: {
    phase: 'Running',
    startTime: at(accepted),
    containerStatuses: [{ name: 'fetcher', state: started ? { running: { startedAt: at(started) } } : {} }],
  },
})

const trainingPod = (authority: string, status: Pod['status'] = { phase: 'Running' }): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'pod' },
  status,
  spec: {
    containers: [{ name: 'train', image: 'edge', env: [{ name: 'TRIBUTARY_HUB_CA', value: authority }] }],
  },
})

it.each([
  [
    'a fetcher that started before the certificate',
    fetcher('11:00:00', '11:00:01', '11:00:05'),
    'KeysChanged',
  ],
  ['the same on a node whose clock is behind', fetcher('11:00:00', '08:00:01', '08:00:05'), 'KeysChanged'],
  ['a fetcher that waited for the first certificate', fetcher('11:55:00', '11:55:01', '12:00:01'), ''],
  ['the same on a node whose clock is behind', fetcher('11:55:00', '08:55:02', '09:00:01'), ''],
  ['a fetcher whose container has restarted since', fetcher('11:00:00', '11:00:01', '12:30:00'), ''],
  ['a fetcher that is not running', fetcher('11:00:00', '11:00:01'), ''],
  ['a training pod with another CA', trainingPod('old'), 'KeysChanged'],
  ['a training pod with the current CA', trainingPod('new'), ''],
  ['a training pod that got both CAs of a rotation', trainingPod('old\nnew'), ''],
  ['an evicted pod with another CA', trainingPod('old', { phase: 'Failed', reason: 'Evicted' }), 'Evicted'],
])('gives the right reason to %s', (_, pod, reason) => {
  expect(toPodView(markChangedKeys(pod, CERTIFICATE)).reason).toBe(reason)
})

it('names both remedies', () => {
  expect(toPodView(markChangedKeys(trainingPod('old'), CERTIFICATE)).message).toContain(
    'delete the pod, or restore the Secret tributary-hub-tls',
  )
})
