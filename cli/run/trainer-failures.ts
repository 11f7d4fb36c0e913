// Shows the logs of failing local trainers, and tells when a campaign cannot start because of them. On a cluster, a
// trainer's text never reaches the user this way; here the data is the user's own.
import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { escapeControlChars } from '#local/folder/escape.ts'
import type { TrainerRecord } from '#local/pods/trainers.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'

type Campaign = Pick<FederatedRoundResource, 'metadata' | 'spec' | 'status'>

/** The first restart is immediate, so the second exit tells a broken trainer from an accident without any wait. */
const EXITS_OF_BROKEN_TRAINER = 2
const TAIL = { bytes: 16_384, lines: 20 }

/** Whether so many trainers keep exiting before the first round has ended that the quorum is out of reach. */
export function cannotStart(
  { metadata, spec, status }: Campaign,
  records: readonly TrainerRecord[],
): boolean {
  if (status?.history?.length || status?.phase === 'Completed') return false
  const own = records.filter(({ campaignUid }) => campaignUid === metadata.uid)
  const broken = own.filter(({ exitCodes }) => exitCodes.length >= EXITS_OF_BROKEN_TRAINER).length
  return broken > 0 && own.length - broken < spec.completion.minUpdates
}

/** Describes the trainers that have exited or that the status blames. Equal logs are shown once. */
export function formatTrainerFailures(
  { metadata, status }: Campaign,
  records: readonly TrainerRecord[],
): string[] {
  const failures = records
    .filter(({ campaignUid }) => campaignUid === metadata.uid)
    .toSorted((a, b) => a.node.localeCompare(b.node, 'en'))
    .flatMap((record) => {
      const reason = status?.participants?.find(({ node }) => node === record.node)?.reason
      const problem = describeProblem(record, reason)
      return problem === undefined ? [] : [{ ...record, problem, tail: readTail(record.log) }]
    })
  const groups = Map.groupBy(failures, ({ node, tail }) => tail.join('\n').replaceAll(node, ''))
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (!first) return []
    const { node, problem, log, tail } = first
    return [
      `\nThe trainer on ${node} ${problem}. ${tail.length === 0 ? `${log} is empty.` : `End of ${log}:`}`,
      ...tail.map((line) => `  ${line}`),
      ...(others.length > 0 ? [`The same on ${others.map((other) => other.node).join(', ')}.`] : []),
    ]
  })
}

function describeProblem({ exitCodes }: TrainerRecord, reason = ''): string | undefined {
  const [count, code] = [exitCodes.length, exitCodes.at(-1)]
  if (code === undefined) return /^Train(er|ingDiverged)/.test(reason) ? `failed with ${reason}` : undefined
  const exited = count === 1 ? `exited with code ${code}` : `exited ${count} times, last with code ${code}`
  return code === 0 ? `${exited}, but it must keep asking for tasks` : exited
}

function readTail(path: string): string[] {
  if (!existsSync(path)) return []
  const file = openSync(path, 'r')
  try {
    const buffer = Buffer.alloc(TAIL.bytes)
    const length = readSync(file, buffer, { position: Math.max(0, fstatSync(file).size - TAIL.bytes) })
    return (
      stripVTControlCharacters(buffer.toString('utf8', 0, length))
        .split('\n')
        // A progress bar overwrites its line.
        .map((line) => line.trimEnd().split('\r').at(-1) ?? '')
        .filter((line, index, lines) => line !== '' && line !== lines[index - 1])
        .slice(-TAIL.lines)
        .map((line) => escapeControlChars(line.replaceAll('\t', '  ')))
    )
  } finally {
    closeSync(file)
  }
}
