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
  ...['below', 'ignore'].map((field) => ({
    name: `a duplicate number in ${field}`,
    manifest: output({ column: 'load', [field]: [2, 0.5, 2] }),
    says: [`spec.outputs[0].${field}`, 'must not have the same number twice'],
  })),
]
