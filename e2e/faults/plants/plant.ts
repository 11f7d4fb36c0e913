// Simulates a plant: its MQTT broker, its pumps, and its log of work orders, which records the pumps' failures. The
// readings are generated from a seed, because the repository has no real readings with such a log.
import { appendFileSync, writeFileSync } from 'node:fs'
import { connectAsync } from 'mqtt'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { eventually } from '#e2e/sites/center.ts'
import { HALL, ownerProfile, pumpSensor } from '#e2e/sites/plant.ts'
import { findFreePorts } from '#local/free-ports.ts'
import { Rng } from '../ledger/rng.ts'

export const CREDENTIALS = { username: 'site', password: 'only-for-this-test' }
export const SECRET = 'broker'
/** 50 pumps take turns every 40 ms. Each reports every 2 s, and a drift period gets its 1,000 predictions in 40 s. */
const PUMP_COUNT = 50
const INTERVAL_MS = 40
const HISTORY_COUNT = 1000
const LOG_SUBSCRIPTIONS = ['stderr', 'topic']
  .map((to) => `log_dest ${to}`)
  .concat('log_type information', 'log_type subscribe')

export interface PumpState {
  readonly heat: number
  readonly noise: number
  readonly outcome: 'ok' | 'fails'
}

export interface PumpReading extends PumpState {
  readonly device: string
  readonly timeMs: number
  /** What the broker has delivered for this reading on the actuator's topic. */
  readonly commands: string[]
}

export interface RunningPlant {
  readonly profile: string
  /** All that the pumps have published, oldest first. */
  readonly readings: readonly PumpReading[]
  /** When each command arrived. */
  readonly arrivalsMs: readonly number[]
  /** Waits for the site to subscribe, publishes a batch of past readings, and then publishes live ones until `stop`. */
  readonly start: () => Promise<void>
  readonly shift: () => void
  readonly stop: () => void
}

/** With `isShifted` (drifted data), pumps are hotter and louder, and fail only at a higher heat. Still 25 % fail. */
export function drawState(rng: Rng, isShifted: boolean): PumpState {
  const heat = rng.between(-1, 1)
  return {
    heat: Number((heat + (isShifted ? 1 : 0)).toFixed(3)),
    noise: Number((rng.between(-0.25, 0.25) + (isShifted ? 2 : 0)).toFixed(3)),
    outcome: heat > 0.5 ? 'fails' : 'ok',
  }
}

function writeProfile(address: string): string {
  const mqtt = (topic: string) => ({
    address,
    topic: `${HALL}/{device}/${topic}`,
    secretRef: { name: SECRET },
  })
  // Omit `switchOn`, so that each command includes its reading's time. The test finds a command's reading by that time.
  const actuators = [{ name: 'valves', mqtt: mqtt('command'), model: 'wear', dataset: 'live' }]
  const sensors = [{ ...pumpSensor(address), mqtt: mqtt('state') }]
  return JSON.stringify(ownerProfile(address, { sensors, actuators }))
}

/** @param place `host` is the address at which the site reaches the broker, and `orders` the work order log's path */
export async function openPlant(
  name: string,
  place: { readonly host: string; readonly orders: string },
  stack: AsyncDisposableStack,
): Promise<RunningPlant> {
  const [port = 0] = await findFreePorts(1)
  const broker = await Mosquitto.start({
    user: { name: CREDENTIALS.username, password: CREDENTIALS.password },
    settings: [`listener ${port} ${place.host}`, 'max_queued_messages 100000', ...LOG_SUBSCRIPTIONS],
  })
  stack.defer(() => broker.remove())
  const client = await connectAsync(`mqtt://127.0.0.1:${broker.port}`, CREDENTIALS)
  stack.defer(() => client.endAsync(true))
  const readings: PumpReading[] = []
  const arrivalsMs: number[] = []
  let isSubscribed = false
  client.on('message', (topic, payload) => {
    if (topic.startsWith('$SYS')) return void (isSubscribed ||= payload.includes('/state'))
    const command = JSON.parse(payload.toString()) as { device: string; time: string; class: string }
    const timeMs = Date.parse(command.time)
    const reading = readings.findLast((each) => each.timeMs === timeMs && each.device === command.device)
    if (!reading) throw new Error(`${name} got a command for no reading: ${payload.toString()}`)
    reading.commands.push(command.class)
    arrivalsMs.push(Date.now())
  })
  await client.subscribeAsync([`${HALL}/+/command`, '$SYS/broker/log/M/subscribe'], { qos: 1 })
  writeFileSync(place.orders, 'at,machine\n')
  const rng = new Rng(name)
  let isShifted = false
  let timer: NodeJS.Timeout | undefined
  const publish = (timeMs: number): void => {
    const device = `pump-${readings.length % PUMP_COUNT}`
    const { outcome, ...values } = drawState(rng, isShifted)
    readings.push({ ...values, outcome, device, timeMs, commands: [] })
    client.publish(`${HALL}/${device}/state`, JSON.stringify({ ...values, at: new Date(timeMs) }), { qos: 1 })
    if (outcome === 'fails')
      appendFileSync(place.orders, `${new Date(timeMs + 100).toISOString()},${device}\n`)
  }
  const stop = () => clearInterval(timer)
  stack.defer(stop)
  return {
    profile: writeProfile(`mqtt://${place.host}:${port}`),
    readings,
    arrivalsMs,
    start: async () => {
      await eventually(`${name} to subscribe`, () => Promise.resolve(isSubscribed))
      const nowMs = Date.now()
      for (let left = HISTORY_COUNT; left > 0; left--) publish(nowMs - left * INTERVAL_MS)
      timer = setInterval(() => publish(Date.now()), INTERVAL_MS)
    },
    shift: () => void (isShifted = true),
    stop,
  }
}
