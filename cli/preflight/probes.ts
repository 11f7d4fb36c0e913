// Runs probe pods with the caller's credentials, and deletes them whatever happens.
import { PROBE_LABEL } from '#crds/common/names.ts'
import { getErrorMessage } from '#util/errors.ts'
import { sleep } from '#util/sleep.ts'
import { reviewOwnAccess } from '#operator/kube/access-review.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { nodes, type Pod, pods } from '#operator/kube/resources.ts'
import { toNodeView, toPodView } from '#operator/runtime/views.ts'
import { printNote } from '../output/print.ts'
import type { Probe } from './judge.ts'
import type { Session, Subject } from './types.ts'

const POLL_MS = 1000
/** A pod that cannot start gets this many polls to recover. */
const PATIENCE = 3

const hasEnded = ({ status }: Pod): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed'

export async function mayProbe(client: KubeClient, namespace: string): Promise<boolean> {
  const review = (verb: string) => reviewOwnAccess(client, { namespace, verb, resource: 'pods' })
  return (await Promise.all(['create', 'get', 'list', 'delete'].map(review))).every(Boolean)
}

/** Never throws. Returns early with the node if it goes offline. */
export async function runProbe(wanted: Pod, subject: Subject, { reader, signal }: Session): Promise<Probe> {
  const { client } = reader
  const deadline = performance.now() + subject.timeout * 1000
  try {
    let pod = await client.create(pods, wanted)
    let { node } = subject
    let stuckPolls = 0
    while (!hasEnded(pod) && stuckPolls < PATIENCE && performance.now() < deadline) {
      await sleep(POLL_MS, signal)
      const current = await client.get(pods, wanted.metadata)
      pod = current ?? { ...pod, status: { phase: 'Failed', reason: 'Deleted' } }
      stuckPolls = toPodView(pod).reason === '' ? 0 : stuckPolls + 1
      node = (await client.get(nodes, node.metadata).catch(() => undefined)) ?? node
      if (toNodeView(node).ready !== 'True') break
    }
    return { node, pod }
  } catch (error) {
    return { error: error instanceof ApiError ? error.detail : getErrorMessage(error) }
  } finally {
    await deletePod(client, wanted)
  }
}

/** Without a grace period, the pod disappears even if its node is offline. */
async function deletePod(client: KubeClient, { metadata }: Pod): Promise<void> {
  const note = () => printNote(`pod ${metadata.name} could not be deleted; a later preflight removes it`)
  await client.delete(pods, metadata, { gracePeriodSeconds: 0 }).catch(note)
}

/** Removes the pods of runs that were killed, after the time in which a live run would read and delete them. */
export async function removeLeftovers(client: KubeClient, namespace: string, now: number): Promise<void> {
  const left = (await client.listAll(pods, { namespace, labelSelector: PROBE_LABEL })).filter((pod) => {
    const { reason, createdAt } = toPodView(pod)
    return hasEnded(pod) || reason !== '' || now - createdAt > (pod.spec?.activeDeadlineSeconds ?? 0) * 1000
  })
  if (left.length > 0) await sleep((PATIENCE + 2) * POLL_MS, new AbortController().signal)
  for (const pod of left) await deletePod(client, pod)
}
