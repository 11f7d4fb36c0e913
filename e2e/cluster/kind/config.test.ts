import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { defaultTopology } from '../topology.ts'
import { kindConfig, labelArguments } from './config.ts'
import { containerName } from './kind-cluster.ts'

interface KindFile {
  readonly nodes: readonly {
    readonly role: string
    readonly extraMounts?: readonly { readonly hostPath: string; readonly readOnly: boolean }[]
    readonly extraPortMappings?: readonly { readonly containerPort: number; readonly listenAddress: string }[]
    readonly kubeadmConfigPatches: readonly string[]
  }[]
}

const config = parse(
  kindConfig({ topology: defaultTopology, auditPolicy: '/host/audit-policy.yaml' }),
) as KindFile

const registrations = config.nodes.map(
  (node) =>
    parse(node.kubeadmConfigPatches.at(-1)!) as {
      kind: string
      nodeRegistration: { name: string; taints: object[] }
    },
)

describe('kindConfig', () => {
  it('declares one untainted control plane and takes the node names from the topology', () => {
    expect(registrations.map(({ nodeRegistration }) => nodeRegistration.name)).toEqual(
      defaultTopology.nodes.map((node) => node.name),
    )
    expect(config.nodes.map((node) => node.role)).toEqual([
      'control-plane',
      'worker',
      'worker',
      'worker',
      'worker',
    ])
    expect(registrations[0]).toMatchObject({ kind: 'InitConfiguration', nodeRegistration: { taints: [] } })
  })

  it('taints edge nodes at registration', () => {
    expect(registrations[1]?.nodeRegistration.taints).toEqual([
      { key: 'node-role.kubernetes.io/edge', effect: 'NoSchedule' },
    ])
  })

  it('mounts only the audit policy from the host, read-only', () => {
    expect(config.nodes.flatMap((node) => node.extraMounts ?? [])).toEqual([
      { hostPath: '/host/audit-policy.yaml', containerPath: expect.any(String) as string, readOnly: true },
    ])
  })

  it("publishes each agent's port on 127.0.0.1 only", () => {
    const mappings = config.nodes.slice(1).map((node) => node.extraPortMappings)
    expect(mappings).toEqual(Array(4).fill([{ containerPort: 8000, listenAddress: '127.0.0.1' }]))
  })

  it('omits apiVersion from the kubeadm patches', () => {
    for (const patch of config.nodes.flatMap((node) => node.kubeadmConfigPatches))
      expect(parse(patch)).not.toHaveProperty('apiVersion')
  })

  it('configures the audit log and the node monitor grace period', () => {
    const patch = parse(config.nodes[0]!.kubeadmConfigPatches[0]!) as object
    expect(patch).toMatchObject({
      kind: 'ClusterConfiguration',
      apiServer: { extraArgs: { 'audit-log-path': '/var/log/tributary/audit.log' } },
      controllerManager: { extraArgs: { 'node-monitor-grace-period': '20s' } },
    })
  })
})

describe('kind nodes', () => {
  it('derives container names from role and index, as kind does', () => {
    expect([0, 1, 2, 3].map((index) => containerName('t', index))).toEqual([
      't-control-plane',
      't-worker',
      't-worker2',
      't-worker3',
    ])
  })

  it('includes the edge role label, which a kubelet may not set itself', () => {
    expect(labelArguments({ name: 'edge-a1', role: 'edge', zone: 'zone-a' })).toContain(
      'node-role.kubernetes.io/edge=',
    )
  })
})
