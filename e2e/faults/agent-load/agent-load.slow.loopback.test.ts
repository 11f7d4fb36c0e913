import { expect, it } from 'vitest'

import { CASES } from './cases.ts'
import { loadAgent } from './load.ts'

// Creating a cgroup requires root.
it.runIf(process.getuid?.() === 0)(
  'an agent limited to 512 MiB survives bad requests and serves large valid ones',
  async () => {
    const result = await loadAgent({ seconds: 0 })
    expect(result).toMatchObject({ isRunning: true, evidence: [] })
    // Large requests may time out on a busy machine, so only `make faults` counts timeouts as failures.
    expect(result.wrongOutcomes.filter((outcome) => !/: (408|504)$/.test(outcome))).toEqual([])
    for (const { name } of CASES.slice(0, 3))
      expect([name, result.outcomes[name]]).toEqual([name, { 200: 1 }])
  },
  240_000,
)
