// Values that the samples of several formats contain.
import type { VersionPrivacy } from '#federation/artifact/privacy.ts'

import { FILE } from '../format.ts'

export const CAMPAIGN = 'f0000000-0000-4000-8000-000000000001'
export const MODEL_UID = 'e0000000-0000-4000-8000-000000000001'
export const METRICS = { loss: 0.25, accuracy: 0.75 }
export const COVERAGE = { nodes: 3, eligible: 4 }

/** A reference to a file, in records that do not validate the digest. */
export const blob = (digest: string, size = 8): typeof FILE => ({ digest, size })

export const ORIGIN = {
  type: 'Source',
  uri: 's3://models/traffic.onnx',
  digest: FILE.digest,
  sourceId: '0123456789abcdef',
} as const

export const IMPORTS = [{ sourceId: 'fedcba9876543210', digest: FILE.digest, version: 1, duplicate: true }]

export const PRIVACY: VersionPrivacy = {
  formatVersion: 1,
  guarantees: [
    { dataset: 'roads', protects: 'Rows', epsilon: 2.5, delta: 1e-6, rounds: 4, curve: [0.1, 0.2] },
  ],
  unprotected: [{ model: 'city/traffic', version: 1, reason: 'Imported' }],
  metricError: 0.01,
}

export const FORM_RESULTS = {
  ranges: [0, 3],
  nextRanges: [0, 4],
  evaluation: { digest: 'form', nodes: 2, samples: 50, float32: METRICS, quantized: { accuracy: 0.5 } },
  note: 'one node is outdated',
}

export const STATISTICS = {
  values: { confusion: { length: 4, indices: [0, 3], values: [6, 4] } },
  withheld: 'TooFewSamples',
  ratios: { values: { iou: { sum: 3, count: 4 } } },
}
