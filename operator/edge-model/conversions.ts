// Tells each agent how its node's DeviceProfiles convert the model's columns. A version applies its own conversions to
// records only where they are the same, because raw values elsewhere may be in other units. Pure.
import { digestConversions } from '#answers/reading.ts'
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { ModelPlan } from '#federation/wire/generated/tributary.ts'
import { mergeInputs } from '#training/data/inputs.ts'
import { selectsNode } from '../runtime/nodes.ts'
import type { EdgeModel, NodeView } from '../runtime/types.ts'

export function planConversions(
  model: EdgeModel,
  profiles: readonly DeviceProfileSpec[],
  serving: readonly NodeView[],
): Pick<ModelPlan, 'conversions'> {
  const names = mergeInputs(model.spec.inputs).columns?.map(({ name }) => name) ?? []
  const converting = profiles
    .map((spec) => ({
      spec,
      own: spec.datasets.flatMap((dataset) => digestConversions(dataset, names) ?? []),
    }))
    .filter(({ own }) => own.length > 0)
  if (converting.length === 0) return {}
  const entries = serving.flatMap((node) => {
    const digests = converting.flatMap(({ spec, own }) =>
      selectsNode(spec, model.namespace, node) ? own : [],
    )
    return digests.length > 0 ? [[node.name, [...new Set(digests)].sort().join(' ')] as const] : []
  })
  return { conversions: { digests: Object.fromEntries(entries) } }
}
