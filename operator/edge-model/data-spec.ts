// Serializes an EdgeModel's inputs and outputs for the hub. The value is immutable once applied, so the same spec must
// produce the same JSON in every release.
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { needsSurvey } from '#crds/edge-model/inputs.ts'
import type { PlannedData } from '#training/data/data.ts'
import type { PlannedColumn, PlannedInput, PlannedInputs } from '#training/data/planned-inputs.ts'
import {
  getImputation,
  type ResolvedColumn,
  type ResolvedInput,
  resolvePadding,
} from '#crds/edge-model/resolve-padding.ts'
import { sortKeys } from '#util/sorted-json.ts'

type Output = NonNullable<EdgeModelSpec['outputs']>[number]

/** Returns an empty string if the spec has no inputs or outputs; the hub then stores the model file unchanged. */
export function serializeDataSpec({ inputs, outputs }: Pick<EdgeModelSpec, 'inputs' | 'outputs'>): string {
  if (!inputs && !outputs) return ''
  const [output] = outputs ?? []
  const data: PlannedData = {
    ...(inputs && toPlannedInputs(resolvePadding(inputs))),
    ...(output && toPlannedOutput(output)),
  }
  return JSON.stringify(data)
}

function toPlannedOutput({ classes, steps = 1, scale, ignore, reconstruct, holds }: Output): PlannedData {
  return {
    ...(classes && { classes }),
    ...(steps > 1 && { steps }),
    ...(scale?.fixed && { labelScale: scale.fixed }),
    ...(needsSurvey({ scale }) && { labelScale: { learnt: true } }),
    // A set: an update may reorder it.
    ...(ignore && { ignore: ignore.toSorted((one, other) => one - other) }),
    ...(reconstruct && { reconstruct }),
    ...(holds && { holds }),
  }
}

function toPlannedInputs(inputs: readonly ResolvedInput[]): PlannedInputs {
  const [first] = inputs
  if (first && first.name === undefined) return toPlannedInput(first)
  return { inputs: inputs.map((input) => ({ name: input.name ?? '', ...toPlannedInput(input) })) }
}

function toPlannedInput({ columns = [], window, image, audio }: ResolvedInput): PlannedInput {
  // The API server and a manifest file order keys differently.
  if (image) return { image: sortKeys(image) }
  if (audio) return { audio: sortKeys(audio) }
  return {
    columns: columns.map(toPlannedColumn),
    ...(window && { window: { rows: window.rows, order: window.order } }),
  }
}

function toPlannedColumn(column: ResolvedColumn): PlannedColumn {
  const { name, size, categories, scale, padding } = column
  const missing = getImputation(column)
  return {
    name,
    ...(size && { size }),
    ...(categories && { categories }),
    ...(padding && { padding }),
    ...scale?.fixed,
    ...(missing && toSubstitute(missing)),
    ...(needsSurvey({ scale, missing }) && {
      learnt: { scale: scale?.type === 'Standard', substitute: missing?.type === 'Mean' },
    }),
  }
}

function toSubstitute({ type, fixed }: NonNullable<ResolvedColumn['missing']>) {
  return {
    optional: true,
    ...(fixed && { substitute: fixed.value }),
    ...(type === 'Mean' && { substitute: 0 }),
  }
}
