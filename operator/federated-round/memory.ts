// Compares what a campaign needs with the memory limits of its training pods and of the agents. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getPodLimit, publishesModel } from '#crds/federated-round/spec-access.ts'
import { formatMemoryLimit, formatMemoryNeed } from '#util/memory-quantity.ts'
import { checkAgentMemory } from '../runtime/agent-memory.ts'
import { getOperatorType } from './campaign-types/index.ts'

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

export function checkMemory(spec: FederatedRoundSpec, needs: MemoryNeeds): MemoryWarning | undefined {
  const pods = checkPods(spec, needs)
  const agents = checkAgents(spec, needs)
  if (pods === undefined)
    return agents === undefined ? undefined : { reason: 'AgentMemoryLow', message: agents }
  return { reason: 'PodMemoryLow', message: agents === undefined ? pods : `${pods}; ${agents}` }
}

function checkPods(spec: FederatedRoundSpec, { podBytes = 0 }: MemoryNeeds): string | undefined {
  const limit = getPodLimit(spec)
  if (limit === undefined || podBytes <= limit) return undefined
  return getOperatorType(spec).describeLowMemory(formatMemoryNeed(podBytes), formatMemoryLimit(limit))
}

function checkAgents(
  spec: FederatedRoundSpec,
  { servedBytes, agentLimitBytes }: MemoryNeeds,
): string | undefined {
  if (servedBytes === undefined || !publishesModel(spec) || spec.publish === 'Never') return undefined
  const warning = checkAgentMemory(servedBytes, agentLimitBytes)
  return warning && `${warning} before the campaign publishes`
}
