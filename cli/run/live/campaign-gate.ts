// Keeps a campaign over a collected sensor suspended until its nodes have enough readings. Otherwise it would use up its
// attempts, or its rounds and survey, on the first few rows.
import { join } from 'node:path'
import { getProfileDir, READINGS_DIR } from '#crds/device-profile/readings.ts'
import { sanitize } from '#insights/sanitize.ts'
import type { Clock } from '#util/clock.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import { formatList } from '#util/text/shorten.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { getCandidates } from '#simulation/candidates.ts'
import { hasFiles } from '#simulation/fleet/tables.ts'
import type { LivePlan } from './plan.ts'
import { NodeReadings } from './readings.ts'
import { countUpTo, countWithEvents } from './sample-count.ts'
import { getQuorum } from '#crds/federated-round/quorum.ts'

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
/** The pause between progress lines doubles from `first` to `longest`, so that a long wait prints few lines. */
const PRINT_MS = { first: 10_000, longest: 120_000 }
/** How long a quorum waits for the other nodes. */
const STRAGGLER_MS = 30_000
const MAX_LISTED = 4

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
          ? countWithEvents(file, dataset, round.spec.evaluation.holdoutFraction)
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

/** Resolves when the campaign should start, or when the signal aborts. */
export async function waitForReadings(
  { round, readings, others }: Gate,
  options: GateOptions,
): Promise<void> {
  const { minSamples, clock, signal } = options
  const { startDeadlineSeconds } = round.spec
  const quorum = getQuorum(round.spec, readings.size + others)
  const print = (text: string): void => options.print(sanitize(`${round.metadata.name} ${text}`))
  const deadlineMs = clock.monotonic() + startDeadlineSeconds * 1000
  let quorumMs = Infinity
  let printed = { text: '', nextMs: -Infinity }
  let pauseMs = PRINT_MS.first
  while (!signal.aborted) {
    for (const each of readings.values()) await each.update()
    const lacking = [...readings].filter(([, { isEnough }]) => !isEnough)
    if (lacking.length === 0) return
    const nowMs = clock.monotonic()
    const text = formatLacking(lacking)
    const ready = readings.size - lacking.length
    if (ready > 0 && ready + others >= quorum) quorumMs = Math.min(quorumMs, nowMs)
    if (nowMs >= Math.min(deadlineMs, quorumMs + STRAGGLER_MS)) {
      const cause = nowMs >= deadlineMs ? 'startDeadlineSeconds have passed' : 'enough other nodes are ready'
      print(`starts, because ${cause}; ${text}`)
      return
    }
    if (text !== printed.text && nowMs >= printed.nextMs) {
      printed = { text, nextMs: nowMs + pauseMs }
      pauseMs = Math.min(2 * pauseMs, PRINT_MS.longest)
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
