// Simulates a campaign with the code of `tributary simulate`, and stops it at a target accuracy.
import { pino } from 'pino'

import { startModelCompiler } from '#hub/compiler/compiler.ts'
import type { FinishedRound } from '#simulation/engine/simulation-run.ts'
import type { SimulationInput } from '#simulation/input.ts'
import { simulate } from '#simulation/simulate.ts'

const THREAD = new URL('../cli/libraries/simulation/engine/thread.ts', import.meta.url)

/** Returns the rounds of the named campaign up to the first that reaches the target on the test set. */
export async function runToTarget(
  input: SimulationInput,
  name: string,
  target: number,
): Promise<FinishedRound[]> {
  const rounds: FinishedRound[] = []
  const reached = new AbortController()
  const only = input.campaign.rounds.filter(({ metadata }) => metadata.name === name)
  await simulate(
    { ...input, campaign: { ...input.campaign, rounds: only } },
    {
      pool: { entry: THREAD, threads: 1 },
      startCompiler: (folder) => startModelCompiler({ folder }),
      log: pino({ level: 'silent' }),
      onRound: (_, round) => {
        if (!reached.signal.aborted) rounds.push(round)
        if ((round.test?.['accuracy'] ?? 0) >= target) reached.abort()
      },
      signal: reached.signal,
    },
  ).catch((error: unknown) => {
    if (!reached.signal.aborted) throw error
  })
  if (!reached.signal.aborted) throw new Error(`${name} ended below the target, in round ${rounds.length}`)
  return rounds
}
