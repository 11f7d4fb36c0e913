// Finds Sparkplug B senders whose birth message init has missed. That message names the metrics, which later messages
// identify by numeric aliases, and it alone has the values that never change. A sender publishes it only when it
// connects or receives a "rebirth request".
import { decodePayload } from '#edge-agent/collector/payloads/sparkplug-protobuf.ts'
import {
  isSparkplugTopic,
  parseSparkplugTopic,
  toRebirthTopic,
} from '#edge-agent/collector/payloads/sparkplug.ts'
import type { ReceivedMessage } from '#edge-agent/collector/sources/source.ts'
import { tryCall } from '#util/attempt.ts'
import { formatCells } from '../../columns/profile.ts'
import { note, type Remark, warn } from '../../decisions.ts'
import { matchesBirths } from '../address.ts'

export class BirthTracker {
  /** For each sender, the metric names and aliases in its birth message. */
  readonly #declared = new Map<string, Set<unknown>>()
  /** For each sender whose birth message is missing, the topic on which to request it again. */
  readonly #missing = new Map<string, string>()

  /** Tracks a message. If no birth message has declared one of its metrics, returns the topic for a rebirth request. */
  take({ topic, payload }: ReceivedMessage): string | undefined {
    const address = isSparkplugTopic(topic) ? tryCall(() => parseSparkplugTopic(topic)) : undefined
    const metrics = address && tryCall(() => decodePayload(payload).metrics)
    if (!metrics || address.kind === 'DEATH') return undefined
    if (address.kind === 'BIRTH') {
      this.#declared.set(address.key, new Set(metrics.flatMap(({ name, alias }) => [name, alias])))
      this.#missing.delete(address.key)
    }
    const declared = this.#declared.get(address.key)
    if (metrics.every(({ name = '', alias }) => declared?.has(name === '' ? alias : name))) return undefined
    this.#missing.set(address.key, toRebirthTopic(address))
    return toRebirthTopic(address)
  }

  /** Returns a warning if birth messages are missing. `isRequested` is true if the user passed `--rebirth`. */
  explain(filter: string, isRequested: boolean): Remark | undefined {
    if (this.#missing.size === 0) return undefined
    const topics = formatCells([...new Set(this.#missing.values())])
    const remedy = isRequested
      ? `the rebirth request had no effect: check that the login may publish to ${topics}, or restart the edge nodes while init listens`
      : `add --rebirth, which publishes a rebirth request to ${topics}, or restart the edge nodes while init listens`
    return warn(
      'births',
      `no Sparkplug birth message has declared the metrics that came from ${formatCells([...this.#missing.keys()])}`,
      {
        choice: 'init lacks those that have only an alias, and those that did not change',
        flag: matchesBirths(filter) ? remedy : 'the topic excludes births: use spBv1.0/GROUP/# and --rebirth',
      },
    )
  }
}

/** Returns the rebirth topic of the edge node that `filter` names, if any. That node may send nothing until asked. */
export function findNamedNode(filter: string): string | undefined {
  const [, group, node] = /^spBv1\.0\/([^/+#]+)\/[^/]+\/([^/+#]+)/.exec(filter) ?? []
  return group === undefined || node === undefined ? undefined : toRebirthTopic({ group, node })
}

export const noteRequests = (topics: readonly string[]): Remark[] =>
  topics.length > 0 ? [note('births', `init has published a rebirth request to ${formatCells(topics)}`)] : []
