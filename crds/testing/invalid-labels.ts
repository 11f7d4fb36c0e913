// EdgeModels with an invalid spec.outputs.
import { minimalModel, type Manifest, type InvalidManifest } from './manifests.ts'

const output = (fields: Record<string, unknown>): Manifest => minimalModel({ outputs: [fields] })

export const labels: InvalidManifest[] = [
  {
    name: 'steps without ahead',
    manifest: output({ column: 'load', steps: 24 }),
    says: ['spec.outputs[0].steps', 'requires ahead'],
  },
  {
    name: 'scaled classes',
    manifest: output({ classes: ['ok', 'fault'], scale: { type: 'Standard' } }),
    says: ['spec.outputs[0].scale', 'classes cannot be scaled'],
  },
  {
    name: 'an autoencoder with a label column',
    manifest: output({ reconstruct: true, column: 'load' }),
    says: ['spec.outputs[0].column', 'cannot be used with reconstruct'],
  },
  {
    name: 'an anomaly quantile without reconstruct',
    manifest: output({ anomalyQuantile: 0.9 }),
    says: ['spec.outputs[0].anomalyQuantile', 'requires reconstruct: true'],
  },
  {
    name: 'classes that are declared as values',
    manifest: output({ classes: ['ok', 'fault'], holds: 'Values' }),
    says: ['spec.outputs[0].holds', 'must be Logits or Probabilities'],
  },
  {
    name: 'scaled logits',
    manifest: output({ scale: { type: 'Standard' }, holds: 'Logits' }),
    says: ['spec.outputs[0].holds', 'must be Values'],
  },
  {
    name: 'an autoencoder that holds probabilities',
    manifest: output({ reconstruct: true, holds: 'Probabilities' }),
    says: ['spec.outputs[0].holds', 'must be Values'],
  },
  ...['below', 'ignore'].map((field) => ({
    name: `a duplicate number in ${field}`,
    manifest: output({ column: 'load', [field]: [2, 0.5, 2] }),
    says: [`spec.outputs[0].${field}`, 'must not have the same number twice'],
  })),
]
