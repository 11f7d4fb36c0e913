// Schedules uploads of lost versions. Thousands of nodes may store the same file, so it is requested from one node at a
// time. If that upload fails or does not start in time, the next node is tried.
import type { UploadRequest } from '#federation/wire/generated/tributary.ts'
import type { WallClock } from '#util/clock.ts'
import type { StoredVersion } from './inventory.ts'

const MAX_CONCURRENT = 4
const START_TIMEOUT_MS = 30_000
/** Delay before starting over once all nodes have failed. */
const RETRY_DELAY_MS = 30_000

interface Request {
  readonly version: StoredVersion
  readonly serial: number
  /** Infinity once the upload has started, because a running upload has an idle timeout instead. */
  deadlineMs: number
}

interface Attempts {
  readonly failedNodes: Set<string>
  failure: string
  failedAtMs: number
}

/** Keyed by version number, because one version can have several signed manifests. */
const versionKey = ({ key, manifest }: StoredVersion): string => `${key}/${manifest.version}`

export class UploadRequests {
  readonly #clock: WallClock
  readonly #byNode = new Map<string, Request>()
  readonly #attempts = new Map<string, Attempts>()
  #serial = 0

  constructor(clock: WallClock) {
    this.#clock = clock
  }

  /** `wanted` lists the versions to upload, most urgent first. Returns the nodes that have a new request. */
  schedule(wanted: readonly StoredVersion[]): string[] {
    this.#expire(wanted)
    const requested: string[] = []
    for (const version of wanted) {
      if (this.#byNode.size >= MAX_CONCURRENT) break
      const key = versionKey(version)
      if ([...this.#byNode.values()].some((request) => versionKey(request.version) === key)) continue
      const node = [...version.nodes].find((each) => !this.#byNode.has(each) && !this.#hasFailed(key, each))
      if (node === undefined) continue
      const deadlineMs = this.#clock.now() + START_TIMEOUT_MS
      this.#byNode.set(node, { version, serial: (this.#serial += 1), deadlineMs })
      requested.push(node)
    }
    return requested
  }

  getRequest(node: string): UploadRequest | undefined {
    const request = this.#byNode.get(node)
    return request && { manifestDigest: request.version.envelopeDigest, serial: request.serial }
  }

  /** Marks the node's upload as started and returns its version, or undefined if that upload was not requested. */
  start(node: string, envelopeDigest: string): StoredVersion | undefined {
    const request = this.#byNode.get(node)
    if (request?.version.envelopeDigest !== envelopeDigest || request.deadlineMs === Infinity)
      return undefined
    request.deadlineMs = Infinity
    return request.version
  }

  finish(node: string, failure?: string): void {
    const request = this.#byNode.get(node)
    this.#byNode.delete(node)
    if (!request || failure === undefined) return
    const key = versionKey(request.version)
    const failedNodes = (this.#attempts.get(key)?.failedNodes ?? new Set()).add(node)
    this.#attempts.set(key, { failedNodes, failure: `${node}: ${failure}`, failedAtMs: this.#clock.now() })
  }

  lastFailure(version: StoredVersion): string | undefined {
    return this.#attempts.get(versionKey(version))?.failure
  }

  #hasFailed(key: string, node: string): boolean {
    return this.#attempts.get(key)?.failedNodes.has(node) ?? false
  }

  #expire(wanted: readonly StoredVersion[]): void {
    const nowMs = this.#clock.now()
    const keys = new Set(wanted.map(versionKey))
    for (const [node, { version, deadlineMs }] of this.#byNode) {
      if (deadlineMs === Infinity) continue
      if (!keys.has(versionKey(version)) || !version.nodes.has(node)) this.finish(node)
      else if (nowMs >= deadlineMs) this.finish(node, `no upload within ${START_TIMEOUT_MS / 1000} s`)
    }
    const untried = new Set(
      wanted
        .filter((version) => [...version.nodes].some((node) => !this.#hasFailed(versionKey(version), node)))
        .map(versionKey),
    )
    for (const [key, attempts] of this.#attempts) {
      if (!keys.has(key)) this.#attempts.delete(key)
      else if (!untried.has(key) && nowMs >= attempts.failedAtMs + RETRY_DELAY_MS)
        attempts.failedNodes.clear()
    }
  }
}
