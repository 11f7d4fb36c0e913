// The latest report of each collector, by DeviceProfile. In memory only: collectors resend their state on reconnect.
import { checkRelease } from '#federation/releases.ts'
import { sumCounts } from '#federation/wire/reports/data-report.ts'
import type { CollectionState, CollectorProblem, OfferReport } from '#federation/wire/generated/tributary.ts'
import { sumBy } from '#util/sum.ts'
import type { ValidCollectorReport } from './collector-report.ts'
import { countDropped, sumCapped, sumSources } from './collector-totals.ts'
import { type LastReport, LastReports } from './last-reports.ts'
import { summarizeOffers } from './offers.ts'

/** The namespace comes from the pod's token, so a pod cannot report on a profile in another namespace. */
export interface ProfileKey {
  readonly namespace: string
  readonly uid: string
}

const OUTCOMES = ['rows', 'refused', 'late', 'dropped', 'gaps', 'clockSteps'] as const
type Outcome = (typeof OUTCOMES)[number]

type ByReason = Pick<CollectionState, 'skipped' | 'guessed' | 'ignored'>

export interface CollectorView extends LastReport {
  readonly isConnected: boolean
}

interface ReportSummary extends CollectorView {
  /** The stream that sent the report. A node's newer connection replaces its older connection. */
  readonly connection: object
  readonly devices: number
  readonly failSafeDevices: number
  readonly problems: readonly Omit<CollectorProblem, 'node'>[]
  readonly counts: Readonly<Record<Outcome, number>>
  readonly reasons: ByReason
  readonly offers: readonly OfferReport[]
}

const MAX_PROBLEMS = 50

export class Collectors {
  readonly #profiles = new Map<string, Map<string, ReportSummary>>()
  readonly #disconnected = new LastReports()
  readonly #now: () => number

  /** @param now without it, times of contact are unknown */
  constructor(now = () => 0) {
    this.#now = now
  }

  /** Number of connected collectors. */
  get size(): number {
    return sumBy(this.#profiles.values(), (nodes) => nodes.size)
  }

  /** Records a report. Returns true if the operator should be notified. */
  report(profile: ProfileKey, node: string, connection: object, report: ValidCollectorReport): boolean {
    const key = toKey(profile)
    const nodes = this.#profiles.getOrInsertComputed(key, () => new Map<string, ReportSummary>())
    const before = nodes.get(node)
    const summary = {
      connection,
      report,
      isConnected: true,
      lastSeenMs: this.#now(),
      ...summarizeReport(report),
    }
    if (!before) this.#disconnected.delete(`${key}/${node}`)
    nodes.set(node, summary)
    return !before || getChangeKey(before) !== getChangeKey(summary)
  }

  /** Returns false if a newer connection from the node has replaced this connection. */
  disconnect(profile: ProfileKey, node: string, connection: object): boolean {
    const key = toKey(profile)
    const nodes = this.#profiles.get(key)
    const last = nodes?.get(node)
    if (!nodes || last?.connection !== connection) return false
    this.#disconnected.set(`${key}/${node}`, { report: last.report, lastSeenMs: this.#now() })
    nodes.delete(node)
    if (nodes.size === 0) this.#profiles.delete(key)
    return true
  }

  /** By node. */
  listConnected(profile: ProfileKey): ReadonlyMap<string, CollectorView> {
    return this.#profiles.get(toKey(profile)) ?? new Map()
  }

  findDisconnected(profile: ProfileKey, node: string): CollectorView | undefined {
    const last = this.#disconnected.get(`${toKey(profile)}/${node}`)
    return last && { report: last.report, lastSeenMs: last.lastSeenMs, isConnected: false }
  }

  /** Profiles with at least one connected collector. */
  profiles(): ProfileKey[] {
    return [...this.#profiles.keys()].map((key) => {
      const [namespace = '', uid = ''] = key.split('/')
      return { namespace, uid }
    })
  }

  state(profile: ProfileKey): CollectionState {
    const nodes = [...(this.#profiles.get(toKey(profile)) ?? [])]
    // Sorted, so that truncation keeps the same nodes every time.
    const troubled = nodes
      .filter(([, { problems }]) => problems.length > 0)
      .sort(([one], [other]) => (one < other ? -1 : 1))
    return {
      collectors: nodes.length,
      devices: sumBy(nodes, ([, { devices }]) => devices),
      failSafeDevices: sumBy(nodes, ([, { failSafeDevices }]) => failSafeDevices),
      problems: troubled
        .slice(0, MAX_PROBLEMS)
        .flatMap(([node, { problems }]) => problems.map((problem) => ({ node, ...problem })))
        .slice(0, MAX_PROBLEMS),
      troubled: troubled.length,
      ...sumReasons(nodes.map(([, { reasons }]) => reasons)),
      ...(nodes.length > 0 && {
        offers: summarizeOffers(nodes.map(([node, { offers }]) => ({ node, offers }))),
        sources: sumSources(nodes),
      }),
    }
  }

  /** Sums the readings per outcome over the connected collectors. Each collector has counted since it started. */
  counts(): ReadonlyMap<Outcome, number> {
    const all = this.#all()
    return new Map(OUTCOMES.map((outcome) => [outcome, sumBy(all, ({ counts }) => counts[outcome])]))
  }

  /** The totals per reason, summed over all connected collectors. Each collector counts from its own start. */
  reasons(): ByReason {
    return sumReasons(this.#all().map(({ reasons }) => reasons))
  }

  #all(): ReportSummary[] {
    return [...this.#profiles.values()].flatMap((nodes) => [...nodes.values()])
  }
}

const toKey = ({ namespace, uid }: ProfileKey): string => `${namespace}/${uid}`

function summarizeReport({
  sensors,
  actuators,
  offers,
  softwareVersion,
}: ValidCollectorReport): Omit<ReportSummary, 'connection' | keyof CollectorView> {
  const sum = (field: Outcome | 'devices'): number => sumBy(sensors, (sensor) => sensor[field])
  const tooOld = checkRelease('collector', softwareVersion)
  const problems = [...sensors, ...actuators]
    .filter(({ problemReason }) => problemReason !== '')
    .map(({ name, problemReason, problemMessage }) => ({
      source: name,
      reason: problemReason,
      message: problemMessage,
    }))
  return {
    devices: sum('devices'),
    failSafeDevices: sumBy(actuators, ({ failSafe }) => failSafe),
    problems: tooOld ? [{ source: 'collector', ...tooOld }, ...problems] : problems,
    counts: {
      rows: sum('rows'),
      refused: sum('refused'),
      late: sum('late'),
      dropped: sum('dropped'),
      gaps: sum('gaps'),
      clockSteps: sum('clockSteps'),
    },
    reasons: sumReasons([...sensors, ...actuators]),
    offers: offers?.models ?? [],
  }
}

function sumReasons(all: readonly Partial<ByReason>[]): ByReason {
  const sum = (kind: keyof ByReason) => sumCounts(all.map((counts) => counts[kind] ?? {}))
  return { skipped: sum('skipped'), guessed: sum('guessed'), ignored: sum('ignored') }
}

/** Only SourceUnreachable has causes with different remedies. Numbers in a message may change with every report. */
function getCause({ reason, message }: ReportSummary['problems'][number]): string {
  // eslint-disable-next-line tributary/no-message-parsing -- the cause is the error of a protocol's library
  return reason === 'SourceUnreachable' ? message.replaceAll(/\d+/g, '') : ''
}

/** A change in this key notifies the operator. The key changes with a problem's cause, and when a counter doubles. */
function getChangeKey({ devices, problems, reasons, offers, report }: ReportSummary): string {
  const magnitudes = Object.values(reasons).map((counts) =>
    Object.entries(counts).map(([reason, count]) => [reason, Math.floor(Math.log2(count))]),
  )
  return JSON.stringify([
    devices,
    report.actuators.map(({ name, failSafe }) => [name, failSafe]),
    report.sensors.map(({ name }) => name),
    Math.floor(Math.log2(sumCapped(report.sensors, countDropped))),
    problems.map((problem) => [problem.source, problem.reason, getCause(problem)]),
    magnitudes,
    offers,
  ])
}
