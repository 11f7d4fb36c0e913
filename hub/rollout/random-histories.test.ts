// Tests rollouts with random event sequences. Set SEED=7 for different sequences, or HISTORIES=20000 for more.
import { expect, it } from 'vitest'
import { RandomHistory } from './testing/random-history.ts'

const HISTORIES = Number(process.env['HISTORIES'] ?? 1_000)
const FIRST_SEED = (Number(process.env['SEED'] ?? 1) - 1) * HISTORIES + 1
const SITUATIONS = 25

it('keeps the promises of the rollouts guide and skips no gate or soak time in random histories', async () => {
  const seen = new Map<string, number>()
  const firstViolations = new Map<string, string>()
  for (let seed = FIRST_SEED; seed < FIRST_SEED + HISTORIES; seed++) {
    const history = new RandomHistory(seed)
    await history.run()
    for (const { rule, message } of history.findings.violations)
      if (!firstViolations.has(message)) firstViolations.set(message, `${rule}, seed ${seed}`)
    for (const [situation, count] of history.findings.seen)
      seen.set(situation, (seen.get(situation) ?? 0) + count)
  }
  expect(Object.fromEntries(firstViolations)).toEqual({})
  expect([...seen].filter(([, count]) => count >= 10)).toHaveLength(SITUATIONS)
}, 900_000)
