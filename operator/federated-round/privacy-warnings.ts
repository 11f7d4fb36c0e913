// Warns about privacy settings that make a campaign useless, or hide less than they seem to. `check` and `plan` use this too. Pure.
import type { FileDataset } from '#crds/device-profile/readings.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getBestMetric, getDeclaredMetrics, listDeclaredMetrics } from '#crds/federated-round/spec-access.ts'
import { findUnreachableEpsilon, resolveProtection } from '#federation/privacy/settings-from-spec.ts'
import { UNCOVERED, maySkipRows } from '#federation/privacy/uncovered.ts'
import { listLosses } from '#training/configuration.ts'
import type { ModelView } from './types.ts'

/** The norm of the noise in the mean, in clipping norms, above which softmax regression loses over 7 points. */
const MAX_NOISE_RATIO = 5

export interface NoiseEstimate {
  readonly noiseMultiplier: number
  /** The fewest updates per round with which the model can learn. Only for type Nodes. */
  readonly minUpdates?: number
}

/** Undefined without a guarantee, or if its epsilon is out of reach. */
export function estimateNoise(spec: FederatedRoundSpec, parameters: number): NoiseEstimate | undefined {
  const guarantee = findUnreachableEpsilon(spec) ? undefined : resolveProtection(spec)?.guarantee
  if (!guarantee) return undefined
  const { type, noiseMultiplier } = guarantee
  if (type === 'Rows') return { noiseMultiplier }
  return {
    noiseMultiplier,
    minUpdates: Math.ceil((noiseMultiplier * Math.sqrt(parameters)) / MAX_NOISE_RATIO),
  }
}

/** @param parameters the number of trained values */
export function checkNoise(
  spec: FederatedRoundSpec,
  parameters: number,
  updates: number,
): string | undefined {
  const { minUpdates = 0 } = estimateNoise(spec, parameters) ?? {}
  if (updates === 0 || updates >= minUpdates) return undefined
  return `the noise will drown learning: ${parameters} trained parameters need at least ${minUpdates} updates per round with this guarantee, and a round has ${updates}; add nodes, train fewer parameters, lower maxRounds, raise epsilon, or use type Rows`
}

/** A guarantee releases one metric, which the model or the trainer may not have. */
export function checkReleasedMetric(spec: FederatedRoundSpec): string | undefined {
  if (!spec.privacy?.guarantee) return undefined
  const metric = getBestMetric(spec)
  const start = `the guarantee releases only ${metric}`
  if (getDeclaredMetrics(spec))
    return listDeclaredMetrics(spec).includes(metric)
      ? undefined
      : `${start}, which trainer.container.metrics does not declare: declare it, or choose a declared metric with privacy.guarantee.maxMetric and until.metric`
  const loss = spec.training?.loss?.type
  return metric === 'accuracy' && listLosses('Numbers').some((each) => each === loss)
    ? `${start}, which does not apply to loss ${loss}: set privacy.guarantee.maxMetric to release the loss`
    : undefined
}

/** Finds the settings that choose rows by their position. */
export function checkRowsCovered(
  { privacy, dataset }: FederatedRoundSpec,
  { window }: ModelView['data'] = {},
  datasets: readonly Pick<FileDataset, 'name' | 'csv'>[] = [],
): string | undefined {
  if (privacy?.guarantee?.type !== 'Rows') return undefined
  // A listed line can follow a row only if a line other than the header is unlisted above it.
  const maySkipLate = datasets.some(({ name, csv }) => name === dataset && maySkipRows(csv))
  const gaps = [window?.everySeconds && UNCOVERED.everySeconds, maySkipLate && UNCOVERED.skipLines]
  return gaps.filter(Boolean).join('. ') || undefined
}

/**
 * Sums over overlapping groups are linear equations in the members' weights and updates.
 * @param nodes the number of matching nodes, if it is known
 */
export function checkChangingGroups(spec: FederatedRoundSpec, nodes?: number): string | undefined {
  const { privacy, participants } = spec
  const { perRound = Infinity } = participants
  if (!privacy?.secureAggregation || privacy.guarantee || perRound >= (nodes ?? Infinity)) return undefined
  const cause = nodes === undefined ? ': if more nodes match,' : ` of ${nodes} nodes, so`
  return `participants.perRound is ${perRound}${cause} the masked groups change between rounds, and the hub can solve their sums for each node's approximate update and, up to aggregation.maxSamples, its exact sample count; remove perRound, or add privacy.guarantee with type Rows`
}
