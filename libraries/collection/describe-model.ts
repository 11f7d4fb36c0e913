// Reduces an EdgeModel to the facts that a collector needs. Pure.
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { needsSurvey } from '#crds/edge-model/inputs.ts'
import type { ModelFacts } from '#federation/sites/model-facts.ts'
import { mergeInputs } from '#training/data/inputs.ts'
import { listLearned } from '#training/data/placeholders.ts'

export type DeclaredModel = Pick<EdgeModelSpec, 'inputs' | 'outputs'> & { isWeightsOnly?: boolean }

/** The EdgeModels in a profile's namespace, by name. */
export type Models = ReadonlyMap<string, ModelFacts>

export const describeModels = (models: Iterable<readonly [string, DeclaredModel]>): Models =>
  new Map([...models].map(([name, model]) => [name, toModelFacts(model)]))

export function toModelFacts(model: DeclaredModel): ModelFacts {
  const { inputs = [], outputs = [], isWeightsOnly } = model
  const { columns = [], window } = mergeInputs(inputs)
  const { reconstruct, steps = 1, classes = [] } = outputs[0] ?? {}
  const output = reconstruct ? 'Anomaly' : steps > 1 && 'Forecast'
  return {
    takes: [...new Set(inputs.map(nameInputKind))],
    columns: columns.map(({ name }) => name),
    ...(window && { window: { rows: window.rows, maximumGapSeconds: window.maximumGapSeconds } }),
    classes: reconstruct ? ['normal', 'anomaly'] : classes,
    ...(output && { output }),
    learned: listSurveyed(model),
    ...(isWeightsOnly && { isWeightsOnly }),
  }
}

function listSurveyed({ inputs = [], outputs = [] }: DeclaredModel): string[] {
  const columns = inputs
    .flatMap((input) => input.columns ?? [])
    .filter(needsSurvey)
    .map(({ name, scale }) => ({ name, part: scale?.type === 'Standard' ? 'scale' : 'mean' }) as const)
  return listLearned(
    columns,
    outputs.some(({ scale }) => needsSurvey({ scale })),
  )
}

function nameInputKind({
  image,
  audio,
  columns,
  maskOf,
}: NonNullable<EdgeModelSpec['inputs']>[number]): string {
  if (maskOf !== undefined || columns?.some(({ padding }) => padding)) return 'lists'
  return image ? 'images' : audio ? 'audio' : 'columns'
}
