// A fleet on one machine: a real API server, operator and hub, with simulated scheduler, kubelets and edge workloads.
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createKubectl } from '#crds/testing/cluster.ts'
import { startApiServer } from '#e2e/cluster/api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { startInstall } from '#e2e/faults/idle/install.ts'
import type { Install } from '#e2e/faults/idle/install.ts'
import { findFreePorts } from '#local/free-ports.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { loadKubeConfig } from '#operator/kube/kube-config.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { edgeModels } from '#operator/runtime/custom-resources.ts'
import { WorkerPool } from './simulated/worker-pool.ts'
import { Kubelets } from './simulated/kubelets.ts'
import { chartLimit, MemoryLimits } from './memory-limits.ts'
import { runHeartbeats, makeNodes } from './simulated/nodes.ts'
import { CITY, MODEL, modelObjects, profileObject } from './objects.ts'
import { withProfiler } from './cpu-profiles.ts'
import { Recorder } from './recorder.ts'

const PARAMETER_COUNT = 5_994

export interface Testbed {
  readonly server: ApiServer
  readonly client: KubeClient
  readonly install: Install
  readonly recorder: Recorder
  readonly crowds: WorkerPool
  readonly kubelets: Kubelets
  /** Undefined if cgroup limits are unavailable on this machine. */
  readonly limits: MemoryLimits | undefined
  apply(objects: readonly object[]): Promise<void>
  stop(): Promise<void>
}

export interface TestbedOptions {
  readonly nodes: number
  /** Number of nodes that take part in campaigns. */
  readonly selected: number
  /** Number of worker processes that host participants and agents. */
  readonly crowds: number
  /** Directory for the CPU profiles of the hub and the operator. Without a directory, profiling is off. */
  readonly profilesIn?: string | undefined
}

export async function startTestbed(options: TestbedOptions): Promise<Testbed> {
  const stopping = new AbortController()
  const cleanups: (() => unknown)[] = [() => stopping.abort()]
  const stop = async (): Promise<void> => {
    for (const end of cleanups.toReversed()) await end()
  }
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    const interrupted = (): void => {
      stop()
        .finally(() => process.exit(1))
        .catch(() => undefined)
    }
    process.once(signal, interrupted)
    cleanups.push(() => process.off(signal, interrupted))
  }
  try {
    const server = await startApiServer({
      extra: ['--max-requests-inflight=800', '--max-mutating-requests-inflight=400'],
    })
    cleanups.push(() => server.stop())
    const client = createKubeClient(loadKubeConfig(server.kubeconfig), {
      metrics: createHarness().metrics,
      timeoutMs: 60_000,
    })
    cleanups.push(() => client.close())
    await makeNodes(client, options.nodes, options.selected)
    const [operatorsHubPort = 0] = await findFreePorts(1)
    const limits = await applyChartLimits()
    cleanups.push(() => limits?.remove())
    const kubectl = createKubectl(server)
    const install = await startInstall(server, kubectl, {
      operatorsHubPort,
      launched: (part, command) => {
        const { profilesIn } = options
        const profiled = profilesIn === undefined ? command : withProfiler(profilesIn, part, command)
        return limits?.launched(part, profiled) ?? profiled
      },
    })
    const recorder = new Recorder(install)
    cleanups.push(
      () => recorder.close(),
      () => install.stop(),
    )
    await recorder.listen(operatorsHubPort)
    const apply = async (objects: readonly object[]): Promise<void> => {
      for (const object of objects) await kubectl(['apply', '--server-side', '--filename=-'], object)
    }
    await apply([...modelObjects(), profileObject('selected')])
    await waitForAdmission(client)
    const crowds = new WorkerPool(options.crowds, { hub: install.hub, update: writeUpdate(server.folder) })
    cleanups.push(() => crowds.stop())
    const kubelets = new Kubelets({ client, namespace: CITY, crowds })
    cleanups.push(() => kubelets.stop())
    runHeartbeats(client, options.nodes, stopping.signal).catch(() => undefined)
    return { server, client, install, recorder, crowds, kubelets, limits, apply, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

async function applyChartLimits(): Promise<MemoryLimits | undefined> {
  const limits = new MemoryLimits()
  try {
    for (const part of ['operator', 'hub'] as const) await limits.set(part, chartLimit(part))
    return limits
  } catch {
    await limits.remove()
    return undefined
  }
}

async function waitForAdmission(client: KubeClient): Promise<void> {
  await waitFor({ what: `EdgeModel ${MODEL} admitted`, timeoutMs: 180_000 }, async () => {
    const model = await client.get(edgeModels, { namespace: CITY, name: MODEL })
    const admitted = model?.status?.conditions?.find(({ type }) => type === 'Admitted')
    if (admitted?.status === 'True') return true
    throw new Error(admitted?.message ?? 'no condition yet')
  })
}

/** Writes the update that every participant uploads: small float32 deltas. */
function writeUpdate(folder: string): { path: string; size: number; digest: string } {
  const values = Float32Array.from({ length: PARAMETER_COUNT }, (_, index) => Math.sin(index) * 1e-3)
  const bytes = Buffer.from(values.buffer)
  const path = join(folder, 'update.bin')
  writeFileSync(path, bytes)
  return { path, size: bytes.length, digest: `sha256:${createHash('sha256').update(bytes).digest('hex')}` }
}
