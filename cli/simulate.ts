// Simulates a campaign folder and prints the results. Exit status 0: all FederatedRounds completed; 1: at least one
// failed; 2: the folder is invalid and nothing was started; 130: interrupted.
import { writeFile } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { pino } from 'pino'
import { orAborted } from '#federation/coordinator/sleep.ts'
import { attempt, FileError } from '#federation/files.ts'
import { FolderRefused } from '#local/folder/refused.ts'
import { startModelCompiler } from '#operator/hub/compiler-worker.ts'
import { FleetError } from '#simulation/fleet.ts'
import { plotOf } from '#simulation/plot.ts'
import { prepare } from '#simulation/prepare.ts'
import type { Prepared } from '#simulation/prepared.ts'
import { csvOf, tableOf } from '#simulation/report.ts'
import type { ArmOutcome } from '#simulation/run-arm.ts'
import { simulate } from '#simulation/simulate.ts'
import { failureLines } from './objects/failure.ts'

export interface SimulateFlags {
  readonly csv?: string
  readonly plot?: string
}

interface Options extends SimulateFlags {
  readonly entry: URL
}

/** Additional threads would be mostly idle, and each one uses memory. */
const MOST_THREADS = 16

const SIGNALS = ['SIGINT', 'SIGTERM'] as const

/** Returns the exit status. */
export async function simulateFolder(folder: string, options: Options): Promise<number> {
  const stop = new AbortController()
  const interrupt = (): void => stop.abort(new Error('interrupted'))
  for (const name of SIGNALS) process.once(name, interrupt)
  try {
    const prepared = await orAborted(prepare(folder), stop.signal)
    say(openingLines(prepared))
    const arms = await follow(prepared, options, stop.signal)
    say(`\n${tableOf(arms)}`)
    const { csv, plot } = options
    if (csv !== undefined) await attempt(csv, 'write', () => writeFile(csv, csvOf(arms)))
    if (plot !== undefined) await attempt(plot, 'write', () => writeFile(plot, plotOf(arms)))
    const failed = arms.filter(({ round }) => round.status?.phase !== 'Completed')
    for (const { round, events, endedMs } of failed) say(failureLines(round, events, endedMs))
    return failed.length === 0 ? 0 : 1
  } catch (error) {
    // Exit explicitly: a file read may still be in progress and would keep the process alive.
    if (stop.signal.aborted) process.exit(130)
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`)
    return [FolderRefused, FleetError, FileError].some((kind) => error instanceof kind) ? 2 : 1
  } finally {
    for (const name of SIGNALS) process.off(name, interrupt)
  }
}

async function follow(prepared: Prepared, { entry }: Options, signal: AbortSignal): Promise<ArmOutcome[]> {
  const { isTTY } = process.stderr
  const replaceLine = (text: string): void => {
    if (isTTY) process.stderr.write(`\r\u001B[K${text}`)
  }
  const threads = Math.min(MOST_THREADS, availableParallelism(), prepared.campaign.nodes.length)
  try {
    return await simulate(prepared, {
      crew: { entry, shardEntry: entry, threads },
      startCompiler: (own) => startModelCompiler({ entry, folder: own, onWarning: warn }),
      log: pino({ level: 'fatal' }, pino.destination(2)),
      onRound: (name, { round }) => replaceLine(`${name}: round ${round}`),
      onWarning: warn,
      signal,
    })
  } finally {
    replaceLine('')
  }
}

function openingLines({ campaign: { nodes, rounds, leftOut } }: Prepared): string {
  const names = rounds.map(({ metadata }) => metadata.name)
  const devices = `${nodes.length} virtual ${nodes.length === 1 ? 'device' : 'devices'}`
  return [
    `Simulating ${names.join(', ')} on ${devices}`,
    ...(leftOut.length > 0 ? [`ignored manifests: ${leftOut.join(', ')}`] : []),
  ].join('\n')
}

function say(text: string): void {
  process.stdout.write(`${text}\n`)
}

function warn(warning: string): void {
  say(`warning: ${warning}`)
}
