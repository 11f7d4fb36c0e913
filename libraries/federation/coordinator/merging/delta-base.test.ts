import { expect, it } from 'vitest'
import { NEWEST_REVISION } from '#federation/revision.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { chooseDeltaBase } from './delta-base.ts'

const blob = (digest: string) => ({ digest, size: 1 })

it.each([
  { learns: 'the model', graphs: {}, against: 'version' },
  { learns: 'a head', graphs: { base: blob('backbone') }, against: 'version' },
  { learns: 'in a container', graphs: { base: blob('constants') }, trainer: '{}', against: 'version' },
  {
    learns: 'adapters',
    graphs: { base: blob('weights') },
    adapters: { type: 'LoRA' },
    against: 'previous round',
  },
])(
  'chooses the base of the final quantized delta (trained: $learns, base: $against)',
  ({ graphs, adapters, trainer, against }) => {
    const training = { loss: { type: 'Huber' }, optimizer: { type: 'SGD' }, batchSize: 1, adapters }
    const campaign = {
      plan: {
        round: { round: 3, rounds: 3 },
        training: { training: JSON.stringify(trainer ? {} : training), local: { trainer } },
      },
      download: 'Int8',
      rounds: new Map(),
      start: { baseDigest: 'file', parameters: blob('version'), graphs },
    } as unknown as Campaign
    const round = { number: 3, attempt: { base: blob('previous round') } } as unknown as Round
    expect(chooseDeltaBase(campaign, round, undefined).attempt.base.digest).toBe(against)
  },
)

it.each([
  { started: 'in this release', revision: NEWEST_REVISION, seed: 7 },
  { started: 'before the upgrade from 0.3.0', revision: undefined, seed: 'the UID' },
])('rounds the downloads of a campaign that started $started by the seed $seed', ({ revision, seed }) => {
  const plan = { revision, round: { round: 1, rounds: 3 }, training: { local: { seed: 7 } } }
  const campaign = { uid: 'the UID', plan, download: 'Int4', rounds: new Map() } as unknown as Campaign
  const round = { number: 1, attempt: { base: blob('start') } } as unknown as Round
  expect(chooseDeltaBase(campaign, round, undefined).seed).toBe(seed)
})
