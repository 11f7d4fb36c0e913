import { expect, it } from 'vitest'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { createWaitReporter } from './waits.ts'

it('explains each wait once', () => {
  const lines: string[] = []
  const show = createWaitReporter((text) => lines.push(text))
  for (const reason of ['OutsideWindow', 'OutsideWindow', 'NotEnoughNodes', 'LowCharge']) {
    const conditions = [{ type: 'ParticipantsAvailable', status: 'False', reason, message: 'why' }]
    show({ metadata: { name: 'c' }, status: { phase: 'Waiting', conditions } } as FederatedRoundResource)
  }
  expect(lines).toEqual([
    expect.stringMatching(/^note: c: .*remove participants.windows/),
    expect.stringMatching(/^note: c: .*power_supply/),
  ])
})
