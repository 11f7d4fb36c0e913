// Crashes a component by sending SIGKILL to one of its containers. Kubernetes then restarts the container.
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { listObjects, NAMESPACE } from './install.ts'

export type Component = 'operator' | 'hub' | 'agent' | 'agent-fetcher' | 'training pod'

export const COMPONENTS: Component[] = ['operator', 'hub', 'agent', 'agent-fetcher', 'training pod']

/** Kills every process whose cgroup path contains the container id in $1. */
const KILL_SCRIPT = 'for p in $(grep -ls "$1" /proc/[0-9]*/cgroup | cut -d/ -f3); do kill -9 "$p"; done; true'

interface Pod {
  metadata: { name: string; namespace: string; uid: string }
  spec: { nodeName?: string }
  status?: { containerStatuses?: { containerID?: string; restartCount: number }[] }
}

/**
 * `pick` in [0, 1) selects which running container to kill. Returns the pod's name, or undefined if none is running.
 */
export async function killContainer(
  cluster: Cluster,
  part: Component,
  campaignNamespace: string,
  pick: number,
): Promise<string | undefined> {
  const running = (await listRunningPods(cluster, part, campaignNamespace)).filter((pod) => {
    const [container] = pod.status?.containerStatuses ?? []
    // Kill a training pod at most once: a job is quarantined after two crashes, whatever their cause.
    return container?.containerID && (part !== 'training pod' || container.restartCount === 0)
  })
  const pod = running[Math.floor(pick * running.length)]
  const id = pod?.status?.containerStatuses?.[0]?.containerID?.replace(/^containerd:\/\//, '')
  if (!pod?.spec.nodeName || !id || !/^[0-9a-f]{64}$/.test(id)) return undefined
  await cluster.execOnNode(pod.spec.nodeName, ['sh', '-c', KILL_SCRIPT, 'kill', id])
  return `${part} ${pod.metadata.name}`
}

function listRunningPods(cluster: Cluster, part: Component, campaignNamespace: string): Promise<Pod[]> {
  const component = part === 'training pod' ? 'training' : part
  const namespace = part === 'training pod' ? campaignNamespace : NAMESPACE
  return listObjects<Pod>(
    cluster,
    'pods',
    `--namespace=${namespace}`,
    `--selector=app.kubernetes.io/component=${component}`,
    '--field-selector=status.phase=Running',
  )
}
