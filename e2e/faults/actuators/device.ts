// A simulated MQTT device: publishes a level, applies commands, and records when its state changes.
import { type MqttClient, connect } from 'mqtt'

export interface DeviceOptions {
  readonly name: string
  readonly address: string
  /** Uses a persistent session, so the broker queues commands while the device is offline. */
  readonly isPersistent: boolean
  /** Buffers readings while offline and sends them after reconnecting. */
  readonly hasBacklog: boolean
  readonly reconnectMs: number
}

export const READING_MS = 500

export class Device {
  readonly changes: { readonly atMs: number; readonly state: string }[] = []
  /** The value to publish; undefined stops publishing. */
  level: number | undefined = 9
  /** Time of the last subscription. */
  connectedMs = 0
  sentMs = 0
  readonly #options: DeviceOptions
  readonly #backlog: string[] = []
  readonly #timer: NodeJS.Timeout
  #client: MqttClient | undefined
  #isSubscribed = false

  constructor(options: DeviceOptions) {
    this.#options = options
    this.#timer = setInterval(() => {
      this.#measure()
    }, READING_MS)
    this.connect()
  }

  get state(): string | undefined {
    return this.changes.at(-1)?.state
  }

  get isConnected(): boolean {
    return this.#isSubscribed && this.#client?.connected === true
  }

  connect(): void {
    const { name, address, isPersistent, reconnectMs } = this.#options
    const client = connect(address, {
      clientId: name,
      protocolVersion: 5,
      clean: !isPersistent,
      reconnectPeriod: reconnectMs,
      resubscribe: false,
      properties: { sessionExpiryInterval: isPersistent ? 3600 : 0 },
    })
    this.#client = client
    client.on('error', () => {})
    client.on('connect', () => {
      this.#isSubscribed = false
      client.subscribe(`plant/${name}/set`, { qos: 1 }, (error) => {
        this.#isSubscribed = !error
        this.connectedMs = performance.now()
      })
    })
    client.on('message', (_topic, payload) => {
      const state = payload.toString()
      if (state !== this.state) this.changes.push({ atMs: performance.now(), state })
    })
  }

  disconnect(): void {
    this.#client?.end(true)
    this.#client = undefined
  }

  stop(): void {
    clearInterval(this.#timer)
    this.disconnect()
  }

  #measure(): void {
    if (!this.#options.hasBacklog) this.#backlog.length = 0
    if (this.level !== undefined) this.#backlog.push(JSON.stringify({ level: this.level, time: Date.now() }))
    if (!this.isConnected) return
    for (const reading of this.#backlog.splice(0)) {
      this.#client?.publish(`plant/${this.#options.name}/level`, reading)
      this.sentMs = performance.now()
    }
  }
}
