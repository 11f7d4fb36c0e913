import { tmpdir } from 'node:os'
import { expect, it } from 'vitest'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { chooseScratchDir, estimateModelCopies } from './scratch.ts'

const copies = (spec: object): number =>
  estimateModelCopies(FederatedRoundSpec.parse(minimalRound({ ...spec }).spec), 500)

it('uses the participants and the strategy to estimate the peak number of model copies', () => {
  expect(copies({ participants: { profiles: ['gateway'], perRound: 20 } })).toBe(80)
  expect(copies({})).toBe(1040)
  expect(copies({ aggregation: { strategy: { type: 'Scaffold' } } })).toBe(2040)
})

it('uses the regular disk if the model copies do not fit on the RAM disk', async () => {
  expect(await chooseScratchDir(1000, 1_000_000)).toBe(tmpdir())
})
