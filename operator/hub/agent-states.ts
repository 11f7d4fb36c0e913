// What the agents of one model have loaded, in one file on the volume. A crash loses what they said in the last seconds,
// and a hub of an older release does not find the file. Agents say it again as soon as they are connected.
import { join } from 'node:path'
import { z } from 'zod'
import type { AgentState, DriftState, ServedDetails } from '#federation/wire/generated/tributary.ts'
import {
  listDirectory,
  readRecord,
  removeTree,
  writeFileDurably,
} from '#federation/coordinator/store/files.ts'
import { AgentRecord as ReportedRecord } from '#federation/coordinator/store/records.ts'
import { formatVersion } from '#federation/format-version.ts'

const AgentRecord = ReportedRecord.extend({
  formatVersion,
  /** While no version answers, as during a restart of the agent: the one that did before. */
  lastLoaded: z.object({ version: z.number(), digest: z.string() }).optional(),
})
type AgentRecord = z.infer<typeof AgentRecord>

/** Reasons of agents (edge-agent/agent/refusals.ts) that mean that the version itself failed. */
const VERSION_FAILURES = ['ModelUnusable', 'ModelSetAside', 'ModelFailing']

export const isVersionFailure = (reason: string): boolean => VERSION_FAILURES.includes(reason)

/** Below what a record may have. Thousands of agents that all fail with long messages may want more. */
const MAXIMUM_FILE_BYTES = 15 * 1024 * 1024

/** What is known of a serving node's agent. */
export interface AgentView {
  readonly record: AgentRecord | undefined
  readonly isConnected: boolean
  /** The record predates the agent's current connection. */
  readonly isReportStale?: boolean
  /** The record is from the disk, and the agent has not connected to this process. */
  readonly isUnseen?: boolean
  /** Of one that is not connected; absent: it was never heard. */
  readonly silentSinceMs?: number | undefined
  /** Absent: it said nothing to this process yet, or is of an older release. */
  readonly details: ServedDetails | undefined
}

/** By chance alone 1,000 answers differ from others by less than 0.05. */
const DRIFTED = 0.2

const FACTS = ['version', 'digest', 'failureReason', 'failureMessage', 'failedVersion'] as const

export class AgentStates {
  readonly #file: string
  /** Where releases until 9a42cf6 had a file for each agent. */
  readonly #oldFolder: string
  readonly #records = new Map<string, AgentRecord>()
  readonly #details = new Map<string, ServedDetails>()
  readonly #connected = new Set<string>()
  /** Agents that have reported since they were last disconnected. */
  readonly #reported = new Set<string>()
  readonly #unseen = new Set<string>()
  /** Since when agents that are not connected have not been heard by this process. */
  readonly #silentSince = new Map<string, number>()
  #isSaved = true

  /** @param modelDirectory of the model on the volume */
  constructor(modelDirectory: string) {
    this.#file = join(modelDirectory, 'agents.json')
    this.#oldFolder = join(modelDirectory, 'agents')
  }

  /** @param nowMs from then on agents count as silent */
  async load(nowMs: number, servingNodes: ReadonlySet<string>): Promise<void> {
    const records = (await readRecord(this.#file, z.array(AgentRecord))) ?? []
    for (const name of await listDirectory(this.#oldFolder)) {
      this.#isSaved = false
      const record = await readRecord(join(this.#oldFolder, name), AgentRecord)
      if (record) records.push(record)
    }
    // A hub of an older release may have written after this one: the agent's last word counts.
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
    const [record, details] = [this.#records.get(node), this.#details.get(node)]
    return {
      record,
      isConnected: this.#connected.has(node),
      isReportStale: record !== undefined && !this.#reported.has(node),
      isUnseen: this.#unseen.has(node),
      silentSinceMs: this.#silentSince.get(node),
      details,
    }
  }

  /** Returns what is new in a report: agents repeat themselves, and counts alone matter to a rollout only. */
  report(record: AgentRecord, details?: ServedDetails): 'news' | 'counts' | 'nothing' {
    const known = this.#records.get(record.node)
    const isSame = known?.version === record.version && known.digest === record.digest
    const sinceMs = isSame ? (known.sinceMs ?? known.lastReportMs) : record.lastReportMs
    this.#records.set(record.node, { ...record, sinceMs, ...lastLoadedOf(known, record) })
    const wasStale = !this.#reported.has(record.node)
    this.#reported.add(record.node)
    const before = this.#details.get(record.node)
    if (details) this.#details.set(record.node, details)
    const isNews = !known || !FACTS.every((fact) => known[fact] === record[fact])
    if (isNews) this.#isSaved = false
    if (isNews || waitingOf(before) !== waitingOf(details)) return 'news'
    // A retried rollout waits for the first report of a connection, even if it repeats the last one.
    return wasStale || JSON.stringify(before?.counts) !== JSON.stringify(details?.counts)
      ? 'counts'
      : 'nothing'
  }

  /** Returns whether that is new. */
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

  /** Of a node that should not serve the model any more. Should it again, its agent says anew what it has. */
  forget(node: string): void {
    if (this.#records.delete(node)) this.#isSaved = false
    this.#details.delete(node)
    this.#unseen.delete(node)
    this.#reported.delete(node)
    this.#connected.delete(node)
    this.#silentSince.delete(node)
  }

  all(): AgentState[] {
    return [...this.#records.values()].map((record) => {
      const details = this.#details.get(record.node)
      const connected = this.#connected.has(record.node)
      const silentSinceUnixMs = connected ? 0 : (this.#silentSince.get(record.node) ?? 0)
      const { heldSinceUnixMs = 0, preparedVersion = 0 } = details ?? {}
      // Field by field: spreading takes many times as long, for each of thousands of agents.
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
      return state
    })
  }

  /** Nodes that answer with a version, by whether they answer unlike on its first day. */
  drift(digest: string): Pick<DriftState, 'judged' | 'drifted'> {
    const indexes = [...this.#details].flatMap(([node, { drift }]) =>
      drift !== undefined && this.#records.get(node)?.digest === digest ? [drift] : [],
    )
    return { judged: indexes.length, drifted: indexes.filter((index) => index > DRIFTED).length }
  }

  /** Writes what is new. The old folder goes only when the file is on the disk. */
  async save(): Promise<void> {
    if (this.#isSaved) return
    this.#isSaved = true
    try {
      await writeFileDurably(this.#file, asText(this.#records.values()))
      await removeTree(this.#oldFolder)
    } catch (error) {
      this.#isSaved = false
      throw error
    }
  }
}

function lastLoadedOf(known: AgentRecord | undefined, report: AgentRecord): Pick<AgentRecord, 'lastLoaded'> {
  if (!known || report.version > 0 || isVersionFailure(report.failureReason)) return {}
  const { version, digest, lastLoaded } = known
  return { lastLoaded: version > 0 ? { version, digest } : lastLoaded }
}

/** What does not fit is left out. */
function asText(records: Iterable<AgentRecord>): string {
  const texts: string[] = []
  let bytes = 0
  for (const record of records) {
    const text = JSON.stringify(record)
    bytes += Buffer.byteLength(text) + 1
    if (bytes > MAXIMUM_FILE_BYTES) break
    texts.push(text)
  }
  return `[${texts.join(',')}]\n`
}

/** What a version waits for on a node: its owner, or its window. */
function waitingOf(details: ServedDetails | undefined): string {
  return `${details?.heldSinceUnixMs ?? 0} ${details?.preparedVersion ?? 0}`
}
