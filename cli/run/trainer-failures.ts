// Shows the logs of failing local trainers, and tells when a campaign cannot start because of them. On a cluster, a
// trainer's text never reaches the user this way; here the data is the user's own.
import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { pointToTrainer } from '#crds/problems/nodes/describe.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import type { TrainerRecord } from '#local/pods/trainers.ts'
import { getPodName } from '#operator/federated-round/participants/participants.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { getReportedQuorum } from '#crds/federated-round/quorum.ts'

type Campaign = Pick<FederatedRoundResource, 'metadata' | 'spec' | 'status'>

/** The first restart is immediate, so the second exit tells a broken trainer from an accident without any wait. */
const EXITS_OF_BROKEN_TRAINER = 2
const FAILED_TASK = ['TrainerFailed', 'TrainerResultInvalid']
const TAIL = { bytes: 16_384, lines: 20 }

/** Whether so many trainers keep exiting or failing before the first round has ended that the quorum is out of reach. */
export function cannotStart(
  { metadata, spec, status }: Campaign,
  records: readonly TrainerRecord[],
): boolean {
  if (status?.history?.length || status?.phase === 'Completed') return false
  const own = records.filter(({ campaignUid }) => campaignUid === metadata.uid)
  const failed = status?.phase === 'Waiting' ? (status.participants ?? []) : []
  const broken = own.filter(
    ({ node, exits }) =>
      exits.length >= EXITS_OF_BROKEN_TRAINER ||
      failed.some((each) => each.node === node && FAILED_TASK.includes(each.reason)),
  ).length
  return broken > 0 && own.length - broken < getReportedQuorum({ spec, status })
}

/** Returns a function that shows each crash-looping trainer once, while the campaign goes on without it. */
export function createCrashLoopReporter(
  print: (line: string) => void,
): (campaign: Campaign, records: readonly TrainerRecord[]) => void {
  const shown = new Set<TrainerRecord>()
  return (campaign, records) => {
    // One more exit than for `cannotStart`, which then has had time to see whether the other trainers work.
    const looping = records
      .filter((record) => record.campaignUid === campaign.metadata.uid && !shown.has(record))
      .filter(({ exits }) => exits.length > EXITS_OF_BROKEN_TRAINER)
    if (looping.length === 0) return
    for (const record of looping) shown.add(record)
    for (const line of formatTrainerFailures(campaign, looping)) print(line)
    print(
      'As on a cluster, a round waits for it up to trainer.container.startTimeoutSeconds. Ctrl-C stops the run.\n',
    )
  }
}

/** Takes the place of the conditions, which may not know of the failure yet. */
export function formatCannotStart({ metadata, spec, status }: Campaign): string {
  return [
    `\nFederatedRound ${metadata.name} cannot finish its first round: fewer trainers work than completion.minUpdates, which is ${getReportedQuorum({ spec, status })}.`,
    ...(status?.participants ?? []).map(({ node, reason, message }) => `${node}: ${reason}: ${message}`),
  ].join('\n')
}

/** The operator points to a pod's log. A local trainer's log follows instead. */
export function omitLogPointers(
  text: string,
  { metadata: { namespace = '', name, uid = '' } }: Pick<Campaign, 'metadata'>,
  records: readonly Pick<TrainerRecord, 'node'>[],
): string {
  return records
    .map(({ node }) => ({ namespace, name: getPodName({ name, uid }, node) }))
    .flatMap((pod) => [pointToTrainer(pod, { isPrevious: true }), pointToTrainer(pod, {})])
    .reduce((rest, pointer) => rest.replaceAll(`; ${pointer}`, ''), text)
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
      return problem === undefined ? [] : [{ ...record, problem, tail: readTail(record) }]
    })
  const groups = Map.groupBy(failures, ({ node, tail }) =>
    tail.join('\n').replaceAll(new RegExp(`\\b${node}\\b`, 'g'), ''),
  )
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (!first) return []
    const { node, problem, log, tail } = first
    return [
      `\nThe trainer on ${node} ${problem}. ${introduceLog(log, tail)}`,
      ...tail.map((line) => `  ${line}`),
      ...(others.length > 0 ? [`The same on ${others.map((other) => other.node).join(', ')}.`] : []),
    ]
  })
}

function introduceLog(log: string, tail: readonly string[]): string {
  if (tail.length > 0) return `End of ${log}:`
  return existsSync(log) ? `It wrote nothing to ${log}.` : `Its log ${log} was deleted.`
}

function describeProblem({ exits }: TrainerRecord, reason = ''): string | undefined {
  const count = exits.length
  const code = exits.at(-1)?.code
  if (code === undefined) return /^Train(er|ingDiverged)/.test(reason) ? `failed with ${reason}` : undefined
  const exited = count === 1 ? `exited with code ${code}` : `exited ${count} times, last with code ${code}`
  return code === 0 ? `${exited}, but it must keep asking for tasks` : exited
}

/** Prefers the output of the process that exited last, because its successor may only have started. */
function readTail({ log: path, exits }: TrainerRecord): string[] {
  if (!existsSync(path)) return []
  const file = openSync(path, 'r')
  try {
    const { start = 0, end = fstatSync(file).size } = exits.at(-1)?.output ?? {}
    const buffer = Buffer.alloc(Math.max(0, Math.min(TAIL.bytes, end - start)))
    const length = readSync(file, buffer, { position: end - buffer.length })
    return stripVTControlCharacters(buffer.toString('utf8', 0, length))
      .split('\n')
      // Keep only the text after the last carriage return, because a progress bar overwrites its line.
      .map((line) => line.trimEnd().split('\r').at(-1) ?? '')
      .filter((line, index, lines) => line !== '' && line !== lines[index - 1])
      .slice(-TAIL.lines)
      .map((line) => escapeControlChars(line.replaceAll('\t', '  ')))
  } finally {
    closeSync(file)
  }
}
