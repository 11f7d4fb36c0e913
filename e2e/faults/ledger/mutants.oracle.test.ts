// The oracle of the chaos runs must detect each deliberately broken hub and edge controller.
import { describe, expect, it } from 'vitest'
import { BEHAVIORS } from './behavior.ts'
import type { ChaosResult } from './counts.ts'
import { runChaos } from './chaos-run.ts'
import { mutantUrl, type CONTROLLER_MUTANTS, type HUB_MUTANTS } from './testing/mutants.ts'

/** Allows for a dozen process starts on a busy machine. */
const TIMEOUT_MS = 10 * 60_000

function getFindingKinds({ findings }: ChaosResult): string[] {
  return findings.map(({ finding }) => (typeof finding === 'string' ? finding : finding.kind))
}

describe('chaos run', () => {
  it.each<[keyof typeof HUB_MUTANTS, readonly string[]]>([
    ['forgetful', ['lost']],
    // A duplicate also skews the mean, so with few participants the oracle reports `payload` instead of `twice`.
    ['repetitive', ['payload', 'twice']],
    ['agreeable', ['otherBytes']],
    ['hospitable', ['lost']],
  ])(
    'detects the %s hub mutant (%s)',
    async (name, kinds) => {
      const settings = { participants: 20, controllers: 0, rounds: 2, killsPerRound: 0 }
      const result = await runChaos({ seed: name, ...settings, preloads: { hub: [mutantUrl(name)] } })
      expect(kinds).toContain(getFindingKinds(result)[0])
    },
    TIMEOUT_MS,
  )

  it.each<[keyof typeof CONTROLLER_MUTANTS, string]>([['careless', 'twice']])(
    'detects the %s edge controller mutant (%s)',
    async (name, kind) => {
      // An update can be merged twice only if it reaches both a controller and the hub. Most nodes therefore send to
      // both servers.
      const behaviors = { ...BEHAVIORS, straying: 200 }
      const settings = { participants: 30, controllers: 1, rounds: 6, killsPerRound: 0, behaviors }
      const result = await runChaos({ seed: name, ...settings, preloads: { controller: [mutantUrl(name)] } })
      expect(getFindingKinds(result)).toContain(kind)
    },
    TIMEOUT_MS,
  )
})
