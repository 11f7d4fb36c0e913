// A Rows guarantee with `minRows` can reveal more than its epsilon states, so no program trains with it. The schemas and
// the accountant still know it, because finished campaigns, stored plans and accounts must keep their epsilons.
import { getSampling, MIN_SAMPLING_RATE, type Protection } from './settings.ts'
import type { ProtectedSpec } from './settings-from-spec.ts'
import { TRAINING_DEFAULTS } from '../trainer/settings.ts'

/** Why a campaign with this spec must not run. */
export function findMinRowsInSpec({ privacy, training }: ProtectedSpec): string | undefined {
  const minRows = privacy?.guarantee?.rows?.minRows
  return minRows === undefined
    ? undefined
    : describe(minRows, training?.batchSize ?? TRAINING_DEFAULTS.batchSize)
}

/** Why a campaign with these settings must not run. */
export function findMinRows({ guarantee }: Protection): string | undefined {
  if (guarantee?.type !== 'Rows' || guarantee.minRows === undefined) return undefined
  return describe(guarantee.minRows, guarantee.batchSize)
}

/** The suggested rate is the one that the noise was calibrated for. */
function describe(minRows: number, batchSize: number): string {
  const { samplingRate } = getSampling({ minRows, batchSize, epochs: 1 })
  const rate = Math.max(MIN_SAMPLING_RATE, Number(samplingRate.toPrecision(2)))
  return `privacy.guarantee.rows.minRows is ${minRows}, but minRows is not supported, because it can reveal more than its epsilon states: create a FederatedRound with rows.samplingRate instead, such as ${rate}, with evaluation.split Random and without aggregation.maxSamples`
}
