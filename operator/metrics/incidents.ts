// Remembers rollbacks and data loss. A status may show either only for seconds, which a scrape would miss.
import type { ReadonlyCache } from '../kube/cache.ts'
import type { Key } from '../kube/types.ts'
import { toKey } from '../kube/types.ts'
import type { EdgeModelResource } from '../runtime/custom-resources.ts'
import { getReadyReason } from './labels.ts'

export interface Rollback {
  readonly seconds: number
  readonly labels: { readonly version: string; readonly reason: string; readonly gate: string }
}

export class Incidents {
  readonly #rollbacks = new Map<Key, Rollback>()
  #dataLostSeconds: number | undefined

  constructor(models: ReadonlyCache<EdgeModelResource>, nowSeconds: () => number) {
    models.subscribe((change) => {
      if (change.type === 'deleted') this.#rollbacks.delete(change.key)
      const labels = change.type === 'modified' ? findRejection(change.previous, change.object) : undefined
      if (labels) this.#rollbacks.set(change.key, { seconds: nowSeconds(), labels })
      if (getReadyReason(change.object) === 'HubDataLost') this.#dataLostSeconds = nowSeconds()
    })
  }

  /** When a model's status last changed while it had the reason HubDataLost. */
  get dataLostSeconds(): number | undefined {
    return this.#dataLostSeconds
  }

  findRollback(model: EdgeModelResource): Rollback | undefined {
    return this.#rollbacks.get(toKey(model.metadata))
  }
}

function findRejection(before: EdgeModelResource, after: EdgeModelResource): Rollback['labels'] | undefined {
  const previous = before.status?.rollout
  const current = after.status?.rollout
  // A rollout status that appears with rejections was restored; they are not new.
  if (!previous || !current) return undefined
  const known = new Set([...(previous.refusedVersions ?? []), ...listRequestedRejections(after)])
  const version = current.refusedVersions?.findLast((each) => !known.has(each))
  if (version === undefined) return undefined
  const { gate = '' } = current.rejection ?? {}
  return { version: String(version), reason: gate === '' ? 'NodesFailed' : 'GateFailed', gate }
}

function listRequestedRejections({ spec }: EdgeModelResource): number[] {
  const { abort, reject } = spec.rollout ?? {}
  return [
    ...(abort ? [abort.version] : []),
    ...(reject?.versions ?? []),
    ...(spec.recovery?.skipVersions ?? []),
  ]
}
