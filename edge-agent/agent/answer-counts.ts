// How the versions of each model answer, as numbers alone: bad answers of all, by metric. They begin when a version is
// loaded, go on when it is loaded again, and end with the process. Nothing of a request or an answer is kept here.
import type { AnswerCount, SwitchRules } from '#federation/wire/generated/tributary.ts'

import type { ModelVersionManifest } from '#federation/artefact/manifest.ts'

import type { Share } from './predictions.ts'
import { type ModelName, keyOf } from './verify.ts'

export type Metric = 'errorRate' | 'latencyP95Seconds' | 'agreement' | 'accuracy'

/** A version is the same one only with the same bytes: an EdgeModel that is made anew begins at version 1 again. */
type Version = Pick<ModelVersionManifest, 'namespace' | 'name' | 'version' | 'model'>

/** What the hub wants to know of a model. */
export type CountingRules = Pick<SwitchRules, 'slowerThanSeconds' | 'comparedPercent' | 'shadowPercent'>

interface VersionCounts {
  readonly version: number
  readonly digest: string
  readonly metrics: Map<Metric, Share>
  /** errorRate since the last healthy stretch. */
  recent: Share
}

interface ModelCounts {
  rules?: CountingRules | undefined
  /** The one that was loaded last comes first. */
  versions: readonly VersionCounts[]
}

/** The loaded version and those before it, one of which the hub may compare it with. */
const KEPT_VERSIONS = 4
const MAXIMUM_REPORTED = 8
/** Fewer requests are too small a sample. */
const RECENT_REQUESTS = 20
const NONE: Share = { bad: 0, total: 0 }

export class AnswerCounts {
  readonly #models = new Map<string, ModelCounts>()
  readonly #now: () => number

  /** @param now milliseconds of a clock that does not jump */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now
  }

  /** What the hub wants to know of this model from now on. Slow answers are counted anew for another limit. */
  follow(model: ModelName, rules: CountingRules | undefined): void {
    const counts = this.#of(model)
    if (rules?.slowerThanSeconds !== counts.rules?.slowerThanSeconds)
      for (const { metrics } of counts.versions) metrics.delete('latencyP95Seconds')
    counts.rules = rules
  }

  rules(model: ModelName): CountingRules | undefined {
    return this.#models.get(keyOf(model))?.rules
  }

  /** This version answers from now on. */
  begin(version: Version): void {
    const counts = this.#of(version)
    const same = counts.versions.find((known) => isSame(known, version))
    const begun = same ?? {
      version: version.version,
      digest: version.model.digest,
      metrics: new Map(),
      recent: NONE,
    }
    const others = counts.versions.filter((known) => known.version !== version.version)
    counts.versions = [begun, ...others].slice(0, KEPT_VERSIONS)
  }

  /** Counts nothing for a version that was forgotten meanwhile. */
  add(version: Version, metric: Metric, { bad, total }: Share): void {
    const counts = this.#find(version)
    if (!counts) return
    const before = counts.metrics.get(metric) ?? NONE
    counts.metrics.set(metric, { bad: before.bad + bad, total: before.total + total })
    if (metric !== 'errorRate') return
    const recent = { bad: counts.recent.bad + bad, total: counts.recent.total + total }
    counts.recent = recent.total >= RECENT_REQUESTS && recent.bad <= recent.total / 2 ? NONE : recent
  }

  of(version: Version, metric: Metric): Share {
    return this.#find(version)?.metrics.get(metric) ?? NONE
  }

  /** The counts of the latest requests, if the version failed most of them. A long healthy past does not hide that. */
  recentFailures(version: Version): Share | undefined {
    const recent = this.#find(version)?.recent
    return recent && recent.total >= RECENT_REQUESTS ? recent : undefined
  }

  restartRecent(version: Version): void {
    const counts = this.#find(version)
    if (counts) counts.recent = NONE
  }

  reset(version: Version): void {
    this.#find(version)?.metrics.clear()
    this.restartRecent(version)
  }

  /** Counts whether an inference was slow, its waiting included. One that fails at once was not fast. */
  async timed<Outcome>(version: Version, infer: () => Promise<Outcome>): Promise<Outcome> {
    const limit = this.rules(version)?.slowerThanSeconds ?? 0
    if (limit === 0) return await infer()
    const start = this.#now()
    let isAnswered = false
    try {
      const outcome = await infer()
      isAnswered = true
      return outcome
    } finally {
      const isSlow = this.#now() - start > limit * 1000
      if (isAnswered || isSlow) this.add(version, 'latencyP95Seconds', { bad: Number(isSlow), total: 1 })
    }
  }

  forget(model: ModelName): void {
    this.#models.delete(keyOf(model))
  }

  /** What the hub is told: nothing unless it has rules for the model. */
  report(model: ModelName): AnswerCount[] {
    const { rules, versions = [] } = this.#models.get(keyOf(model)) ?? {}
    if (!rules) return []
    const counts = versions.flatMap(({ version, metrics }) =>
      [...metrics].map(([metric, share]) => ({ version, metric, ...share })),
    )
    return counts.slice(0, MAXIMUM_REPORTED)
  }

  #find(version: Version): VersionCounts | undefined {
    return this.#models.get(keyOf(version))?.versions.find((known) => isSame(known, version))
  }

  #of(model: ModelName): ModelCounts {
    const counts = this.#models.get(keyOf(model)) ?? { versions: [] }
    this.#models.set(keyOf(model), counts)
    return counts
  }
}

function isSame({ version, digest }: VersionCounts, other: Version): boolean {
  return version === other.version && digest === other.model.digest
}
