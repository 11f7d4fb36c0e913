import { expect, it } from 'vitest'

import { checkMemory } from './memory.ts'

const MIB = 2 ** 20

it.each([
  { used: 100, garbage: 0, added: 10, fits: true },
  { used: 250, garbage: 100, added: 10, fits: true },
  { used: 230, garbage: 0, added: 0, fits: false },
  { used: 100, garbage: 0, added: 40, fits: false },
])('judges %j against a limit of 256Mi', ({ used, garbage, added, fits }) => {
  let bytes = used * MIB
  const pod = { limit: () => 256 * MIB, used: () => bytes, collect: () => void (bytes -= garbage * MIB) }
  const check = (): void => checkMemory(added * MIB, 100 * MIB, pod)
  if (fits) expect(check).not.toThrow()
  else expect(check).toThrow(/up to 832Mi .* limit is 256Mi; raise template.resources.limits.memory/)
})
