import { expect, it, onTestFinished } from 'vitest'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { Scenario } from '../testing/scenario.ts'

it('reports the next round as open once it has accepted its plan', async () => {
  const hub = await Scenario.start()
  onTestFinished(() => hub.stop())
  await hub.modelReady()
  await hub.publishNext()
  const quorum = { participants: ['a', 'b'], population: 2, minimumUpdates: 2, deadlineSeconds: 600 }
  const { current } = await hub.applyCampaign({ round: { round: 2, rounds: 3, attempt: 1, ...quorum } })
  expect(current).toMatchObject({ round: 2, phase: Phase.COLLECTING })
})
