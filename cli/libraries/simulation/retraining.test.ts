import { expect, it } from 'vitest'
import { type Retraining, simulateRetraining } from './testing/retraining.ts'

const NETWORK = {
  seed: 1,
  engine: 'Network',
  target: 'Classes',
  rows: [120, 125],
  fault: { wrongLabels: 1, rounds: 3 },
} as const
const PROFILES = { profiles: ['gateway'] }

it.each<[string, Partial<Retraining>]>([
  ['trees that are no better than the baseline', { engine: 'Trees', fault: { rounds: 1, rate: 0.001 } }],
  [
    'the best of bad rounds, on nodes that missed round 1',
    { spec: { publish: 'BestRound', participants: { ...PROFILES, perRound: 2 } } },
  ],
  [
    'a result of FedBuff',
    { spec: { aggregation: { strategy: { type: 'FedBuff', fedBuff: { bufferSize: 2 } } } } },
  ],
  [
    'a masked result',
    {
      spec: {
        privacy: { secureAggregation: { minMembers: 3 } },
        completion: { minUpdates: 3 },
        aggregation: { maxSamples: 200 },
      },
    },
  ],
  ['a result of Ditto', { spec: { personalization: { type: 'Ditto', ditto: { lambda: 0.1 } } } }],
])('withholds %s', async (_name, changes) => {
  const { second } = await simulateRetraining({ ...NETWORK, ...changes })
  expect(second.round.status?.attention).toMatch(/^not published: (accuracy|loss) [\d.]+, but v1 has 0\.\d+$/)
  expect([second.round.status?.modelVersion, second.final?.model]).toEqual([undefined, undefined])
})

it('publishes the later trees with EveryRound, once they have caught up', async () => {
  const { second } = await simulateRetraining({
    ...NETWORK,
    engine: 'Trees',
    fault: {},
    spec: { publish: 'EveryRound' },
  })
  const [firstVersion] = second.events.filter(({ reason }) => reason === 'VersionPublished')
  const [withheld] = second.events.filter(({ reason }) => reason === 'WorseThanBase')
  expect(withheld?.note).toMatch(/^round 1 was not published/)
  expect(firstVersion).toBeDefined()
  expect(second.round.status).toMatchObject({ publishedRound: 15 })
  expect(second.round.status?.attention).toBeUndefined()
})
