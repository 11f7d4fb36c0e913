// Removes the proposed settings that a campaign would get anyway, so that its manifest has only what the data decided.
import { isDeepStrictEqual } from 'node:util'
import type { Dataset } from '#crds/device-profile/dataset.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { type EffectiveSpec, resolveSpec } from '#crds/federated-round/effective.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { type Decision, type Parts, set } from './decisions.ts'
import { type Draft, extend, toDraft } from './proposal.ts'

const NAME = 'proposed'

const SETTINGS = {
  'campaign.training.loss': ({ training }: EffectiveSpec) => training?.loss,
  'campaign.training.gradientClipping': ({ training }: EffectiveSpec) => training?.gradientClipping,
  'campaign.evaluation.split': ({ evaluation }: EffectiveSpec) => evaluation.split,
} as const

export function resolveDraft({ campaign, model, dataset }: Parts): EffectiveSpec {
  const spec = FederatedRoundSpec.parse({ ...campaign, dataset: NAME, participants: { profiles: [NAME] } })
  // These two lack only the defaults of their CRDs, on which no effective setting depends.
  const datasets = [{ ...dataset, name: NAME } as Dataset]
  return resolveSpec(spec, { model: model as EdgeModelSpec, profiles: [{ datasets }] })
}

export function omitDefaults(draft: Draft): Decision[] {
  const proposed = resolveDraft(draft)
  return (Object.keys(SETTINGS) as (keyof typeof SETTINGS)[]).flatMap((field) => {
    const removal = set(field, undefined)
    const open = resolveDraft(toDraft(extend(draft, () => [removal])))
    return isDeepStrictEqual(SETTINGS[field](open), SETTINGS[field](proposed)) ? [removal] : []
  })
}
