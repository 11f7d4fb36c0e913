// Serializes an EdgeModel's inputs and outputs for the hub. The value is immutable once applied, so the same spec must
// produce the same JSON in every release.
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { needsSurvey } from '#crds/edge-model/inputs.ts'
import type { PlannedData } from '#training/data/data.ts'

type Input = NonNullable<EdgeModelSpec['inputs']>[number]

/** Returns an empty string if the spec has no inputs or outputs; the hub then stores the model file unchanged. */
export function serializeDataSpec({ inputs, outputs }: Pick<EdgeModelSpec, 'inputs' | 'outputs'>): string {
  if (!inputs && !outputs) return ''
  const [input] = inputs ?? []
  const [output] = outputs ?? []
  const data: PlannedData = {
    ...(input && toPlannedInput(input)),
    ...(output?.classes && { classes: output.classes }),
  }
  return JSON.stringify(data)
}

function toPlannedInput({ columns, window }: Input): PlannedData {
  return {
    columns: columns.map(({ name, categories, scale, missing }) => ({
      name,
      ...(categories && { categories }),
      ...scale?.fixed,
      ...(missing && missing.type !== 'Refuse' && { optional: true }),
      ...(missing?.fixed && { substitute: missing.fixed.value }),
      ...(missing?.type === 'Mean' && { substitute: 0 }),
      ...(needsSurvey({ scale, missing }) && {
        learnt: { scale: scale?.type === 'Standard', substitute: missing?.type === 'Mean' },
      }),
    })),
    ...(window && { window: { rows: window.rows, order: window.order } }),
  }
}
