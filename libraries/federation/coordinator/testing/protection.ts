// Fixtures of campaigns with clipping or a guarantee.
import type { TransferConfigurationInput } from '#federation/codecs/configuration.ts'
import type { NodesGuarantee, Protection, RowsGuarantee } from '#federation/privacy/settings.ts'
import type { TrainingPlan } from '#federation/wire/generated/tributary.ts'
import { campaignPlan } from './plans.ts'

const CLAIM = {
  dataset: 'scans',
  epsilon: 8,
  delta: 1e-6,
  maxRounds: 3,
  metric: { name: 'loss', maximum: 2 },
}

export const NODES_GUARANTEE: NodesGuarantee = { type: 'Nodes', ...CLAIM, noiseMultiplier: 2 }

export const ROWS_GUARANTEE: RowsGuarantee = {
  type: 'Rows',
  ...CLAIM,
  noiseMultiplier: 2,
  metricNoiseMultiplier: 3,
  maximumNorm: 1,
  samplingRate: 0.25,
  batchSize: 8,
  epochs: 1,
  holdoutFraction: 0.2,
  split: 'Random',
  seed: 1,
  independentRows: true,
}

export const MIN_ROWS_GUARANTEE: RowsGuarantee = { ...ROWS_GUARANTEE, samplingRate: undefined, minRows: 400 }

export const fixedClipping = (maximumNorm: number): Protection => ({
  clipping: { type: 'Fixed', maximumNorm },
})

export const adaptiveClipping = (initialNorm: number): Protection => ({
  clipping: { type: 'Adaptive', initialNorm, quantile: 0.5 },
})

export function protectedTraining(
  protection: Protection,
  { upload, ...changes }: Partial<TrainingPlan> & Pick<TransferConfigurationInput, 'upload'> = {},
): TrainingPlan {
  return {
    ...(campaignPlan().training as TrainingPlan),
    ...changes,
    transfer: JSON.stringify({ upload, protection }),
  }
}
