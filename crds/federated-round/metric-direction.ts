import { findDirection } from '#federation/metrics/settings.ts'
import type { FederatedRoundSpec } from './federated-round.ts'
import { getDeclaredMetrics } from './spec-access.ts'

/** Whether a higher or a lower value is better. Undefined for a trainer's metric that does not say. */
export function getMetricDirection(
  spec: Pick<FederatedRoundSpec, 'trainer'>,
  name: string,
): 'Higher' | 'Lower' | undefined {
  const declared = getDeclaredMetrics(spec)?.map((metric) => ({
    as: metric.reportAs ?? metric.name,
    better: metric.better,
  }))
  return findDirection(name, declared)
}
