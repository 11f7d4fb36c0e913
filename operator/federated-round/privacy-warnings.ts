// Warns about privacy settings that make a campaign useless, or hide less than they seem to. `check` and `plan` use this too. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getBestMetric, getDeclaredMetrics, listDeclaredMetrics } from '#crds/federated-round/spec-access.ts'
import { getSampling } from '#federation/privacy/settings.ts'
import { findUnreachableEpsilon, resolveProtection } from '#federation/privacy/settings-from-spec.ts'
import { listLosses } from '#training/configuration.ts'
import { getQuorum } from '#crds/federated-round/quorum.ts'

/** The norm of the noise in the mean, in clipping norms, above which softmax regression loses over 7 points. */
const MAX_NOISE_RATIO = 5
/**
 * With Rows, the norm of the noise in the mean of all steps and nodes, in clipping norms. At this value, linear models on
 * public tables lost up to half of their lead over a constant prediction, even with a learning rate that suited the noise.
 */
const MAX_ROWS_NOISE = 0.15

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

/**
 * @param parameters the number of trained values
 * @param units the mean number of a node's rows or groups, if it is known; otherwise batchSize stands for it
 */
export function checkRowsNoise(
  spec: FederatedRoundSpec,
  parameters: number,
  updates: number,
  units?: number,
): string | undefined {
  const guarantee = findUnreachableEpsilon(spec) ? undefined : resolveProtection(spec)?.guarantee
  if (guarantee?.type !== 'Rows' || guarantee.samplingRate === undefined) return undefined
  const { noiseMultiplier, batchSize, holdoutFraction, maxRounds, groupBy } = guarantee
  const { samplingRate, stepsPerRound } = getSampling(guarantee)
  const isCounted = units !== undefined
  const batch = isCounted ? samplingRate * (1 - holdoutFraction) * units : batchSize
  // No round is merged with fewer updates, however few nodes have joined so far.
  const nodes = Math.max(updates, getQuorum(spec, 0))
  const steps = (spec.rounds ?? maxRounds) * stepsPerRound
  const limit = Math.floor(nodes * steps * ((MAX_ROWS_NOISE * batch) / noiseMultiplier) ** 2)
  if (parameters <= limit) return undefined
  const size = `${Math.round(batch / samplingRate)} training ${groupBy ? 'groups' : 'rows'}`
  const source = isCounted ? 'on average' : 'batchSize / samplingRate'
  return `the noise will drown learning: the model has ${parameters} trained parameters, and this guarantee suits ${limit === 0 ? 'none' : `about ${Number(limit.toPrecision(2))}`} with ${nodes === 1 ? 'one node' : `${nodes} nodes`} of ${size} (${source}); use a smaller model or fewer columns, or freeze layers; otherwise add nodes or data, or raise epsilon`
}

/** @param parameters the number of trained values */
export function checkNoise(
  spec: FederatedRoundSpec,
  parameters: number,
  updates: number,
): string | undefined {
  if (updates === 0) return undefined
  const { minUpdates } = estimateNoise(spec, parameters) ?? {}
  if (minUpdates === undefined) return checkRowsNoise(spec, parameters, updates)
  if (updates >= minUpdates) return undefined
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
