// Keeps a campaign over a collected sensor suspended until its nodes have enough readings. Otherwise it would use up its
// attempts, or its rounds and survey, on the first few rows.
import { join } from 'node:path'
import { getProfileDir, READINGS_DIR } from '#crds/device-profile/readings.ts'
import { readTable } from '#data-readers/read.ts'
import { sanitize } from '#insights/sanitize.ts'
import type { Clock } from '#util/clock.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import { formatList } from '#util/text/shorten.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import type { Candidate } from '#operator/federated-round/participants/participants.ts'
import { getCandidates } from '#simulation/candidates.ts'
import {
  getReport,
  hasFiles,
  readSharedData,
  readSharedTable,
  toConfiguration,
} from '#simulation/fleet/tables.ts'
import type { LivePlan } from './plan.ts'
import { NodeReadings } from './readings.ts'
import { countHeldOut } from '#data-readers/split.ts'
import { splitAtTime } from '#data-readers/windows/time-split.ts'

type Round = CampaignFolder['rounds'][number]
type Readings = Pick<NodeReadings, 'update' | 'isEnough' | 'state'>

export interface Gate {
  readonly round: Round
  /** By node. */
  readonly readings: ReadonlyMap<string, Readings>
  /** Counts the campaign's nodes whose data set is not collected. */
  readonly others: number
}

export interface GateOptions {
  readonly minSamples: number
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly print: (line: string) => void
}

const POLL_MS = 1_000
const PRINT_MS = 10_000
/** How long a quorum waits for the other nodes. */
const STRAGGLER_MS = 30_000
const MAX_LISTED = 4
const FIRST_ROWS = 2_000

/** `devices` has a directory for each node. */
export function listGates(
  folder: CampaignFolder,
  { collectors }: LivePlan,
  { devices, minSamples, clock }: { devices: string } & Pick<GateOptions, 'minSamples' | 'clock'>,
): Gate[] {
  const activity = { lastMs: 0 }
  return folder.rounds.flatMap((round) => {
    const candidates = getCandidates(folder, round)
    const readings = new Map<string, Readings>()
    for (const { node, profile, sensors } of collectors) {
      const { dataset } = candidates.get(node) ?? {}
      const { name, namespace = '' } = profile.metadata
      const prefix = `${getProfileDir(READINGS_DIR, { name, namespace })}/`
      const sensor = sensors.find((each) => dataset?.hostPath.startsWith(`${prefix}${each.name}.`))
      if (!dataset || !sensor) continue
      const file = join(getDiskDir(devices, node), dataset.hostPath)
      const countSamples = (lastRow: number) =>
        dataset.labelsFrom?.table && !hasFiles(dataset)
          ? countWithEvents(file, dataset, round)
          : countUpTo(file, dataset, { lastRow, minSamples })
      const { stepSeconds } = sensor
      readings.set(
        node,
        new NodeReadings({ file, stepSeconds, minSamples, countSamples, activity, now: () => clock.now() }),
      )
    }
    return readings.size > 0 ? [{ round, readings, others: candidates.size - readings.size }] : []
  })
}

/** Stops early if the first rows are enough, because reading delays the broker and the hub in this process. */
async function countUpTo(
  file: string,
  dataset: Candidate['dataset'],
  { lastRow, minSamples }: { lastRow: number; minSamples: number },
): Promise<number> {
  if (lastRow > FIRST_ROWS && !hasFiles(dataset)) {
    const options = { ...toConfiguration(file, dataset), ends: { rows: FIRST_ROWS } }
    const first = await readTable(file, dataset.labelColumns, options).catch(() => undefined)
    if (first && first.rows >= minSamples) return first.rows
  }
  return getReport(await readSharedData([file], dataset)).samples
}

/** Events are rare, and samples that wait for their label into the held-out period are not trained on. */
async function countWithEvents(
  file: string,
  dataset: Candidate['dataset'],
  { spec }: Round,
): Promise<number> {
  const { rows, labels, spans = new Float64Array() } = await readSharedTable(file, dataset)
  const { training, heldOut } = splitAtTime(spans, countHeldOut(rows, spec.evaluation.holdoutFraction))
  if (new Set(Array.from(training, (sample) => labels[sample])).size > 1)
    return training.length + heldOut.length
  throw new Error(`${rows} samples, but those before the held-out period do not differ in their label yet`)
}

/** Resolves when the campaign should start, or when the signal aborts. */
export async function waitForReadings(
  { round, readings, others }: Gate,
  options: GateOptions,
): Promise<void> {
  const { minSamples, clock, signal } = options
  const { completion, startDeadlineSeconds } = round.spec
  const print = (text: string): void => options.print(sanitize(`${round.metadata.name} ${text}`))
  const deadlineMs = clock.monotonic() + startDeadlineSeconds * 1000
  let quorumMs = Infinity
  let printed = { text: '', atMs: -Infinity }
  while (!signal.aborted) {
    for (const each of readings.values()) await each.update()
    const lacking = [...readings].filter(([, { isEnough }]) => !isEnough)
    if (lacking.length === 0) return
    const nowMs = clock.monotonic()
    const text = formatLacking(lacking)
    const ready = readings.size - lacking.length
    if (ready > 0 && ready + others >= completion.minUpdates) quorumMs = Math.min(quorumMs, nowMs)
    if (nowMs >= Math.min(deadlineMs, quorumMs + STRAGGLER_MS)) {
      const cause = nowMs >= deadlineMs ? 'startDeadlineSeconds have passed' : 'enough other nodes are ready'
      print(`starts, because ${cause}; ${text}`)
      return
    }
    if (text !== printed.text && nowMs - printed.atMs >= PRINT_MS) {
      printed = { text, atMs: nowMs }
      print(`waits for ${minSamples} samples on each node (--min-samples); ${text}`)
    }
    await sleepUnlessAborted(POLL_MS, signal, clock)
  }
}

function formatLacking(lacking: readonly (readonly [string, Readings])[]): string {
  const byState = Map.groupBy(lacking, ([, { state }]) => state)
  return [...byState]
    .slice(0, MAX_LISTED)
    .map(([state, entries]) => {
      const nodes = entries.map(([node]) => node)
      return `${formatList(nodes, MAX_LISTED)}: ${state}`
    })
    .concat(byState.size > MAX_LISTED ? ['…'] : [])
    .join('; ')
}
