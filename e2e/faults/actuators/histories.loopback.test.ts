import { expect, it } from 'vitest'

import { runHistories } from './histories.ts'

it('devices reach the expected state after device, broker and collector outages', async () => {
  const histories = await runHistories({ seed: 1, devices: 12, stormMs: 1_000, watchMs: 0 })
  const demanded = histories.map((history) => history.demanded)
  expect(new Set(demanded)).toEqual(new Set(['ON', 'OFF', 'SAFE']))
  expect(histories.map(({ state }) => state)).toEqual(demanded)
})
