import { expect, it } from 'vitest'

import { CASES } from './cases.ts'
import { loadAgent } from './load.ts'

// Only root can create control groups.
it.runIf(process.getuid?.() === 0)(
  'an agent with 512 MiB survives its clients, and answers large requests that fit',
  async () => {
    const result = await loadAgent({ seconds: 0 })
    expect(result).toMatchObject({ isRunning: true, evidence: [] })
    // Whether a large request times out depends on the machine's load: `make faults` counts those.
    expect(result.wrongOutcomes.filter((outcome) => !/: (408|504)$/.test(outcome))).toEqual([])
    for (const { name } of CASES.slice(0, 3))
      expect([name, result.outcomes[name]]).toEqual([name, { 200: 1 }])
  },
  240_000,
)
