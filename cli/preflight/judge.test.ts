import { expect, it } from 'vitest'
import type { PreflightResult } from '#federation/wire/reports/preflight.ts'
import type { ContainerState, Pod } from '#operator/kube/resources.ts'
import { formatReport } from './format.ts'
import { judgeNode, type Probe, type Row } from './judge.ts'
import { aNodeObject, aSubject, MIB, SETTINGS } from './testing/subject.ts'
import type { Subject } from './types.ts'

const FREE = { freeMemoryBytes: 900 * MIB, freeDiskBytes: 4096 * MIB }
const HEALTHY = { formatVersion: 1, ...FREE, hub: 'Reached', skewSeconds: 1, access: 'Readable', fits: true }
const OF_RESULT = 'image hub trust clock memory disk access data'

const withStatus = (status: Pod['status']): Probe => ({
  pod: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'probe' }, status },
})
const inState = (state: ContainerState): Probe =>
  withStatus({ containerStatuses: [{ name: 'train', state }] })
const ended = (changes: Partial<PreflightResult> = {}, exit: object = {}): Probe =>
  inState({ terminated: { exitCode: 0, message: JSON.stringify({ ...HEALTHY, ...changes }), ...exit } })
const inInit = (state: ContainerState): Probe =>
  withStatus({ initContainerStatuses: [{ name: 'init', state }] })
const unscheduled = (message: string): Probe =>
  withStatus({ conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }] })
const onNode = (...parts: Parameters<typeof aNodeObject>) => ({ node: aNodeObject(...parts) })

const SKIPPED = { skipped: 'no pod' }
const OFFLINE = onNode({ conditions: [{ type: 'Ready', status: 'Unknown' }] })
const UNREAD = { fits: undefined }
const NO_MODEL = { memoryBytes: undefined, diskBytes: undefined, request: { depth: 'Samples' } } as const

function summarize(row: Row): [failed: string, notRun: string] {
  const entries = Object.entries(row)
  const failed = entries.flatMap(([check, { reason }]) => (reason ? `${check}:${reason}` : []))
  return [
    failed.join(' '),
    entries.flatMap(([check, { status }]) => (status === 'NotRun' ? check : [])).join(' '),
  ]
}

// prettier-ignore
const CASES: [title: string, Partial<Subject>, Probe, failed: string, notRun: string][] = [
  ['a healthy node', {}, ended(), '', ''],
  ['no right to create pods', {}, SKIPPED, '', `security ${OF_RESULT}`],
  ['a privileged namespace without a pod', { level: 'privileged' }, SKIPPED, '', OF_RESULT],
  ['a restricted namespace without a pod', { level: 'restricted' }, SKIPPED, 'security:PodSecurity', OF_RESULT],
  ['a restricted namespace that exempts the pod', { level: 'restricted' }, ended(), '', ''],
  ["the cluster's default level", {}, { error: 'violates PodSecurity "baseline:latest"' }, 'security:PodSecurity', OF_RESULT],
  ['a namespace that does not exist', { level: 'Absent' }, ended(), '', 'security'],
  ['a quota', {}, { error: 'exceeded quota' }, 'node:PodRejected', `security ${OF_RESULT}`],
  ['an offline node', OFFLINE, SKIPPED, 'node:NodeOffline', `security ${OF_RESULT}`],
  ['a node that goes offline', {}, { ...withStatus({}), ...OFFLINE }, 'node:NodeOffline', OF_RESULT],
  ['a cordoned node', onNode({}, { unschedulable: true }), SKIPPED, 'node:NodeCordoned', `security ${OF_RESULT}`],
  ['a taint', onNode({}, { taints: [{ key: 'gpu', effect: 'NoSchedule' }] }), SKIPPED, 'node:NodeUnsuitable', `security ${OF_RESULT}`],
  ['32-bit ARM', onNode({ nodeInfo: { architecture: 'arm' } }), SKIPPED, 'arch:NodeUnsuitable', `security ${OF_RESULT}`],
  ['a missing image', {}, inInit({ waiting: { reason: 'ImagePullBackOff' } }), 'image:ImageUnusable', 'hub trust clock memory disk access data'],
  ['an image for another processor', {}, inInit({ terminated: { exitCode: 255, message: 'exec node: exec format error' } }), 'image:ImageUnusable', 'hub trust clock memory disk access data'],
  ['an image without the probe', {}, inState({ terminated: { exitCode: 1 } }), 'node:PodFailed', OF_RESULT],
  ['a result of another version', {}, ended({ formatVersion: 2 as never }), 'node:PodFailed', OF_RESULT],
  ['a pod that never starts', {}, withStatus({ phase: 'Pending' }), 'node:PodFailed', OF_RESULT],
  ['a blocked port', {}, ended({ hub: 'Unreachable' }), 'hub:HubUnreachable', 'trust clock'],
  ['another CA', {}, ended({ hub: 'Untrusted' }), 'trust:HubUntrusted', 'clock'],
  ['a rejected token', {}, ended({ hub: 'Rejected' }), 'trust:TokenRejected', ''],
  ['a slow clock', {}, ended({ skewSeconds: -31 }), 'clock:ClockWrong', ''],
  ['a clock in 1970', {}, ended({ hub: 'Untrusted', hubError: 'CERT_NOT_YET_VALID' }), 'clock:ClockWrong', 'trust'],
  ['little free memory', {}, ended({ freeMemoryBytes: 299 * MIB }), 'memory:NodeMemoryLow', ''],
  ['memory that the campaign itself uses', { isRunning: true }, ended({ freeMemoryBytes: MIB }), '', 'memory'],
  ['little allocatable memory', onNode({ allocatable: { memory: '200Mi' } }), ended(), 'memory:NodeMemoryLow', ''],
  ["other pods' requests", {}, unscheduled('1 Insufficient memory'), 'memory:NodeMemoryLow', 'image hub trust clock disk access data'],
  ['an estimate above the limit', { memoryBytes: 1500 * MIB }, ended(), 'memory:MemoryLimitLow', ''],
  ['data above the limit', {}, ended({ ...UNREAD, access: undefined }, { exitCode: 137, reason: 'OOMKilled' }), 'memory:MemoryLimitLow', 'access data'],
  ['rows that fit the probe, but not training', { isRunning: true }, ended({ tableBytes: 728 * MIB }), 'memory:MemoryLimitLow', ''],
  ['rows above the free memory', {}, ended({ tableBytes: 608 * MIB }), 'memory:NodeMemoryLow', ''],
  ['a full disk', {}, ended({ freeDiskBytes: MIB - 1 }), 'disk:DiskLow', ''],
  ['no model file', NO_MODEL, ended(), '', 'memory disk data'],
  ['a missing file', {}, ended({ ...UNREAD, access: 'Missing' }), 'access:DataMissing', 'data'],
  ['a sensor without readings', { dataset: { hostPath: '/r', labelColumns: [], collected: true } }, ended({ ...UNREAD, access: 'Missing' }), '', 'access data'],
  ['wrong permissions', {}, ended({ ...UNREAD, access: 'Denied' }), 'access:DataDenied', 'data'],
  ['a wrong column', {}, ended({ fits: false, missingColumns: ['y'] }), 'data:ColumnsMissing', ''],
  ['invalid rows', {}, ended({ fits: false }), 'data:DataUnusable', ''],
  ['protected images', { request: { depth: 'Names' } }, ended(UNREAD), '', 'data'],
]

it.each(CASES)('judges %s', (_, changes, probe, ...expected) => {
  const row = judgeNode(aSubject(changes), probe)
  expect(summarize(row)).toEqual(expected)
  const open = Object.values(row).filter(({ status }) => status !== 'Passed')
  expect(open.filter(({ reason, message, command }) => !message || (reason && !command))).toEqual([])
})

it('imports a missing image on K3s so that garbage collection keeps it', () => {
  const { image } = judgeNode(aSubject(), inInit({ waiting: { reason: 'ErrImagePull' } }))
  expect(image.command).toBe('sudo tar -xmC /var/lib/rancher/k3s -f k3s-edge-*-arm64.tar')
})

it('pins a missing image that it imports with ctr', () => {
  const subject = aSubject()
  const node = { ...subject.node, status: { nodeInfo: { architecture: 'amd64', kubeletVersion: 'v1.34.1' } } }
  const { image } = judgeNode({ ...subject, node }, inInit({ waiting: { reason: 'ErrImagePull' } }))
  expect(image.command?.split(' && ')).toEqual([
    'sudo ctr --namespace k8s.io images import edge-agent-*-amd64.tar',
    `sudo ctr --namespace k8s.io images label ${subject.settings?.image} io.cri-containerd.pinned=pinned`,
  ])
})

it("never prints a proxy's password", () => {
  const subject = aSubject()
  const settings = { ...SETTINGS, proxy: 'http://me:secret@[2001:db8::1]:3128' }
  const { hub } = judgeNode({ ...subject, settings }, ended({ hub: 'Unreachable' }))
  expect(hub.command).toBe('sudo ip6tables -d 2001:db8::1 -p tcp --dport 3128 -I FORWARD -j ACCEPT')
  expect(JSON.stringify(hub)).not.toContain('secret')
})

it('prints a row per node, each failure once, and what was not checked', () => {
  const denied = ended({ ...UNREAD, access: 'Denied' })
  const probes = { a: ended(), b: denied, c: denied }
  const nodes = Object.entries(probes).map(([name, probe]) => ({
    name,
    checks: judgeNode(aSubject(), probe),
  }))
  const needs = { memoryBytes: 300 * MIB, diskBytes: MIB }
  const report = {
    namespace: 'plant',
    name: 'wear',
    ...needs,
    leftOut: 0,
    nodes,
    blockers: [],
    notes: ['a note'],
  }
  expect(formatReport(report, Infinity)).toMatchInlineSnapshot(`
    "fr/wear in plant needs per node: memory 300.0 MiB, disk 1.0 MiB

    NAME   NODE   ARCH    SECURITY   IMAGE   HUB   TRUST   CLOCK   MEMORY      DISK      ACCESS   DATA
    a      ok     arm64   ok         ok      ok    ok      ok      900.0 MiB   4.0 GiB   ok       ok
    b      ok     arm64   ok         ok      ok    ok      ok      900.0 MiB   4.0 GiB   FAIL     -
    c      ok     arm64   ok         ok      ok    ok      ok      900.0 MiB   4.0 GiB   FAIL     -

    DataDenied on b, c
      Cause:    user 65532 may not read /srv/my data/rows.csv
      Fix:      Grant it access. With SELinux, also label the files.
      On node:  sudo chgrp 65532 '/srv/my data/rows.csv' && sudo chmod g+r '/srv/my data/rows.csv' && sudo chmod o+x '/srv/my data'

    Not run on b, c (data): the data cannot be opened
    Note: a note
    "
  `)
})
