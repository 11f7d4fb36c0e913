// Observes a campaign and its model as a user would, through status and conditions on the API server.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { getObject } from './install.ts'

export interface Ref {
  namespace: string
  name: string
}

export interface RoundObject {
  metadata: { name: string; namespace: string; uid: string; creationTimestamp: string }
  spec: FederatedRoundSpec
  status?: FederatedRoundStatus
}

export interface ModelObject {
  metadata: { name: string; namespace: string; uid: string }
  status?: EdgeModelStatus
}

export function getRound(cluster: Cluster, ref: Ref): Promise<RoundObject | undefined> {
  return getObject<RoundObject>(cluster, 'federatedrounds', ref)
}

export function getModel(cluster: Cluster, ref: Ref): Promise<ModelObject | undefined> {
  return getObject<ModelObject>(cluster, 'edgemodels', ref)
}

/** Waits until the status satisfies `when`. Throws immediately if the campaign fails first. */
export async function waitForRound(
  cluster: Cluster,
  ref: Ref,
  wait: {
    what: string
    timeoutMs: number
    intervalMs?: number
    when: (status: FederatedRoundStatus) => boolean
    onLook?: (status: FederatedRoundStatus) => void
  },
): Promise<RoundObject> {
  const { timeoutMs, intervalMs = 500 } = wait
  let failure: Error | undefined
  const found = await waitFor(
    { what: `FederatedRound ${ref.name}: ${wait.what}`, timeoutMs, intervalMs },
    async () => {
      const round = await getRound(cluster, ref)
      const status = round?.status
      if (!status) throw new Error('no status yet')
      wait.onLook?.(status)
      if (wait.when(status)) return round
      if (status.phase === 'Failed') {
        failure = new Error(`FederatedRound ${ref.name} failed: ${describeStatus(status)}`)
        return round
      }
      throw new Error(describeStatus(status))
    },
  )
  if (failure) throw failure
  return found
}

export function waitForCompletion(cluster: Cluster, ref: Ref, timeoutMs: number): Promise<RoundObject> {
  return waitForRound(cluster, ref, {
    what: 'Completed',
    timeoutMs,
    when: (status) => status.phase === 'Completed',
  })
}

/** Waits until the agents on all serving nodes have loaded `version` (default: the latest). */
export async function waitForRollout(
  cluster: Cluster,
  ref: Ref,
  timeoutMs: number,
  version?: string,
): Promise<ModelObject> {
  return waitFor(
    { what: `EdgeModel ${ref.name}: rolled out${version ? ` ${version}` : ''}`, timeoutMs, intervalMs: 500 },
    async () => {
      const model = await getModel(cluster, ref)
      const ready = model?.status?.conditions?.find((condition) => condition.type === 'Ready')
      const isExpectedVersion = version === undefined || model?.status?.latestVersion === version
      if (model && isExpectedVersion && ready?.status === 'True') return model
      throw new Error(
        `${model?.status?.latestVersion ?? 'no version'}, ${model?.status?.updated ?? ''}: ${ready?.message ?? 'no status'} ${JSON.stringify(model?.status?.agents ?? [])}`,
      )
    },
  )
}

export function describeStatus(status: FederatedRoundStatus): string {
  const problems = (status.participants ?? []).map(
    (entry) => `${entry.node} ${entry.reason}: ${entry.message}`,
  )
  const conditions = (status.conditions ?? []).map(
    (entry) => `${entry.type}=${entry.status} ${entry.reason}: ${entry.message}`,
  )
  return [
    `phase ${status.phase ?? ''} round ${status.roundProgress ?? ''} updates ${status.updatesProgress ?? ''}`,
    ...problems,
    ...conditions,
  ].join('; ')
}
