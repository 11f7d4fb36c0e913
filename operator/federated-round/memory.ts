// Compares what a campaign needs with the memory limits of its training pods and of the agents. Pure.
import { parseQuantity } from '#crds/common/quantity.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getContainerTrainer, isTrainingSpec } from '#crds/federated-round/spec-access.ts'
import { formatMemoryLimit, formatMemoryNeed } from '#util/memory-quantity.ts'
import { checkAgentMemory } from '../runtime/agent-memory.ts'
import type { ModelDataConfig } from './training-pod/dataset-config.ts'

export interface MemoryNeeds {
  /** The estimated peak of a training pod. Absent until the model is compiled. */
  readonly podBytes?: number | undefined
  /** The file size of the model's versions. Absent if no agent serves the model. */
  readonly servedBytes?: number | undefined
  /** The agents' memory limit. Default: that of the chart. */
  readonly agentLimitBytes?: number | undefined
}

export interface MemoryWarning {
  readonly reason: 'PodMemoryLow' | 'AgentMemoryLow'
  readonly message: string
}

/** The limit that the memory plan must fit. Campaigns on tables have none: another plan would change their bits. */
export function getPlanningLimit(
  spec: FederatedRoundSpec,
  data: ModelDataConfig | undefined,
): number | undefined {
  if (getContainerTrainer(spec)) return undefined
  return (data?.image ?? data?.audio) ? getPodLimit(spec) : undefined
}

export function checkMemory(spec: FederatedRoundSpec, needs: MemoryNeeds): MemoryWarning | undefined {
  const pods = checkPods(spec, needs)
  const agents = checkAgents(spec, needs)
  if (pods === undefined)
    return agents === undefined ? undefined : { reason: 'AgentMemoryLow', message: agents }
  return { reason: 'PodMemoryLow', message: agents === undefined ? pods : `${pods}; ${agents}` }
}

/** Kubernetes treats a limit of 0 as no limit. */
export function getPodLimit({ template }: FederatedRoundSpec): number | undefined {
  const limit = Math.floor(parseQuantity(template.resources.limits?.['memory']) ?? 0)
  return limit > 0 ? Math.min(limit, Number.MAX_SAFE_INTEGER) : undefined
}

function checkPods(spec: FederatedRoundSpec, { podBytes = 0 }: MemoryNeeds): string | undefined {
  const limit = getPodLimit(spec)
  if (limit === undefined || podBytes <= limit) return undefined
  if (getContainerTrainer(spec))
    return `Tributary's container beside the trainer needs up to ${formatMemoryNeed(podBytes)}, but template.resources.limits.memory is ${formatMemoryLimit(limit)}: raise it and delete the pods`
  const fields = isTrainingSpec(spec)
    ? 'training.memoryLimit or a lower training.batchSize'
    : 'a lower training.batchSize'
  return (
    `a training pod needs up to ${formatMemoryNeed(podBytes)}, plus the rows of a table, but ` +
    `template.resources.limits.memory is ${formatMemoryLimit(limit)}: raise it and delete the pods, or create the campaign with ${fields}`
  )
}

function checkAgents(
  spec: FederatedRoundSpec,
  { servedBytes, agentLimitBytes }: MemoryNeeds,
): string | undefined {
  if (servedBytes === undefined || !isTrainingSpec(spec) || spec.publish === 'Never') return undefined
  const warning = checkAgentMemory(servedBytes, agentLimitBytes)
  return warning && `${warning} before the campaign publishes`
}
