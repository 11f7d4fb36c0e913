import { expect, it } from 'vitest'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { listDifferingSettings } from './comparison/settings.ts'
import { toEffectiveSpec } from './effective-spec.ts'

const parse = (spec: Record<string, unknown>) => FederatedRoundSpec.parse(minimalRound(spec).spec)
const withTrees = (trees?: object) => parse({ trainer: { type: 'Trees', trees } })

it("keeps a network's settings, and replaces them with those of trees", () => {
  expect(toEffectiveSpec(parse({}))).toEqual(parse({}))
  expect(toEffectiveSpec(withTrees())).toMatchObject({ trainer: { trees: { learningRate: 0.2 } } })
  expect(JSON.stringify(toEffectiveSpec(withTrees()))).not.toMatch(/optimizer|epochs|FedAvg/)
})

it('does not count the defaults of trees as a difference', () => {
  expect(listDifferingSettings([{ spec: withTrees() }, { spec: withTrees({ depth: 6 }) }])).toEqual([
    { path: 'trainer.trees.depth', values: ['4', '6'] },
  ])
})
