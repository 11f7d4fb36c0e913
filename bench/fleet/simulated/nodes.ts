// Creates realistic Node objects of about 4 kB each. Their kubelets are simulated in kubelets.ts.
import { setTimeout as sleep } from 'node:timers/promises'
import type { KubeClient } from '#operator/kube/api.ts'
import { nodes } from '#operator/kube/resources.ts'
import type { Node } from '#operator/kube/resources.ts'

export const EDGE = { tier: 'edge' }
/** Label of the nodes that take part in campaigns. */
export const SELECTED = { 'fleet.example.com/selected': 'yes' }

const ZONES = 40
const HEARTBEAT_SECONDS = 300
const STEP_SECONDS = 10
const READY_SINCE = '2026-01-01T00:00:00Z'

export function nodeName(index: number): string {
  return `edge-${String(index).padStart(5, '0')}.fleet.example.com`
}

/** Creates `count` nodes, of which the first `selected` get the SELECTED label. */
export async function makeNodes(client: KubeClient, count: number, selected: number): Promise<void> {
  await forEachIndex(count, 24, async (index) => {
    await client.create(nodes, buildNode(index, index < selected))
  })
}

/** Updates each node's status every five minutes, as kubelets do even when nothing changes. */
export async function runHeartbeats(client: KubeClient, count: number, signal: AbortSignal): Promise<void> {
  const batchSize = Math.ceil((count * STEP_SECONDS) / HEARTBEAT_SECONDS)
  for (let first = 0; !signal.aborted; first += batchSize) {
    const lastHeartbeatTime = new Date().toISOString().replace(/\.\d+Z$/, 'Z')
    const ready = {
      type: 'Ready',
      status: 'True' as const,
      lastTransitionTime: READY_SINCE,
      lastHeartbeatTime,
    }
    await forEachIndex(batchSize, 4, async (index) => {
      const metadata = { name: nodeName((first + index) % count) }
      await client.applyStatus(nodes, {
        apiVersion: 'v1',
        kind: 'Node',
        metadata,
        status: { conditions: [ready] },
      })
    })
    await sleep(STEP_SECONDS * 1000, undefined, { signal }).catch(() => undefined)
  }
}

export async function forEachIndex(
  count: number,
  concurrency: number,
  work: (index: number) => Promise<void>,
): Promise<void> {
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++)
  }
  await Promise.all(Array.from({ length: concurrency }, worker))
}

function buildNode(index: number, isSelected: boolean): Node {
  const name = nodeName(index)
  const condition = (type: string, status: 'True' | 'False', reason: string) => ({
    type,
    status,
    reason,
    message: `kubelet has ${reason}`,
    lastTransitionTime: READY_SINCE,
  })
  const images = Array.from({ length: 12 }, (_, image) => ({
    names: [
      `registry.example/edge/component-${image}@sha256:${'0123456789abcdef'.repeat(4)}`,
      `registry.example/edge/component-${image}:1.${image}.0`,
    ],
    sizeBytes: 52_000_000 + image,
  }))
  const status = {
    addresses: [
      { type: 'InternalIP', address: '192.0.2.7' },
      { type: 'Hostname', address: name },
    ],
    capacity: { cpu: '4', memory: '3884312Ki', pods: '110' },
    allocatable: { cpu: '4', memory: '3781912Ki', pods: '110' },
    conditions: [
      condition('MemoryPressure', 'False', 'KubeletHasSufficientMemory'),
      condition('DiskPressure', 'False', 'KubeletHasNoDiskPressure'),
      condition('PIDPressure', 'False', 'KubeletHasSufficientPID'),
      condition('Ready', 'True', 'KubeletReady'),
    ],
    nodeInfo: {
      architecture: 'arm64',
      operatingSystem: 'linux',
      kernelVersion: '6.12.0-rpi',
      kubeProxyVersion: '',
      machineID: 'b8a5c0e0d7f24b9a8c3f0e1d2c3b4a59',
      systemUUID: 'b8a5c0e0-d7f2-4b9a-8c3f-0e1d2c3b4a59',
      bootID: '0c0ffee0-d7f2-4b9a-8c3f-0e1d2c3b4a59',
      osImage: 'Debian GNU/Linux 13 (trixie)',
      containerRuntimeVersion: 'containerd://2.1.4',
      kubeletVersion: 'v1.34.0',
    },
    images,
  }
  const labels = {
    ...EDGE,
    ...(isSelected && SELECTED),
    'kubernetes.io/hostname': name,
    'kubernetes.io/arch': 'arm64',
    'kubernetes.io/os': 'linux',
    'topology.kubernetes.io/zone': `zone-${index % ZONES}`,
  }
  return { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, status }
}
