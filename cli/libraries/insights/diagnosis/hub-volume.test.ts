import { expect, it } from 'vitest'
import type { SystemPod } from '../snapshot.ts'
import { systemPod } from '../testing/objects.ts'
import { type Claim, findPinnedVolume, type PersistentVolume } from './hub-volume.ts'

const HOSTNAME = 'kubernetes.io/hostname'

const hub = (source: object, spec: SystemPod['spec'] = {}): SystemPod => ({
  ...systemPod('hub'),
  spec: { ...spec, volumes: [{ name: 'tls' }, { name: 'data', ...source }] },
})

const claim = (storageClassName: string, provisioner: string, volumeName = 'pvc-1'): Claim => ({
  metadata: {
    name: 'data-tributary-hub-0',
    annotations: {
      'volume.kubernetes.io/storage-provisioner': provisioner,
      'volume.kubernetes.io/selected-node': 'cloud-1',
    },
  },
  spec: { storageClassName, volumeName },
})

const volume = (key: string, ...terms: string[][]): PersistentVolume => {
  const nodeSelectorTerms = terms.map((values) => ({ matchExpressions: [{ key, operator: 'In', values }] }))
  return { spec: { nodeAffinity: { required: { nodeSelectorTerms } } } }
}

const localPath = claim('local-path', 'rancher.io/local-path')
const other = claim('fast', 'csi.example')

it.each([
  ['local-path', localPath, volume(HOSTNAME, ['cloud-1']), 'local-path on cloud-1'],
  ['local-path, without the right to read volumes', localPath, undefined, 'local-path on cloud-1'],
  [
    'local-path with its own affinity key',
    localPath,
    volume('example.com/id', ['7']),
    'local-path on cloud-1',
  ],
  ['local-path on a shared file system', localPath, { spec: {} }, undefined],
  ['local-path before provisioning', claim('local-path', 'rancher.io/local-path', ''), undefined, undefined],
  ['a local volume without a class', claim('', ''), volume(HOSTNAME, ['cloud-2']), 'local on cloud-2'],
  ['a replicated volume', other, { spec: {} }, undefined],
  ['a disk of one zone', other, volume('topology.kubernetes.io/zone', ['a']), undefined],
  ['two hosts in one term', other, volume(HOSTNAME, ['a', 'b']), undefined],
  ['two hosts in two terms', other, volume(HOSTNAME, ['a'], ['b']), undefined],
  ['an unreadable volume', other, undefined, undefined],
  ['an unreadable claim', undefined, undefined, undefined],
])("finds the node of the hub's claim (case: %s)", (_, given, bound, expected) => {
  const found = findPinnedVolume(hub({ persistentVolumeClaim: { claimName: 'data' } }), given, bound)
  expect(found && `${found.storage} on ${found.node}`).toBe(expected)
})

it.each([{ nodeName: 'cloud-1' }, { nodeSelector: { [HOSTNAME]: 'cloud-1' } }])(
  'finds the node of a HostPath volume from %o',
  (spec) => {
    expect(findPinnedVolume(hub({ hostPath: {} }, spec))).toEqual({ node: 'cloud-1', storage: 'HostPath' })
  },
)
