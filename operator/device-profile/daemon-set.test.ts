import { describe, expect, it } from 'vitest'
import { CollectSettings, readSettings } from '#edge-agent/environment.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { ensureObject } from '#operator/kube/apply.ts'
import { daemonSets } from '#operator/kube/resources.ts'
import type { DaemonSet, PodSpec } from '#operator/kube/resources.ts'
import { buildDaemonSet, planDaemonSet } from './daemon-set.ts'
import type { CollectorPodSettings } from './daemon-set.ts'
import { aSensorProfile, settings } from './testing/builders.ts'

function buildPod(spec: Record<string, unknown> = {}, changes: Partial<CollectorPodSettings> = {}): PodSpec {
  const { spec: built } = buildDaemonSet(aSensorProfile(spec), '{}', { ...settings, ...changes })
  return built?.template?.spec as PodSpec
}

describe('collector pod', () => {
  it("sets environment variables that the collector's settings schema accepts", async () => {
    const { authority } = await testCertificate()
    const { containers } = buildPod({}, { pods: { ...settings.pods, hubCertificateAuthority: authority } })
    const fields: Record<string, string> = { 'status.hostIP': '192.0.2.7', 'spec.nodeName': 'edge-a' }
    const environment = Object.fromEntries(
      (containers[0]?.env ?? []).map(({ name, value, valueFrom }) => [
        name,
        value ?? fields[valueFrom?.fieldRef?.fieldPath ?? ''] ?? 'uid',
      ]),
    )
    expect(readSettings(CollectSettings, environment)).toMatchObject({
      TRIBUTARY_PROFILE: 'uid-profile',
      TRIBUTARY_NODE_ADDRESS: '192.0.2.7',
      TRIBUTARY_AGENT_PORT: 8000,
    })
  })

  it("writes only to /tmp and its profile's directory, which an init container prepares", () => {
    const { initContainers, volumes, containers } = buildPod()
    const path = '/var/lib/tributary-readings/city_gateway'
    expect(volumes).toContainEqual({ name: 'readings', hostPath: { path, type: 'DirectoryOrCreate' } })
    expect(initContainers?.[0]).toMatchObject({
      args: ['prepare-folder', '--owner=65532', '--folder=/readings'],
      volumeMounts: [{ name: 'readings', mountPath: '/readings' }],
    })
    const writable = containers[0]?.volumeMounts?.filter(({ readOnly }) => !readOnly)
    expect(writable?.map(({ mountPath }) => mountPath)).toEqual(['/readings', '/tmp'])
    expect(containers[0]?.ports).toBeUndefined()
  })

  it('stores the OPC UA key in a directory that training pods do not mount', () => {
    const opcua = { address: 'opc.tcp://10.0.0.9:4840' }
    const properties = [{ name: 'speed', field: 'ns=2;s=Speed' }]
    const sensors = [...(aSensorProfile().spec.sensors ?? []), { name: 'press', opcua, properties }]
    const { initContainers, volumes, containers } = buildPod({ sensors })
    const path = '/var/lib/tributary-readings/city_gateway_certificates'
    expect(volumes).toContainEqual({ name: 'certificates', hostPath: { path, type: 'DirectoryOrCreate' } })
    expect(initContainers?.map(({ name, args }) => [name, args?.at(-1)])).toEqual([
      ['prepare-folder', '--folder=/readings'],
      ['prepare-certificates', '--folder=/certificates'],
    ])
    expect(containers[0]?.volumeMounts).toContainEqual({ name: 'certificates', mountPath: '/certificates' })
  })

  it('mounts each Secret once, as an optional volume', () => {
    const [sensor] = aSensorProfile().spec.sensors ?? []
    const other = { ...sensor, name: 'other', mqtt: { ...sensor?.mqtt, secretRef: { name: 'site' } } }
    const { volumes, containers } = buildPod({ sensors: [sensor, other] })
    expect(volumes?.flatMap(({ secret }) => secret ?? [])).toEqual([
      { secretName: 'broker', optional: true },
      { secretName: 'site', optional: true },
    ])
    expect(containers[0]?.volumeMounts).toContainEqual({
      name: 'secret-1',
      mountPath: '/secrets/site',
      readOnly: true,
    })
  })

  const required = (...matchExpressions: object[]) => ({
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
    },
  })

  it.each([
    { name: 'an empty selector', selector: {}, want: undefined },
    {
      name: 'labels',
      selector: { matchLabels: { site: 'north' } },
      want: required({ key: 'site', operator: 'In', values: ['north'] }),
    },
    {
      name: 'labels and expressions',
      selector: {
        matchLabels: { edge: '' },
        matchExpressions: [{ key: 'old', operator: 'DoesNotExist' }],
      },
      want: required({ key: 'edge', operator: 'In', values: [''] }, { key: 'old', operator: 'DoesNotExist' }),
    },
  ])("converts the profile's node selector to node affinity: $name", ({ selector, want }) => {
    expect(buildPod({ nodeSelector: selector }).affinity).toEqual(want)
  })
})

it.each([
  { priorityClassName: 'sensors', want: 'sensors' },
  { priorityClassName: '', want: undefined },
])(
  'applies the priorityClassName setting to collector pods: "$priorityClassName"',
  ({ priorityClassName, want }) => {
    const collector = { ...settings.collector, priorityClassName }
    const { spec } = buildDaemonSet(aSensorProfile(), '{}', { ...settings, collector })
    expect(spec?.template?.spec?.priorityClassName).toBe(want)
  },
)

it("replaces running collectors when their configuration changes, but not when only the hub's CAs do", async () => {
  let observed: DaemonSet | undefined
  const client = { apply: (_: unknown, object: DaemonSet) => (observed = object) } as unknown as KubeClient
  const steps = [
    ['old', '{}', 'created RollingUpdate'],
    ['old new', '{}', 'updated OnDelete'],
    ['old new', '{}', 'unchanged OnDelete'],
    ['new', '{}', 'updated OnDelete'],
    ['new', '{"a":1}', 'updated RollingUpdate'],
    ['new', '{"a":1}', 'unchanged RollingUpdate'],
    ['newer', '{"a":2}', 'updated RollingUpdate'],
  ] as const
  for (const [hubCertificateAuthority, collection, expected] of steps) {
    const pods = { ...settings.pods, hubCertificateAuthority }
    const desired = planDaemonSet(observed, aSensorProfile(), collection, { ...settings, pods })
    const outcome = await ensureObject(client, daemonSets, { desired, observed })
    expect(`${outcome} ${observed?.spec?.updateStrategy?.type}`).toBe(expected)
    expect(observed?.spec?.template.metadata.annotations).toEqual({
      'tributary.dev/hub-ca': hubCertificateAuthority,
    })
  }
})
