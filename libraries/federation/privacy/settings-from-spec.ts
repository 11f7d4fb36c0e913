// Derives a campaign's protection settings from its spec. The result depends only on immutable fields and on the
// campaign's revision, and must stay the same in every later release: the hub's plan and the pods of a running
// campaign cannot change.
import { hasCorrection, NEWEST_REVISION } from '../revision.ts'
import { calibrateNodes, calibrateRows, type Calibration, type Target } from './calibration.ts'
import type { Mechanism } from './mechanism.ts'
import {
  getSampling,
  MIN_GROUP_MEMBERS,
  Protection,
  type Guarantee,
  type RowsGuarantee,
  type SecureAggregation,
} from './settings.ts'
import { TRAINING_DEFAULTS } from '../trainer/settings.ts'

interface GuaranteeSpec extends Target {
  readonly type: Guarantee['type']
  readonly maxMetric?: number | undefined
  readonly rows?: Pick<RowsGuarantee, 'maximumNorm' | 'minRows' | 'samplingRate' | 'groupBy'> | undefined
}

/** The fields of a FederatedRound's spec that the settings depend on. */
export interface ProtectedSpec {
  readonly dataset: string
  readonly aggregation: {
    readonly clipping?:
      | { readonly type: string; readonly adaptive?: object | undefined; readonly fixed?: object | undefined }
      | undefined
    readonly maxSamples?: number | undefined
  }
  readonly privacy?:
    | {
        readonly guarantee?: GuaranteeSpec | undefined
        readonly secureAggregation?: SecureAggregation | undefined
      }
    | undefined
  readonly training?:
    | { readonly batchSize?: number | undefined; readonly epochs?: number | undefined; readonly seed: number }
    | undefined
  readonly evaluation: { readonly holdoutFraction: number; readonly split?: string | undefined }
  readonly trainer?:
    | {
        readonly type: string
        readonly trees?: { readonly histograms: string; readonly minMembers: number } | undefined
      }
    | undefined
  readonly until?: { readonly metric: string } | undefined
}

export function isProtected(spec: ProtectedSpec): boolean {
  const { aggregation, privacy } = spec
  return (aggregation.clipping ?? aggregation.maxSamples ?? privacy ?? getMaskedSums(spec)) !== undefined
}

/** Like `getMasking` of the resolved settings, but it needs no calibration and never throws. */
export function getSpecMasking(
  spec: Pick<ProtectedSpec, 'privacy' | 'trainer'>,
): { readonly minMembers: number } | undefined {
  return spec.privacy?.secureAggregation ?? getMaskedSums(spec)
}

/** Histograms are masked unless the spec says otherwise, also if it has no `trainer.trees`. */
function getMaskedSums({ trainer }: Pick<ProtectedSpec, 'trainer'>): Protection['maskedSums'] {
  if (trainer?.type !== 'Trees' || trainer.trees?.histograms === 'Plain') return undefined
  return { minMembers: trainer.trees?.minMembers ?? MIN_GROUP_MEMBERS }
}

/**
 * Undefined if the spec sets nothing.
 * @throws RangeError if `findUnreachableEpsilon` finds a problem
 */
export function resolveProtection(spec: ProtectedSpec, revision = NEWEST_REVISION): Protection | undefined {
  if (!isProtected(spec)) return undefined
  const { clipping, maxSamples } = spec.aggregation
  const { guarantee, secureAggregation } = spec.privacy ?? {}
  const maskedSums = getMaskedSums(spec)
  return Protection.parse({
    ...(clipping && { clipping: { type: clipping.type, ...clipping.adaptive, ...clipping.fixed } }),
    ...(maxSamples !== undefined && { maxSamples }),
    ...(guarantee && { guarantee: resolveGuarantee(spec, guarantee, revision) }),
    ...(secureAggregation && { secureAggregation }),
    ...(maskedSums && { maskedSums }),
  })
}

/**
 * The accountant cannot certify an arbitrarily small epsilon, however much noise is added. Nor can it certify any once
 * the schema of 0.4.0 has dropped the sampling rate.
 */
export function findUnreachableEpsilon(spec: ProtectedSpec, revision = NEWEST_REVISION): string | undefined {
  const guarantee = spec.privacy?.guarantee
  if (guarantee?.rows && (guarantee.rows.minRows ?? guarantee.rows.samplingRate) === undefined)
    return 'a rollback dropped privacy.guarantee.rows.samplingRate and any groupBy: recreate the FederatedRound'
  const calibration = guarantee && calibrate(spec, guarantee, revision)
  return calibration?.reachable === false ? describeUnreachable(guarantee, calibration.minEpsilon) : undefined
}

/** What the accountant needs to know about a guarantee. */
export function toMechanism(guarantee: Guarantee): Mechanism {
  const { noiseMultiplier } = guarantee
  if (guarantee.type === 'Nodes') return { type: 'Nodes', noiseMultiplier }
  const evaluationNoiseMultiplier = guarantee.metricNoiseMultiplier
  const shape = { ...getSampling(guarantee), ...getExchange(guarantee.split, guarantee.independentRows) }
  return { type: 'Rows', noiseMultiplier, ...shape, evaluationNoiseMultiplier }
}

function getExchange(split: string, independentRows: boolean | undefined): { exchangesRows?: true } {
  return independentRows && split === 'Tail' ? { exchangesRows: true } : {}
}

function describeUnreachable(target: Target | undefined, minEpsilon: number): string {
  return `privacy.guarantee.epsilon is ${target?.epsilon}, which no amount of noise achieves with delta ${target?.delta}: use at least ${minEpsilon}`
}

function resolveGuarantee(spec: ProtectedSpec, guarantee: GuaranteeSpec, revision: number): object {
  const calibration = calibrate(spec, guarantee, revision)
  if (!calibration.reachable) throw new RangeError(describeUnreachable(guarantee, calibration.minEpsilon))
  const { mechanism } = calibration
  const { type, epsilon, delta, maxRounds, maxMetric, rows } = guarantee
  // A validation rule keeps this name from changing, although `until` is mutable.
  const name = maxMetric === undefined ? 'accuracy' : (spec.until?.metric ?? 'loss')
  const claim = {
    type,
    dataset: spec.dataset,
    epsilon,
    delta,
    maxRounds,
    metric: { name, maximum: maxMetric ?? 1 },
    noiseMultiplier: mechanism.noiseMultiplier,
  }
  if (mechanism.type === 'Nodes') return claim
  const { batchSize, epochs, seed, holdoutFraction, split } = getRowsSampling(spec)
  // No campaign with a sampling rate is older than the correction, even if an old hub reports so.
  const isIndependent = rows?.samplingRate !== undefined || hasCorrection({ revision }, 'independentRows')
  return {
    ...claim,
    ...rows,
    metricNoiseMultiplier: mechanism.evaluationNoiseMultiplier,
    batchSize,
    epochs,
    holdoutFraction,
    split,
    seed,
    ...(isIndependent && { independentRows: true }),
  }
}

/** A Rows guarantee accepts no other split than Random, except in stored campaigns, which state theirs. */
function getRowsSampling({ training, evaluation: { holdoutFraction, split = 'Random' } }: ProtectedSpec) {
  const {
    batchSize = TRAINING_DEFAULTS.batchSize,
    epochs = TRAINING_DEFAULTS.epochs,
    seed = 0,
  } = training ?? {}
  return { batchSize, epochs, seed, holdoutFraction, split }
}

/** A calibration takes tens of milliseconds, and the operator needs it in every reconcile. */
const calibrations = new Map<string, Calibration<Mechanism>>()
const MAX_CACHED = 4096

function calibrate(spec: ProtectedSpec, guarantee: GuaranteeSpec, revision: number): Calibration<Mechanism> {
  const { epsilon, delta, maxRounds, rows } = guarantee
  const target = { epsilon, delta, maxRounds }
  const steps = getRowsSampling(spec)
  const exchange = getExchange(steps.split, hasCorrection({ revision }, 'independentRows'))
  const sampling = rows && { ...getSampling({ ...steps, ...rows }), ...exchange }
  const key = JSON.stringify([target, sampling])
  const calibration =
    calibrations.get(key) ?? (sampling ? calibrateRows(target, sampling) : calibrateNodes(target))
  if (calibrations.size >= MAX_CACHED) calibrations.clear()
  calibrations.set(key, calibration)
  return calibration
}
