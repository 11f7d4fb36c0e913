// Short chaos runs, which the real hub and controllers must pass. `make faults T=e2e/faults/ledger` runs the long version.
import { describe, expect, it } from 'vitest'
import { runChaos } from './chaos-run.ts'

/** Allows for a dozen process starts on a busy machine. */
const TIMEOUT_MS = 10 * 60_000

describe('chaos run with a hub only', () => {
  it(
    'counts every acknowledged update exactly once and produces exact sums',
    async () => {
      const settings = { participants: 20, controllers: 0, rounds: 2, killsPerRound: 1 }
      const { findings, counts } = await runChaos({ seed: 'short', ...settings })
      expect(findings).toEqual([])
      expect(counts.rounds).toBe(2)
      // The run proves nothing unless every type of fault occurred.
      const { acknowledged, refused, hubKills, resets, mutes } = counts
      expect(Math.min(acknowledged, refused, hubKills, resets, mutes)).toBeGreaterThan(0)
    },
    TIMEOUT_MS,
  )
})

describe('chaos run with a hub and edge controllers', () => {
  it(
    'counts every acknowledged update exactly once and produces exact sums',
    async () => {
      const settings = { participants: 12, controllers: 2, rounds: 1, killsPerRound: 1 }
      const { findings, counts } = await runChaos({ seed: 'short tree', ...settings })
      expect(findings).toEqual([])
      const { acknowledged, throughControllers, hubKills, controllerKills } = counts
      expect(Math.min(acknowledged, throughControllers, hubKills, controllerKills)).toBeGreaterThan(0)
    },
    TIMEOUT_MS,
  )
})
