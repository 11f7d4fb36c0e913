// Describes a node's personal parameters by the tensor names of the published model.
import type { PersonalLayout } from '#edge-agent/state-dir/personal-file.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { TrainingManifest } from '#training/manifest.ts'

/** @param scope `All` for Ditto's model, `Local` for local parameters */
export function describeLayout(manifest: TrainingManifest, scope: 'All' | 'Local'): PersonalLayout {
  const own = manifest.parameters.filter(({ local }) => scope === 'All' || local)
  const names = new Set(own.map(({ name }) => name))
  const adapted = (manifest.adapted ?? []).filter(({ down, up }) => names.has(down) || names.has(up))
  // An adapter that is wholly local is zero in the global model. Any other is merged into the published weight, and
  // cannot be taken out again.
  const merged = adapted.find(({ down, up }) => scope === 'All' || !names.has(down) || !names.has(up))
  if (merged) {
    throw new TrainingFailure(
      'GraphsUnusable',
      `personalization.serve is Personalized, but the adapter of ${merged.name} is not wholly local; ` +
        `list both ${merged.down} and ${merged.up} in personalization.localParameters.names, or neither`,
    )
  }
  const adapters = new Set(adapted.flatMap(({ down, up }) => [down, up]))
  const optional = manifest.loss.type === 'Model'
  return {
    tensors: own.map(({ name, initializer, uses, shape }) => ({
      name: uses || adapters.has(name) ? name : initializer,
      shape,
      ...(optional && { optional }),
    })),
    adapted: adapted.map(({ uses, ...weight }) => ({
      ...weight,
      initializer: uses ? weight.name : weight.initializer,
    })),
  }
}
