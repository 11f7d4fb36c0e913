import { expect, it } from 'vitest'
import { FederatedRoundSpec, type FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { containerRound, type Manifest, minimalRound } from '#crds/testing/manifests.ts'
import { listOpenSettings } from './open-settings.ts'

const completion = { minUpdates: 2 }
const loss = 'SoftmaxCrossEntropy'
const personalization = { type: 'LocalParameters', localParameters: { names: ['head.*'] } }

it.each<[string, Manifest, FederatedRoundStatus['settings'], string[]]>([
  [
    'the shortest manifest',
    minimalRound({ training: undefined }),
    { minUpdates: 3, split: 'Stratified', loss, gradientClipping: { type: 'Norm', maximum: 5 } },
    ['completion.minUpdates', 'evaluation.split', 'training.loss', 'training.gradientClipping'],
  ],
  ['a split that would be the same', minimalRound({ completion }), { split: 'Tail', loss }, []],
  [
    'local parameters',
    minimalRound({ completion, personalization }),
    { split: 'Tail' },
    ['personalization.serve'],
  ],
  [
    'a container trainer',
    containerRound({ completion, training: { epochs: 2, batchSize: 8 } }),
    {},
    ['training'],
  ],
  ['a campaign of 0.6.0', minimalRound(), undefined, []],
])('lists what a rollback would change in %s', (_name, manifest, settings, fields) => {
  const campaign = {
    ...manifest,
    spec: FederatedRoundSpec.parse(manifest.spec),
    status: { phase: 'Training', settings },
  }
  expect(listOpenSettings(campaign).map(({ field }) => field.split(':')[0])).toEqual(
    fields.map((field) => `spec.${field}`),
  )
})
