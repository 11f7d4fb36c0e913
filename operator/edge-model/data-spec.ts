// Serializes an EdgeModel's inputs and outputs for the hub. The value is immutable once applied, so the same spec must
// produce the same JSON in every release.
import { CAPABILITIES } from '#federation/capabilities/capabilities.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { needsSurvey } from '#crds/edge-model/inputs.ts'
import type { PlannedData } from '#training/data/data.ts'
import { listNewerSettings } from '#training/data/newer-settings.ts'
import { listUnsupportedSourceFields } from './source.ts'
import type { Observation } from './types.ts'
import { sortKeys } from '#lib/sorted-json.ts'

type Input = NonNullable<EdgeModelSpec['inputs']>[number]
type Output = NonNullable<EdgeModelSpec['outputs']>[number]

/** Returns an empty string if the spec has no inputs or outputs; the hub then stores the model file unchanged. */
export function serializeDataSpec({ inputs, outputs }: Pick<EdgeModelSpec, 'inputs' | 'outputs'>): string {
  if (!inputs && !outputs) return ''
  const [input] = inputs ?? []
  const [output] = outputs ?? []
  const data: PlannedData = {
    ...(input && toPlannedInput(input)),
    ...(output && toPlannedOutput(output)),
  }
  return JSON.stringify(data)
}

/** Lists the fields that the hub would ignore. It admits a model only once, so an upgrade would not apply them either. */
export function listUnsupportedSettings({ hub, model }: Pick<Observation, 'hub' | 'model'>): string[] {
  const fields = [...listUnsupportedSourceFields({ hub, model }), ...listUnsupportedKind({ hub, model })]
  if (hub.kind !== 'known' || CAPABILITIES.labelSettings.hub.has(hub.state)) return fields
  const data = serializeDataSpec(model.spec)
  return [...fields, ...(data === '' ? [] : listNewerSettings(JSON.parse(data) as PlannedData))]
}

function listUnsupportedKind({ hub, model }: Pick<Observation, 'hub' | 'model'>): string[] {
  const isIgnored = hub.kind === 'known' && !CAPABILITIES.outputKinds.hub.has(hub.state)
  return isIgnored && model.spec.outputs?.[0]?.holds ? ['spec.outputs[0].holds'] : []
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

function toPlannedInput({ columns = [], window, image, audio }: Input): PlannedData {
  // The API server and a manifest file order keys differently.
  if (image) return { image: sortKeys(image) }
  if (audio) return { audio: sortKeys(audio) }
  return {
    columns: columns.map(({ name, size, categories, scale, missing }) => ({
      name,
      ...(size && { size }),
      ...(categories && { categories }),
      ...scale?.fixed,
      ...(missing && toSubstitute(missing)),
      ...(needsSurvey({ scale, missing }) && {
        learnt: { scale: scale?.type === 'Standard', substitute: missing?.type === 'Mean' },
      }),
    })),
    ...(window && { window: { rows: window.rows, order: window.order } }),
  }
}

function toSubstitute({ type, fixed }: NonNullable<NonNullable<Input['columns']>[number]['missing']>) {
  return {
    ...(type !== 'Refuse' && { optional: true }),
    ...(fixed && { substitute: fixed.value }),
    ...(type === 'Mean' && { substitute: 0 }),
  }
}
