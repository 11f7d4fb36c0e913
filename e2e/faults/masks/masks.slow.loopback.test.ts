// A short run under kills and cuts. `make faults T=e2e/faults/masks` sends 2,000 updates.
import { expect, it } from 'vitest'
import { runScenario, type RunResult } from './run.ts'

it('counts every masked update exactly once, although processes are killed and links are cut', async () => {
  const scenario = { seed: 'short', nodes: 6, rounds: 20, dropouts: 0, deadlineSeconds: 120 }
  // The run proves nothing until every type of fault has occurred.
  const countRarest = ({ hubKills, podKills, cuts }: RunResult['counts']) =>
    Math.min(hubKills, podKills, cuts)
  let rounds = 0
  const { findings, counts } = await runScenario(scenario, (round, soFar) => {
    rounds = round
    return countRarest(soFar) > 0 ? 'stop' : 'continue'
  })
  expect(findings).toEqual([])
  expect(counts.updates).toBe(6 * rounds)
  expect(countRarest(counts)).toBeGreaterThan(0)
}, 600_000)
