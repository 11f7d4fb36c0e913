// Decodes Sparkplug B. A sender starts its session with a birth message, which declares the aliases and datatypes of
// its metrics, and ends it with a death message. If we miss the birth, we skip the data that we cannot decode, and ask
// the sender to repeat the birth.
import { LruMap } from '#util/lru-map.ts'
import { MARKED_BAD, PayloadError } from './fields.ts'
import type { DecoderContext, Entry, Message } from './decoder.ts'
import { type NamedValue, groupByTime, getSelectedNames } from './named-values.ts'
import { type Metric, type Payload, decodePayload, encodeRebirthRequest } from './sparkplug-protobuf.ts'

const NAMESPACE = 'spBv1.0'
const TOPIC =
  /^spBv1\.0\/([^/]{1,256})\/(?:N(BIRTH|DATA|DEATH)\/([^/]{1,256})|D(BIRTH|DATA|DEATH)\/([^/]{1,256})\/([^/]{1,256}))$/
const OTHER_TOPIC = /^spBv1\.0\/(?:STATE\/|[^/]+\/[ND]CMD\/)/
/** Matches filters that cover all messages of an edge node. Narrower filters always see sequence gaps. */
const WHOLE_NODE = /^spBv1\.0\/(?:[^/]+\/(?:\+\/(?:[^/]+\/)?)?)?#$/
/** With `device: sparkplugId`, the device name is GROUP:NODE or GROUP:NODE:DEVICE. */
const ID_FIELD = 'sparkplugId'
const REBIRTH_INTERVAL_MS = 30_000
/** Bit width by datatype code, Int8 to Int64. */
const SIGNED_BITS: Record<number, number> = { 1: 8, 2: 16, 3: 32, 4: 64 }
const CONFLICT = `several Sparkplug edge nodes or devices: set device to ${ID_FIELD}`

interface Address {
  readonly kind: string
  readonly group: string
  readonly node: string
  readonly device: string | undefined
  readonly nodeKey: string
  readonly key: string
}

/** State of an edge node between its NBIRTH and NDEATH. */
interface Session {
  readonly bdSeq: Metric['value']
  seq: number | undefined
  /** True if we received this session's NBIRTH. */
  readonly isBorn: boolean
  connection: Message['connection']
  /** The names of the metrics that we have read in this session. They become stale when it ends. */
  readonly sent: Set<string>
}

/** Stores only the metrics that the sensor selects, so that a device cannot exhaust memory. */
interface Birth {
  readonly session: Session
  readonly names: ReadonlyMap<bigint | undefined, string>
  readonly datatypes: ReadonlyMap<string, number | undefined>
}

type NamedMetric = Metric & { name: string }

export function isSparkplugTopic(topic: string): boolean {
  return topic.startsWith(`${NAMESPACE}/`)
}

export class SparkplugDecoder {
  readonly #context: DecoderContext
  readonly #selected: ReadonlySet<string>
  /** The names of the selected metrics, and of the templates that may contain those metrics. */
  readonly #prefixes: ReadonlySet<string>
  readonly #seesWholeNodes: boolean
  /**
   * Whether we can ask an edge node to repeat its births. If so, we discard its session whenever a message is lost,
   * because that message may have been a birth or a death.
   */
  readonly #canRecover: boolean
  readonly #sessions = new LruMap<Session>()
  readonly #births = new LruMap<Birth>()
  /** The devices whose values must be marked as stale when their edge node dies, by `Address.key`. */
  readonly #devices = new LruMap<Address>()
  readonly #requestedMs = new LruMap<number>()

  constructor(context: DecoderContext) {
    this.#context = context
    this.#selected = getSelectedNames(context.sensor)
    this.#seesWholeNodes = WHOLE_NODE.test(context.sensor.mqtt?.topic ?? '')
    this.#canRecover = this.#seesWholeNodes && context.sensor.requestRebirth !== false
    const listPrefixes = (name: string) =>
      name.split('/').map((_, last, parts) => parts.slice(0, last + 1).join('/'))
    this.#prefixes = new Set([...this.#selected].flatMap(listPrefixes))
  }

  decode(message: Message): Entry[] {
    const address = parseSparkplugTopic(message.topic)
    const payload = decodePayload(message.payload)
    const known = this.#sessions.get(address.nodeKey)
    if (address.kind === 'DEATH' && address.device === undefined) {
      // The broker may deliver an old connection's will message after the new connection's birth.
      const isOld = known?.bdSeq !== undefined && known.bdSeq !== getBdSeq(payload)
      return isOld ? [] : this.#endSession(address, known)
    }
    const isLost = known && !isNodeBirth(address) && this.#countLoss(known, payload, message)
    const ended = isLost && this.#canRecover ? this.#endSession(address, known) : []
    const session = this.#advanceSession(address, payload, message)
    if (address.kind !== 'DATA') ended.push(...this.#replaceBirth(address, payload, session, known))
    return address.kind === 'DEATH' ? ended : this.#readEntries(address, payload, session, { message, ended })
  }

  /** Handles a birth, or a device's death. Metrics that the sender no longer has are returned as stale entries. */
  #replaceBirth(address: Address, payload: Payload, session: Session, previous?: Session): Entry[] {
    const declared = this.#births.get(address.key)?.datatypes.keys()
    const birth = address.kind === 'BIRTH' ? this.#readBirth(payload, session) : undefined
    if (birth) this.#births.set(address.key, birth)
    else this.#births.delete(address.key)
    // An NBIRTH also invalidates the metrics of the edge node's devices, until their own births declare them again.
    const held = isNodeBirth(address) && this.#seesWholeNodes ? previous?.sent : declared
    return this.#toDeathEntries([address], held, birth)
  }

  #readEntries(
    address: Address,
    payload: Payload,
    session: Session,
    { message, ended }: { message: Message; ended: Entry[] },
  ): Entry[] {
    if (address.device !== undefined) this.#devices.set(address.key, address)
    const values = this.#readValues(payload, address, session)
    if (values) {
      for (const { name } of values) session.sent.add(name)
      return [...ended, ...groupByTime(values, ID_FIELD)]
    }
    this.#requestRebirth(address, message)
    const remedy =
      this.#context.sensor.requestRebirth === false
        ? 'rebirth requests are turned off'
        : `${this.#seesWholeNodes ? '' : 'the topic must match births too, and '}the edge node must answer rebirth requests`
    const detail = `Sparkplug data arrived without its birth message: ${remedy}`
    if (ended.length === 0) throw new PayloadError(detail, 'unknownAlias')
    this.#context.skip('unknownAlias', detail)
    return ended
  }

  #endSession(address: Address, session: Session | undefined): Entry[] {
    this.#sessions.delete(address.nodeKey)
    const devices = [...this.#devices.values()].filter(({ nodeKey }) => nodeKey === address.nodeKey)
    for (const { key } of devices) this.#devices.delete(key)
    const node = { ...address, key: address.nodeKey }
    return this.#toDeathEntries([node, ...(this.#hasOwnRows ? devices : [])], session?.sent)
  }

  /** Whether each Sparkplug edge node and device gets its own rows, instead of filling some columns of a shared row. */
  get #hasOwnRows(): boolean {
    return this.#context.sensor.device === ID_FIELD
  }

  /** Returns entries that mark the dead senders' metrics as stale, as the Sparkplug specification requires. */
  #toDeathEntries(dead: readonly Address[], declared: Iterable<string> = [], except?: Birth): Entry[] {
    const names = [...(this.#hasOwnRows ? this.#selected : declared)].filter(
      (name) => !except?.datatypes.has(name),
    )
    if (names.length === 0) return []
    const fields = Object.fromEntries(names.map((name) => [name, null]))
    return dead.map((address) => ({
      content: { ...fields, [ID_FIELD]: toSparkplugId(address) },
      isDeath: true,
    }))
  }

  #advanceSession(address: Address, payload: Payload, message: Message): Session {
    const isBorn = isNodeBirth(address)
    const known = isBorn ? undefined : this.#sessions.get(address.nodeKey)
    const bdSeq = isBorn ? getBdSeq(payload) : undefined
    const session = known ?? { bdSeq, isBorn, seq: undefined, connection: undefined, sent: new Set<string>() }
    session.seq = payload.seq
    session.connection = message.connection
    this.#sessions.set(address.nodeKey, session)
    // Request the missed birth even if we can decode the data: a metric that never changes is sent only in the birth.
    if (!session.isBorn && this.#canRecover) this.#requestRebirth(address, message)
    return session
  }

  /** Returns whether messages may have been lost: after a gap in `seq`, or after a reconnect, which can hide a gap. */
  #countLoss({ seq: previous, connection }: Session, { seq }: Payload, message: Message): boolean {
    if (!this.#seesWholeNodes) return false
    const isGap = previous !== undefined && seq !== undefined && seq !== (previous + 1) % 256
    if (isGap)
      this.#context.skip(
        'sequenceGap',
        'Sparkplug messages were lost or reordered before they reached the collector',
      )
    return isGap || connection !== message.connection
  }

  #readBirth({ metrics }: Payload, session: Session): Birth {
    const aliases = new Map<string, bigint>()
    for (const { name = '', alias } of metrics) {
      if (alias !== undefined && this.#prefixes.has(name)) aliases.set(name, alias)
    }
    const leaves = metrics.flatMap((metric) => this.#select(metric, metric.name))
    return {
      session,
      names: new Map([...aliases].map(([name, alias]) => [alias, name])),
      datatypes: new Map(leaves.map(({ name, datatype }) => [name, datatype])),
    }
  }

  /** Returns the metric if it is selected. For a template, returns the selected members as TEMPLATE/MEMBER. */
  #select(metric: Metric, name: string | undefined): NamedMetric[] {
    if (name === undefined || !this.#prefixes.has(name)) return []
    const { members, value: _value, datatype: _datatype, ...inherited } = metric
    if (!members) return this.#selected.has(name) ? [{ ...metric, name }] : []
    return members.flatMap((member) =>
      this.#select({ ...inherited, ...member }, `${name}/${member.name ?? ''}`),
    )
  }

  /** Returns undefined if the values cannot be interpreted without a birth message. */
  #readValues(payload: Payload, address: Address, session: Session): NamedValue[] | undefined {
    const latest = this.#births.get(address.key)
    const birth = latest?.session === session ? latest : undefined
    // If we missed this session's birth, take the datatypes from an older birth. Unlike aliases, they rarely change.
    const datatypes = (session.isBorn ? birth : latest)?.datatypes
    // Some encoders send an empty name along with an alias.
    const resolveName = ({ name = '', alias }: Metric) => (name === '' ? birth?.names.get(alias) : name)
    const metrics = payload.metrics.flatMap((metric) => this.#select(metric, resolveName(metric)))
    const lacksType = ({ name, value, datatype }: NamedMetric) =>
      typeof value === 'bigint' && datatype === undefined && !datatypes?.has(name)
    if (metrics.some(lacksType) || (!birth && payload.metrics.some(({ name }) => !name))) return undefined
    return metrics.map((metric) => ({
      name: metric.name,
      value: getMetricValue(
        metric,
        birth?.datatypes.get(metric.name) ?? metric.datatype ?? datatypes?.get(metric.name),
      ),
      timeMs: getMetricTime(metric, payload, address),
      origin: { id: address.key, conflict: CONFLICT },
      group: toSparkplugId(address),
    }))
  }

  #requestRebirth(address: Address, { reply, arrivedMs }: Message): void {
    const { nodeKey } = address
    const sinceMs = Math.abs(arrivedMs - (this.#requestedMs.get(nodeKey) ?? -Infinity))
    if (this.#context.sensor.requestRebirth === false || sinceMs < REBIRTH_INTERVAL_MS) return
    this.#requestedMs.set(nodeKey, arrivedMs)
    reply?.(toRebirthTopic(address), encodeRebirthRequest(arrivedMs))
  }
}

export function toRebirthTopic({ group, node }: Pick<Address, 'group' | 'node'>): string {
  return `${NAMESPACE}/${group}/NCMD/${node}`
}

/** Throws PayloadError unless the topic belongs to a birth, data or death message. */
export function parseSparkplugTopic(topic: string): Address {
  const match = TOPIC.exec(topic)
  if (!match) {
    if (OTHER_TOPIC.test(topic))
      throw new PayloadError('message is a Sparkplug command or host state', 'unrelatedMessage')
    throw new PayloadError(`topic is not ${NAMESPACE}/GROUP/TYPE/NODE or ${NAMESPACE}/GROUP/TYPE/NODE/DEVICE`)
  }
  const [, group = '', nodeKind, ownNode, kind = nodeKind ?? '', node = ownNode ?? '', device] = match
  const nodeKey = `${group}/${node}`
  return { kind, group, node, device, nodeKey, key: device === undefined ? nodeKey : `${nodeKey}/${device}` }
}

function isNodeBirth({ kind, device }: Address): boolean {
  return kind === 'BIRTH' && device === undefined
}

function toSparkplugId({ key }: Address): string {
  return key.replaceAll('/', ':')
}

function getBdSeq({ metrics }: Payload): Metric['value'] {
  return metrics.find(({ name }) => name === 'bdSeq')?.value
}

function getMetricValue(
  { value, isNull, hasBadQuality, isHistorical, timeMs }: Metric,
  datatype = 0,
): unknown {
  if (isNull) return null
  if (hasBadQuality) return MARKED_BAD
  // A historical value without a timestamp would be mistaken for a current one.
  if (isHistorical && !timeMs) return NaN
  const bits = SIGNED_BITS[datatype]
  return typeof value === 'bigint' && bits !== undefined ? BigInt.asIntN(bits, value) : (value ?? NaN)
}

/** A birth's values are current, even if their timestamps are old. Encoders write 0 for "no timestamp". */
function getMetricTime(metric: Metric, payload: Payload, { kind }: Address): number | undefined {
  const times = kind === 'BIRTH' && !metric.isHistorical ? [payload.timeMs] : [metric.timeMs, payload.timeMs]
  return times.find((timeMs) => timeMs !== undefined && timeMs > 0)
}
