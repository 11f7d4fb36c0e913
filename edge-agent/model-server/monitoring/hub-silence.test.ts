import { expect, it } from 'vitest'

import { Catalog } from '../install/catalog.ts'
import { HubSilence } from './hub-silence.ts'
import { AgentMetrics } from './metrics.ts'

it('measures the time since the last hub contact, or since startup if there was none', async () => {
  let now = 5_000
  const silence = new HubSilence(() => now)
  const metrics = new AgentMetrics(new Catalog(), silence)
  now = 65_000
  expect(await metrics.text()).toContain('\ntributary_agent_hub_silence_seconds 60\n')
  silence.recordContact(2)
  now = 68_000
  expect(await metrics.text()).toContain('\ntributary_agent_hub_silence_seconds 5\n')
})
