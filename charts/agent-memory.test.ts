import { expect, it } from 'vitest'

import { parseQuantity } from '#crds/common/quantity.ts'
import { DEFAULT_AGENT_BYTES } from '#operator/runtime/agent-memory.ts'
import { Values } from './values.ts'

it('gives agents the memory limit that local runs assume', () => {
  expect(parseQuantity(Values.shape.agent.parse({}).resources.limits?.['memory'])).toBe(DEFAULT_AGENT_BYTES)
})
