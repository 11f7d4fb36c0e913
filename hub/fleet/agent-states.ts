// Tracks which version of a model each agent has loaded, and persists this in one file. A crash loses the last seconds
// of reports. That is harmless, because agents report again on reconnect.
import { join } from 'node:path'
import * as z from 'zod'
import { AgentState, type DriftState, type ServedDetails } from '#federation/wire/generated/tributary.ts'
import { listDirectory, readRecord, removeTree, writeFileDurably } from '#util/files/records.ts'
import { formatVersion } from '#util/files/format-version.ts'

/** An agent's last report about a model. */
const ReportedRecord = z.object({
  node: z.string(),
  version: z.number(),
  digest: z.string(),
  failureReason: z.string(),
  failureMessage: z.string(),
  failedVersion: z.number(),
  lastReportMs: z.number(),
  /** When the agent began serving this version. */
  sinceMs: z.number().optional(),
})

const AgentRecord = ReportedRecord.extend({
  formatVersion,
  /** The previously loaded version. Set while no version is loaded, for example during an agent restart. */
  lastLoaded: z.object({ version: z.number(), digest: z.string() }).optional(),
  /** Persisted, so that a disconnected node still counts as personalized after a hub restart. */
  personal: z.object({ round: z.number(), reason: z.string(), message: z.string() }).optional(),
  /** Absent if the loaded version computes on one thread. */
  threads: z.number().optional(),
  /** Downloaded, but not yet served. Persisted, because the node may switch to it while it is disconnected. */
  preparedVersion: z.number().optional(),
})
type AgentRecord = z.infer<typeof AgentRecord>

/** Agent failure reasons that indicate a faulty version rather than a faulty node. */
const VERSION_FAILURES = ['ModelUnusable', 'ModelSetAside', 'ModelFailing', 'WeightsInvalid']

export const isVersionFailure = (reason: string): boolean => VERSION_FAILURES.includes(reason)

/** This stays below the size limit of a record file, which thousands of long failure messages could exceed. */
const MAX_FILE_BYTES = 15 * 1024 * 1024

export interface AgentView {
  readonly record: AgentRecord | undefined
  readonly isConnected: boolean
  /** The record predates the agent's current connection. */
  readonly isReportStale?: boolean
  /** The record was loaded from disk, and the agent has not connected to this hub process yet. */
  readonly isUnseen?: boolean
  /** When a disconnected agent was last seen. Undefined if the agent has never been seen. */
  readonly silentSinceMs?: number | undefined
  /** The candidate version, once it is known to have reached the agent; see `#confirmReceipt` in distribution.ts. */
  readonly receivedVersion?: number | undefined
  /** The last version that the agent has reported as faulty to this process. */
  readonly lastFailedVersion?: number | undefined
  /** Undefined if the agent has not reported to this hub process yet. */
  readonly details: ServedDetails | undefined
}

/** The default of the index above which a node counts as drifted. Sampling noise over 1,000 predictions stays below 0.05. */
const DRIFT_THRESHOLD = 0.2

export const hasDrifted = (index = 0, limit = DRIFT_THRESHOLD): boolean => index > limit

const COMPARED_FIELDS = [
  'version',
  'digest',
  'failureReason',
  'failureMessage',
  'failedVersion',
  'threads',
  'preparedVersion',
] as const

export class AgentStates {
  readonly #file: string
  /** Legacy layout with one file per agent, used up to release 9a42cf6. */
  readonly #legacyDir: string
  readonly #records = new Map<string, AgentRecord>()
  readonly #details = new Map<string, ServedDetails>()
  readonly #connected = new Set<string>()
  /** Agents that have reported since their last disconnect. */
  readonly #reported = new Set<string>()
  readonly #unseen = new Set<string>()
  /** When each agent last connected or disconnected, or when this process loaded its record. */
  readonly #silentSince = new Map<string, number>()
  readonly #received = new Map<string, number | undefined>()
  readonly #lastFailed = new Map<string, number>()
  #isSaved = true

  constructor(modelDirectory: string) {
    this.#file = join(modelDirectory, 'agents.json')
    this.#legacyDir = join(modelDirectory, 'agents')
  }

  /** The loaded agents are treated as disconnected since `nowMs`. */
  async load(nowMs: number, servingNodes: ReadonlySet<string>): Promise<void> {
    const records = (await readRecord(this.#file, z.array(AgentRecord))) ?? []
    for (const name of await listDirectory(this.#legacyDir)) {
      this.#isSaved = false
      const record = await readRecord(join(this.#legacyDir, name), AgentRecord)
      if (record) records.push(record)
    }
    // An older hub may have written the legacy files after agents.json, so the newest report wins.
    for (const record of records.sort((a, b) => a.lastReportMs - b.lastReportMs)) {
      if (!servingNodes.has(record.node)) continue
      this.#records.set(record.node, record)
      this.#silentSince.set(record.node, nowMs)
      this.#unseen.add(record.node)
    }
  }

  get isSaved(): boolean {
    return this.#isSaved
  }

  of(node: string): AgentView {
    const record = this.#records.get(node)
    const details = this.#details.get(node)
    return {
      record,
      isConnected: this.#connected.has(node),
      isReportStale: record !== undefined && !this.#reported.has(node),
      isUnseen: this.#unseen.has(node),
      silentSinceMs: this.#silentSince.get(node),
      lastFailedVersion: this.#lastFailed.get(node),
      receivedVersion: this.#received.get(node),
      details,
    }
  }

  /** Records a report. Returns 'news' if the state changed, 'counts' if only a rollout is affected, else 'nothing'. */
  report(record: AgentRecord, details?: ServedDetails): 'news' | 'counts' | 'nothing' {
    const previous = this.#records.get(record.node)
    const isSame = previous?.version === record.version && previous.digest === record.digest
    const sinceMs = isSame ? (previous.sinceMs ?? previous.lastReportMs) : record.lastReportMs
    const reported = pickPersistedDetails(details)
    const carried = carryLastLoaded(previous, record)
    this.#records.set(record.node, { ...record, sinceMs, ...carried, ...reported })
    if (isVersionFailure(record.failureReason)) this.#lastFailed.set(record.node, record.failedVersion)
    const wasStale = !this.#reported.has(record.node)
    this.#reported.add(record.node)
    const before = this.#details.get(record.node)
    if (details) this.#details.set(record.node, details)
    const hasChanged = !isSameReport(previous, { ...record, ...reported })
    if (hasChanged) this.#isSaved = false
    if (hasChanged || getWaitKey(before) !== getWaitKey(details)) return 'news'
    // Signal a connection's first report even if it is a duplicate, because a retried rollout waits for it.
    return wasStale || JSON.stringify(before?.counts) !== JSON.stringify(details?.counts)
      ? 'counts'
      : 'nothing'
  }

  /** Returns true if the connection state changed. */
  setConnected(node: string, connected: boolean, nowMs: number): boolean {
    if (this.#connected.has(node) === connected) return false
    this.#unseen.delete(node)
    if (connected) this.#connected.add(node)
    else {
      this.#connected.delete(node)
      this.#reported.delete(node)
    }
    this.#silentSince.set(node, nowMs)
    return true
  }

  /** Returns true if the version changed. */
  setReceived(node: string, version: number | undefined): boolean {
    if (this.#received.get(node) === version) return false
    this.#received.set(node, version)
    return true
  }

  /** Drops a node that no longer serves the model. If the node is added back, its agent reports again. */
  forget(node: string): void {
    if (this.#records.delete(node)) this.#isSaved = false
    this.#details.delete(node)
    this.#unseen.delete(node)
    this.#reported.delete(node)
    this.#connected.delete(node)
    this.#silentSince.delete(node)
    this.#received.delete(node)
    this.#lastFailed.delete(node)
  }

  all(): AgentState[] {
    return [...this.#records.values()].map((record) => {
      const details = this.#details.get(record.node)
      const connected = this.#connected.has(record.node)
      const silentSinceUnixMs = connected ? 0 : (this.#silentSince.get(record.node) ?? 0)
      const { heldSinceUnixMs = 0, preparedVersion = 0 } = details ?? {}
      // Copied field by field: object spread is many times slower, and this runs for thousands of agents.
      const { node, version, digest, failureReason, failureMessage, failedVersion } = record
      const state: AgentState = {
        node,
        version,
        digest,
        failureReason,
        failureMessage,
        failedVersion,
        lastReportUnixMs: record.lastReportMs,
        connected,
        silentSinceUnixMs,
      }
      if (heldSinceUnixMs > 0) state.heldSinceUnixMs = heldSinceUnixMs
      if (preparedVersion > 0) state.preparedVersion = preparedVersion
      if (record.personal) state.personal = record.personal
      if (record.threads) state.threads = record.threads
      return state
    })
  }

  /** Lists the connected agents that have not reported yet, so that the status does not show them as missing. */
  listUnreported(): AgentState[] {
    const nodes = [...this.#connected].filter((node) => !this.#records.has(node))
    return nodes.map((node) => AgentState.fromPartial({ node, connected: true }))
  }

  /** Counts the nodes that report drift since this version's first period, and how many are above the limit. */
  drift(digest: string, limit?: number): Pick<DriftState, 'judged' | 'drifted'> {
    const indexes = [...this.#details].flatMap(([node, { drift }]) =>
      drift !== undefined && this.#records.get(node)?.digest === digest ? [drift] : [],
    )
    return { judged: indexes.length, drifted: indexes.filter((index) => hasDrifted(index, limit)).length }
  }

  /** Persists pending changes. The legacy directory is removed only after the new file is durable. */
  async save(): Promise<void> {
    if (this.#isSaved) return
    this.#isSaved = true
    try {
      await writeFileDurably(this.#file, serializeRecords(this.#records.values()))
      await removeTree(this.#legacyDir)
    } catch (error) {
      this.#isSaved = false
      throw error
    }
  }
}

function pickPersistedDetails(
  details: ServedDetails | undefined,
): Pick<AgentRecord, 'personal' | 'threads' | 'preparedVersion'> {
  const { personal, threads, preparedVersion = 0 } = details ?? {}
  return {
    ...(personal && { personal }),
    ...(threads !== undefined && { threads }),
    ...(preparedVersion > 0 && { preparedVersion }),
  }
}

function isSameReport(previous: AgentRecord | undefined, record: AgentRecord): boolean {
  if (!previous || !COMPARED_FIELDS.every((field) => previous[field] === record[field])) return false
  return (['round', 'reason', 'message'] as const).every(
    (field) => previous.personal?.[field] === record.personal?.[field],
  )
}

function carryLastLoaded(
  previous: AgentRecord | undefined,
  report: AgentRecord,
): Pick<AgentRecord, 'lastLoaded'> {
  if (!previous || report.version > 0 || isVersionFailure(report.failureReason)) return {}
  const { version, digest, lastLoaded } = previous
  return { lastLoaded: version > 0 ? { version, digest } : lastLoaded }
}

/** Records beyond MAX_FILE_BYTES are dropped. */
function serializeRecords(records: Iterable<AgentRecord>): string {
  const texts: string[] = []
  let bytes = 0
  for (const record of records) {
    const text = JSON.stringify(record)
    bytes += Buffer.byteLength(text) + 1
    if (bytes > MAX_FILE_BYTES) break
    texts.push(text)
  }
  return `[${texts.join(',')}]\n`
}

/** This key changes when a local override or a rollout window starts or stops delaying a node's version. */
function getWaitKey(details: ServedDetails | undefined): string {
  return `${details?.heldSinceUnixMs ?? 0} ${details?.preparedVersion ?? 0}`
}
