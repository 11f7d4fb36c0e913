import { expect, it } from 'vitest'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { summarizeModel } from '#crds/problems/attention/attention.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import { ModelState } from '#federation/wire/generated/tributary.ts'
import { buildConditions } from '../runtime/conditions.ts'
import { aCampaign, T0 } from '../testing/builders.ts'
import { buildCampaignCopy } from './campaign-copy.ts'
import type { Observation } from './types.ts'
import { buildWithheldConditions } from './withheld.ts'

const model = {
  ...aCampaign(),
  createdAt: T0,
  spec: EdgeModelSpec.parse(minimalModel().spec),
  status: undefined,
}
const details = { scores: { metric: 'loss', value: 15.81, base: 0.2044, baseVersion: 2 } }

it.each([
  {
    name: 'the newest result',
    newest: 2,
    now: T0,
    attention: 'result not published: loss 15.8, but v2 has 0.204',
  },
  { name: 'a result that a newer version has overtaken', newest: 3, now: T0, attention: undefined },
  { name: 'a result for an earlier model of this name', newest: 2, now: T0 - 5000, attention: undefined },
])('shows $attention for $name', ({ newest, now, attention }) => {
  const at = { now, generation: 1 }
  const cause = { type: 'Improved', status: 'False', reason: 'WorseThanBase', message: '', details } as const
  const withheld = [
    { ...aCampaign(), status: { baseVersion: 2, conditions: buildConditions([cause], [], at) } },
  ]
  const state = ModelState.fromPartial({ versions: [{ version: newest }] })
  const inputs = buildWithheldConditions({ model, withheld } as unknown as Observation, state)
  expect(summarizeModel(model.spec, { conditions: buildConditions(inputs, [], at) }, now)).toBe(attention)
})

it('does not copy publishAnyway into a retraining', () => {
  const original = { ...aCampaign({ publishAnyway: true }), hasEnded: true, copiedFor: undefined }
  const { spec } = buildCampaignCopy(original, model, { name: 'copy', reason: '' })
  expect([original.spec.publishAnyway, spec?.publishAnyway]).toEqual([true, undefined])
})
