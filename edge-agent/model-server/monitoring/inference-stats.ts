// Counts bad and total inferences per model version and metric, in memory. Stores no request or response data.
import type { AnswerCount, SwitchRules } from '#federation/wire/generated/tributary.ts'

import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import type { BadRatio } from '#answers/outputs/predictions.ts'
import { type ModelName, modelKey } from '../store/verify.ts'

export type Metric = 'errorRate' | 'latencyP95Seconds' | 'agreement' | 'accuracy'

/** Identity includes the digest, because a recreated EdgeModel starts again at version 1. */
type Version = Pick<ModelVersionManifest, 'namespace' | 'name' | 'version' | 'model'>

/** The measurements that the hub requests for a model. */
export type CountingRules = Pick<SwitchRules, 'slowerThanSeconds' | 'comparedPercent' | 'shadowPercent'>

interface VersionCounts {
  readonly version: number
  readonly digest: string
  readonly metrics: Map<Metric, BadRatio>
  /** Error counts of the current window. The window is reset once it has enough requests and most succeeded. */
  recent: BadRatio
}

interface ModelCounts {
  rules?: CountingRules | undefined
  /** Most recently loaded first. */
  versions: readonly VersionCounts[]
}

/** How many versions are tracked: the loaded one and its predecessors, which the hub may use as a baseline. */
const MAX_VERSIONS = 4
const MAX_REPORTED = 8
/** Minimum sample size for evaluating the recent error rate. */
const RECENT_REQUESTS = 20
const NONE: BadRatio = { bad: 0, total: 0 }

export class InferenceStats {
  readonly #models = new Map<string, ModelCounts>()
  readonly #now: () => number

  /** @param now monotonic clock, in milliseconds */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now
  }

  /** A changed latency threshold resets the latency counts. */
  setRules(model: ModelName, rules: CountingRules | undefined): void {
    const counts = this.#getOrCreate(model)
    if (rules?.slowerThanSeconds !== counts.rules?.slowerThanSeconds)
      for (const { metrics } of counts.versions) metrics.delete('latencyP95Seconds')
    counts.rules = rules
  }

  rules(model: ModelName): CountingRules | undefined {
    return this.#models.get(modelKey(model))?.rules
  }

  /** Starts or resumes counting for a version. */
  begin(version: Version): void {
    const counts = this.#getOrCreate(version)
    const same = counts.versions.find((known) => isSame(known, version))
    const entry = same ?? {
      version: version.version,
      digest: version.model.digest,
      metrics: new Map(),
      recent: NONE,
    }
    const others = counts.versions.filter((known) => known.version !== version.version)
    counts.versions = [entry, ...others].slice(0, MAX_VERSIONS)
  }

  /** Ignores a version that is no longer tracked. */
  add(version: Version, metric: Metric, { bad, total }: BadRatio): void {
    const counts = this.#find(version)
    if (!counts) return
    const before = counts.metrics.get(metric) ?? NONE
    counts.metrics.set(metric, { bad: before.bad + bad, total: before.total + total })
    if (metric !== 'errorRate') return
    const recent = { bad: counts.recent.bad + bad, total: counts.recent.total + total }
    counts.recent = recent.total >= RECENT_REQUESTS && recent.bad <= recent.total / 2 ? NONE : recent
  }

  get(version: Version, metric: Metric): BadRatio {
    return this.#find(version)?.metrics.get(metric) ?? NONE
  }

  /** Returns the recent counts if most recent requests failed, even after a long healthy history. */
  recentFailures(version: Version): BadRatio | undefined {
    const recent = this.#find(version)?.recent
    return recent && recent.total >= RECENT_REQUESTS ? recent : undefined
  }

  resetRecent(version: Version): void {
    const counts = this.#find(version)
    if (counts) counts.recent = NONE
  }

  reset(version: Version): void {
    this.#find(version)?.metrics.clear()
    this.resetRecent(version)
  }

  /** Runs an inference and records whether it was slow. Queue time is included. Quick failures are ignored. */
  async measureLatency<Outcome>(version: Version, infer: () => Promise<Outcome>): Promise<Outcome> {
    const limit = this.rules(version)?.slowerThanSeconds ?? 0
    if (limit === 0) return await infer()
    const start = this.#now()
    let didSucceed = false
    try {
      const outcome = await infer()
      didSucceed = true
      return outcome
    } finally {
      const isSlow = this.#now() - start > limit * 1000
      if (didSucceed || isSlow) this.add(version, 'latencyP95Seconds', { bad: Number(isSlow), total: 1 })
    }
  }

  forget(model: ModelName): void {
    this.#models.delete(modelKey(model))
  }

  /** Returns the counts to report to the hub; empty unless the hub set rules for the model. */
  report(model: ModelName): AnswerCount[] {
    const { rules, versions = [] } = this.#models.get(modelKey(model)) ?? {}
    if (!rules) return []
    const counts = versions.flatMap(({ version, metrics }) =>
      [...metrics].map(([metric, ratio]) => ({ version, metric, ...ratio })),
    )
    return counts.slice(0, MAX_REPORTED)
  }

  #find(version: Version): VersionCounts | undefined {
    return this.#models.get(modelKey(version))?.versions.find((known) => isSame(known, version))
  }

  #getOrCreate(model: ModelName): ModelCounts {
    return this.#models.getOrInsertComputed(modelKey(model), () => ({ versions: [] }))
  }
}

function isSame({ version, digest }: VersionCounts, other: Version): boolean {
  return version === other.version && digest === other.model.digest
}
