// Each sensor has its own broker connection, so it gets each message once and cannot block fail-safe commands.
// Actuators share a connection if they have the same address, Secret and client id.
import { createHash } from 'node:crypto'

import type { SensorState } from '../../store/state.ts'
import { parseTopicTemplate } from '../../topic.ts'
import { MqttConnection, type MqttOptions } from './connection.ts'
import type { Subscription } from './inbox.ts'
import { Receipts } from './receipts.ts'
import { MqttSession } from './session.ts'
import type { MqttSettings } from './settings.ts'
import { type ConnectionsOptions, toReconnectOptions } from '../options.ts'

export interface MqttConnectionsOptions extends ConnectionsOptions {
  /** UID of the DeviceProfile. */
  readonly profile: string
}

export interface Subscriber extends Pick<Subscription, 'wantsRetained' | 'sink' | 'persist' | 'now'> {
  /** Sensor name. */
  readonly name: string
  readonly state: SensorState
  /** Size limit of the sensor's database. */
  readonly maximumBytes: number
  /** Whether {label} in the topic is a placeholder. */
  readonly hasLabel?: boolean
}

type Broker = Omit<MqttSettings, 'topic'>

/** Long enough to survive a node reboot. */
const SESSION_EXPIRY_SECONDS = 3_600
/** Key in a sensor's state. */
const FIRST_PROFILE = 'firstProfile'
const SAME_CLIENT_ID =
  'another connection of the DeviceProfile has the same clientId, so this one uses a generated id: give each its own'

export class MqttConnections {
  readonly #options: MqttConnectionsOptions
  readonly #shared = new Map<string, MqttConnection>()
  /** Address and client id of each connection. */
  readonly #clients = new Set<string>()

  constructor(options: MqttConnectionsOptions) {
    this.#options = options
  }

  subscribe(
    settings: MqttSettings,
    { name, state, maximumBytes, hasLabel = false, ...subscriber }: Subscriber,
  ): MqttConnection {
    const { address, topic, sessionExpirySeconds: expirySeconds = SESSION_EXPIRY_SECONDS } = settings
    const { filter } = parseTopicTemplate(topic, this.#options.node, { hasLabel })
    // A recreated DeviceProfile has a new UID but the same database. Keep the first UID to resume the session.
    const profile = state.restore<string>(FIRST_PROFILE)[0]?.[1] ?? this.#options.profile
    state.set(FIRST_PROFILE, () => profile)
    const identity = this.#assignClientId(settings, `sensor ${name}`, profile)
    const session = new MqttSession(state, { address, clientId: identity.clientId }, filter)
    // Evaluate this lazily, because a connection that is created later may take the old client id.
    const oldClientId = () =>
      this.#clients.has(`${address} ${session.oldClientId}`) ? undefined : session.oldClientId
    const subscription = {
      ...subscriber,
      filter,
      expirySeconds,
      mayFallBack: settings.sessionExpirySeconds === undefined,
      session,
      receipts: new Receipts(state, maximumBytes),
    }
    return this.#open(settings, { ...identity, oldClientId, subscription })
  }

  /** Returns the shared publish-only connection to a broker. */
  getPublisher(broker: Broker): MqttConnection {
    const key = `${broker.address} ${broker.secret ?? ''} ${broker.clientId ?? ''}`
    const connection =
      this.#shared.get(key) ?? this.#open(broker, this.#assignClientId(broker, `actuators ${key}`))
    this.#shared.set(key, connection)
    return connection
  }

  /** Opens a connection that owns the topic's retained message. It is not shared, as a connection has only one will. */
  openAnnouncer(settings: MqttSettings): MqttConnection {
    const { topic } = settings
    return this.#open(settings, {
      ...this.#assignClientId(settings, `announcer ${topic}`),
      clearedTopic: topic,
    })
  }

  /** @param purpose distinguishes connections that belong to the same DeviceProfile */
  #assignClientId(
    { address, clientId: template }: Broker,
    purpose: string,
    profile = this.#options.profile,
  ): { clientId: string; warning?: string } {
    const { node } = this.#options
    // 23 characters, the length that every broker must accept.
    const generated = `tributary-${createHash('sha256').update(`${node} ${profile} ${purpose}`).digest('hex').slice(0, 13)}`
    const preferred = template?.replaceAll('{node}', node) ?? generated
    const isTaken = this.#clients.has(`${address} ${preferred}`)
    const clientId = isTaken ? generated : preferred
    this.#clients.add(`${address} ${clientId}`)
    return { clientId, ...(isTaken && { warning: SAME_CLIENT_ID }) }
  }

  #open(
    broker: Broker,
    own: Pick<MqttOptions, 'clientId' | 'oldClientId' | 'warning' | 'subscription' | 'clearedTopic'>,
  ): MqttConnection {
    const connection = new MqttConnection({ ...toReconnectOptions(broker, this.#options), ...own })
    // Rejects only when the signal aborts.
    connection.run(this.#options.signal).catch(() => {})
    return connection
  }
}
