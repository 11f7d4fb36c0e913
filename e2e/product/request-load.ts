// Sends the same inference request for the digits model to every agent, once or continuously.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Prediction } from '#cli/run/inference.ts'
import { predict } from '#cli/testing/predict.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { qualifiedName } from '#federation/model-name.ts'
import type { Ref } from './campaign-status.ts'
import { edgeNodes } from './install.ts'
import { ResponseLog, type ResponseCounts } from './response-log.ts'

const SAMPLE = Array.from({ length: 784 }, (_, pixel) => pixel % 2)
const PAUSE_MS = 200

export async function infer(cluster: Cluster, node: string, ref: Ref): Promise<Prediction> {
  return predict(`http://${await cluster.agentAddress(node)}`, qualifiedName(ref), [SAMPLE])
}

/** Returns the version that each edge node serves, or 0 if its agent responds with 404. */
export async function servedVersions(cluster: Cluster, ref: Ref): Promise<number[]> {
  return Promise.all(
    edgeNodes(cluster).map(async (node) => {
      try {
        return Number((await infer(cluster, node, ref)).modelVersion)
      } catch (error) {
        if (String(error).includes(': 404 ')) return 0
        throw error
      }
    }),
  )
}

/** @param expected one version for all edge nodes, or one per node; 0 means not served */
export async function waitForServed(cluster: Cluster, ref: Ref, expected: number | number[]): Promise<void> {
  const versions = (Array.isArray(expected) ? expected : edgeNodes(cluster).map(() => expected)).join()
  const what = `nodes to serve versions ${versions} of ${qualifiedName(ref)}`
  await waitFor({ what, timeoutMs: 240_000, intervalMs: 500 }, async () => {
    const served = (await servedVersions(cluster, ref)).join()
    if (served !== versions) throw new Error(served)
    return true
  })
}

/** Runs `work` while continuously sending requests for each model to each agent. */
export async function withRequestLoad<T>(
  cluster: Cluster,
  models: readonly Ref[],
  work: () => Promise<T>,
  log = new ResponseLog(),
): Promise<{ result: T; requests: ResponseCounts }> {
  const targets = edgeNodes(cluster).flatMap((node) => models.map((ref) => ({ node, ref })))
  const send = async ({ node, ref }: (typeof targets)[number]): Promise<void> => {
    try {
      const { modelVersion, rows } = await infer(cluster, node, ref)
      log.recordResponse(node, qualifiedName(ref), Number(modelVersion), rows.join())
    } catch (error) {
      log.recordFailure(node, qualifiedName(ref), String(error))
    }
  }
  await Promise.all(targets.map(send))
  const done = new AbortController()
  const clients = targets.map(async (target) => {
    while (!done.signal.aborted) {
      await sleep(PAUSE_MS)
      await send(target)
    }
  })
  try {
    return { result: await work(), requests: log.counts }
  } finally {
    done.abort()
    await Promise.all(clients)
  }
}
