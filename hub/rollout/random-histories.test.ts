import { expect, it } from 'vitest'
import { RandomHistory } from './testing/random-history.ts'

const HISTORIES = 2_000

it('never skips a gate or soak time and never rejects a good version in 2,000 random histories', async () => {
  const seen = { heldBack: 0, rejections: 0, downgrades: 0, retries: 0 }
  for (let seed = 1; seed <= HISTORIES; seed++) {
    const history = new RandomHistory(seed)
    await history.run()
    expect(history.oracle.violations, `seed ${seed}`).toEqual([])
    for (const key of Object.keys(seen) as (keyof typeof seen)[]) seen[key] += history.oracle.seen[key]
  }
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(100)
}, 300_000)
