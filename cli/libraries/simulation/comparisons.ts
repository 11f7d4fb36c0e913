// Adds to each campaign with a guarantee the same campaign without it, so that the results show what it costs.
import { isDeepStrictEqual } from 'node:util'
import type { EffectiveSpec } from '#crds/federated-round/effective.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'
import type { SimulationInput } from './input.ts'
import { withOrdinaryTraining } from './ordinary-training.ts'
import { resolveRound } from '#local/folder/resolve-round.ts'

type Round = Manifest<EffectiveSpec>

/** The name of the campaign without the guarantee, by the name of the one with it. */
export type Comparisons = ReadonlyMap<string, string>

/** Leaves room for a number in a name of 63 characters. */
const MAX_NAME_LENGTH = 58

/** Campaigns that differ only in their guarantee share one comparison, which may be a campaign of the folder. */
export function addComparisons(
  input: SimulationInput,
): SimulationInput & { readonly comparisons: Comparisons } {
  const rounds = [...input.campaign.rounds]
  const comparisons = new Map<string, string>()
  for (const round of input.campaign.rounds.filter(({ spec }) => spec.privacy?.guarantee)) {
    // Without its guarantee, the campaign has other defaults.
    const { spec } = resolveRound(
      { ...round, spec: removeGuarantee(withOrdinaryTraining(round.spec)) },
      input.campaign,
    )
    const { namespace, name } = round.metadata
    const known = rounds.find(
      (each) => each.metadata.namespace === namespace && isDeepStrictEqual(each.spec, spec),
    )
    const plain = known ?? {
      ...round,
      metadata: { ...round.metadata, name: chooseName(name, '-plain', rounds) },
      spec,
    }
    if (!known) rounds.push(plain)
    comparisons.set(name, plain.metadata.name)
  }
  return { ...input, campaign: { ...input.campaign, rounds }, comparisons }
}

/** Nodes cannot do without clipping, so clipping is part of its cost. Masks do not change a sum. */
function removeGuarantee({ privacy, ...spec }: EffectiveSpec): EffectiveSpec {
  // A random split would now divide the groups, which makes the held-out samples easier.
  if (privacy?.guarantee?.rows?.groupBy)
    return { ...spec, evaluation: { ...spec.evaluation, split: 'Groups' } }
  const { clipping: _clipping, ...unclipped } = spec.aggregation
  return privacy?.guarantee?.type === 'Nodes' ? { ...spec, aggregation: unclipped } : spec
}

/** Returns a name that none of `rounds` has. */
export function chooseName(original: string, suffix: string, rounds: readonly Round[]): string {
  const prefix = original.slice(0, MAX_NAME_LENGTH - suffix.length).replace(/[-.]+$/, '') + suffix
  for (let count = 1; ; count++) {
    const name = count === 1 ? prefix : `${prefix}-${count}`
    if (!rounds.some(({ metadata }) => metadata.name === name)) return name
  }
}
