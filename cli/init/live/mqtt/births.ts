// Finds Sparkplug B senders whose birth message was missed. Only a birth message maps aliases to names and has the
// values that never change. An edge node sends it on connecting, so a node that is already connected needs a rebirth
// request.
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
  /** The names and aliases that each sender has declared. */
  readonly #declared = new Map<string, Set<unknown>>()
  /** Maps each sender that has sent undeclared metrics to the topic for its rebirth request. */
  readonly #missing = new Map<string, string>()

  /** Returns the topic for a rebirth request if the message has undeclared metrics. */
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

  /** Warns of the missing births. */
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

/** Returns the topic for a rebirth request if the filter names one edge node, which may be silent until it is asked. */
export function findNamedNode(filter: string): string | undefined {
  const [, group, node] = /^spBv1\.0\/([^/+#]+)\/[^/]+\/([^/+#]+)/.exec(filter) ?? []
  return group === undefined || node === undefined ? undefined : toRebirthTopic({ group, node })
}

export const noteRequests = (topics: readonly string[]): Remark[] =>
  topics.length > 0 ? [note('births', `init has published a rebirth request to ${formatCells(topics)}`)] : []
