// Finds a pod's processes on this machine, through the pod's UID in their cgroup paths.
import { readdirSync, readFileSync } from 'node:fs'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { tryCall } from '#util/attempt.ts'
import { listObjects } from './install.ts'

export type EdgeComponent = 'agent' | 'agent-fetcher' | 'training' | 'collector'

export interface EdgePod {
  metadata: { name: string; namespace: string; uid: string; annotations?: Record<string, string> }
  status: {
    containerStatuses?: {
      ready: boolean
      restartCount: number
      lastState: { terminated?: { reason?: string } }
    }[]
  }
}

/** Throws unless the node has exactly one such pod. */
export async function getPod(cluster: Cluster, node: string, component: EdgeComponent): Promise<EdgePod> {
  const [pod, ...others] = await listObjects<EdgePod>(
    cluster,
    'pods',
    '--all-namespaces',
    `--selector=app.kubernetes.io/component=${component}`,
    `--field-selector=spec.nodeName=${node}`,
  )
  if (!pod || others.length > 0) throw new Error(`expected one ${component} pod on ${node}`)
  return pod
}

/** Includes the sandbox's `pause` process. */
export function listPodProcesses({ metadata }: EdgePod): number[] {
  // The systemd cgroup driver writes the UID with underscores.
  const uid = new RegExp(`pod${metadata.uid.replaceAll('-', '[-_]')}`)
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  return pids.map(Number).filter((pid) => uid.test(readProcessFile(pid, 'cgroup')))
}

/** The pod's Node.js process, if it is running. */
export function findProgram(pod: EdgePod): number | undefined {
  return listPodProcesses(pod).find((pid) => readProcessFile(pid, 'cmdline').includes('/app/main.mjs'))
}

/** Returns an empty string if the process has exited. */
export function readProcessFile(pid: number, file: string): string {
  return tryCall(() => readFileSync(`/proc/${pid}/${file}`, 'utf8')) ?? ''
}
