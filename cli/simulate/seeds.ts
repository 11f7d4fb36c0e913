// Repeats a folder's training campaigns with further seeds, in threads beside the main simulation.
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { getErrorMessage } from '#util/errors.ts'
import { expectReply, RequestWorker } from '#util/worker-requests.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { chooseName } from '#simulation/comparisons.ts'
import type { SimulationInput } from '#simulation/input.ts'
import type { SeedJob, SeedResult } from './seed-thread.ts'

/** One more than the largest training.seed. */
const SEED_RANGE = 2 ** 31

export interface Repeat {
  /** The name of the folder's campaign. */
  readonly original: string
  readonly name: string
  readonly input: SimulationInput
}

export type RepeatResult = Omit<Repeat, 'input'> & Omit<SeedResult, 'kind'>

/** The first seed is the manifest's own, and the others follow it. Throws if no campaign has a seed. */
export function listRepeats(input: SimulationInput, seeds = 1): Repeat[] {
  const { rounds } = input.campaign
  const taken = [...rounds]
  const repeats = rounds.flatMap(({ spec, metadata, ...round }) => {
    const { training } = spec
    if (!training || getCampaignType(spec).notCompared) return []
    return Array.from({ length: seeds - 1 }, (_, index): Repeat => {
      const seed = (training.seed + index + 1) % SEED_RANGE
      const name = chooseName(metadata.name, `-seed-${seed}`, taken)
      const copy = {
        ...round,
        metadata: { ...metadata, name },
        spec: { ...spec, training: { ...training, seed } },
      }
      taken.push(copy)
      return {
        original: metadata.name,
        name,
        input: { ...input, campaign: { ...input.campaign, rounds: [copy] } },
      }
    })
  })
  if (seeds > 1 && repeats.length === 0)
    throw new InvalidFolderError([
      `--seeds is ${seeds}, but no FederatedRound of the folder trains; remove the flag`,
    ])
  return repeats
}

interface RepeatOptions extends Omit<SeedJob, 'kind' | 'input'> {
  /** The simulations that may run at the same time, including the main one. */
  readonly lanes: number
  readonly signal: AbortSignal
  readonly onResult: (result: RepeatResult) => void
}

/** Starts at once. Disposal stops the repeats, and waits until they have removed their files. */
export function startRepeats(
  repeats: readonly Repeat[],
  { lanes, onResult, signal: outer, ...job }: RepeatOptions,
): { finish: () => Promise<RepeatResult[]> } & AsyncDisposable {
  const stop = new AbortController()
  const signal = AbortSignal.any([outer, stop.signal])
  const waiting = [...repeats.entries()]
  const results: RepeatResult[] = []
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next && !signal.aborted; next = waiting.shift()) {
      const [index, { input, ...names }] = next
      const result = await simulateInThread({ ...job, kind: 'seed', input }, signal).catch(
        (error: unknown) => ({
          failure: `${names.name} failed: ${getErrorMessage(error)}`,
          warnings: [],
        }),
      )
      onResult((results[index] = { ...names, ...result }))
    }
  }
  const running = Array.from({ length: lanes - 1 }, work)
  return {
    /** Call when the main simulation has ended, because its lane is then free. */
    async finish() {
      await Promise.all([...running, work()])
      signal.throwIfAborted()
      return results
    },
    async [Symbol.asyncDispose]() {
      stop.abort()
      await Promise.all(running)
    },
  }
}

async function simulateInThread(job: SeedJob, signal: AbortSignal): Promise<SeedResult> {
  await using worker = new RequestWorker<SeedJob, SeedResult>(new URL(job.entry), {
    workerData: { role: 'seed' },
    toCrashError: (error) => new Error(getErrorMessage(error)),
    toExitError: (code) => new Error(`the simulation's thread exited with code ${code}`),
  })
  return expectReply(await worker.request(job, { signal }), 'simulated')
}
