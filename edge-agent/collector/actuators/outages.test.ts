// Property test: simulates random outages in virtual time and checks the commands that the device receives.
import { setImmediate } from 'node:timers/promises'

import * as fc from 'fast-check'
import { expect, it } from 'vitest'

import { makeSensor } from '../testing/sensors.ts'
import { type TestLoop, createTestLoop } from '../testing/actuator-loop.ts'
import { Actuator } from './settings.ts'

const TICK_MS = 250
const ROW_MS = 500
const FAIL_SAFE_SECONDS = 4
const sensor = makeSensor({})

/**
 * A `broker` outage affects only the actuator's broker. Rows keep arriving, and the device reconnects later than the
 * collector.
 */
const Phase = fc.record({
  away: fc.constantFrom('nothing', 'nothing', 'device', 'broker', 'collector', 'agent', 'acknowledgements'),
  level: fc.constantFrom(0, 5, 9),
  seconds: fc.integer({ min: 1, max: 9 }),
})
const History = fc.record({
  phases: fc.array(Phase, { minLength: 3, maxLength: 10 }),
  holdSeconds: fc.integer({ min: 1, max: 5 }),
  repeatSeconds: fc.integer({ min: 1, max: 9 }),
  isPersistent: fc.boolean(),
  reconnectMs: fc.integer({ min: 0, max: 5_000 }),
  last: fc.constantFrom('on', 'off', 'safe'),
})
type ValueOf<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never

class Plant {
  readonly changes: { readonly atMs: number; readonly payload: string }[] = []
  readonly #history: ValueOf<typeof History>
  #nowMs = 0
  #outage = 'nothing'
  #linkBackMs = 0
  #connection: object | undefined = {}
  #queue: { readonly payload: string; readonly untilMs: number }[] = []
  #loop: TestLoop

  constructor(history: ValueOf<typeof History>) {
    this.#history = history
    this.#loop = this.#start()
  }

  async run({ away, level, seconds }: ValueOf<typeof Phase>): Promise<void> {
    this.#outage = away
    this.#connection = away === 'broker' ? undefined : (this.#connection ?? {})
    for (const endMs = this.#nowMs + seconds * 1000; this.#nowMs < endMs; this.#nowMs += TICK_MS) {
      if (away === 'broker') this.#linkBackMs = this.#nowMs + this.#history.reconnectMs
      this.#flush()
      if (away === 'collector') continue
      const row = { sensor: sensor.name, device: 'a', timeMs: this.#nowMs, values: [level] }
      if (away !== 'device' && this.#nowMs % ROW_MS === 0) this.#loop.take(row, this.#nowMs)
      this.#loop.tick()
      await setImmediate()
    }
    if (away === 'collector') this.#loop = this.#start()
  }

  #flush(): void {
    if (this.#outage !== 'device' && this.#nowMs >= this.#linkBackMs) {
      for (const { payload, untilMs } of this.#queue.splice(0)) {
        const isChange = this.#nowMs < untilMs && payload !== this.changes.at(-1)?.payload
        if (isChange) this.changes.push({ atMs: this.#nowMs, payload })
      }
    } else if (!this.#history.isPersistent) this.#queue = []
  }

  #start(): TestLoop {
    const { holdSeconds, repeatSeconds } = this.#history
    const actuator = Actuator.parse({
      name: 'valve',
      model: 'a.b',
      sensor: sensor.name,
      input: { columns: ['speed'] },
      on: { level: 8, payload: 'on' },
      off: { level: 2, payload: 'off' },
      holdSeconds,
      repeatSeconds,
      failSafe: { afterSeconds: FAIL_SAFE_SECONDS, payload: 'safe' },
    })
    const connection = () => this.#connection
    const loop = createTestLoop({
      actuator,
      sensor,
      clock: () => this.#nowMs,
      isRestart: this.#nowMs > 0,
      agent: {
        predict: async ({ sample }) =>
          this.#outage === 'agent'
            ? { reason: 'AgentUnreachable', message: '' }
            : { level: sample[0]?.values[0] ?? NaN },
      },
      target: {
        get connection() {
          return connection()
        },
        get problem() {
          return connection() ? undefined : ({ reason: 'SourceUnreachable', message: '' } as const)
        },
        send: async (_device, payload, expirySeconds = Infinity) => {
          this.#queue.push({ payload, untilMs: this.#nowMs + (expirySeconds + 1) * 1000 })
          this.#flush()
          if (this.#outage === 'acknowledgements') throw new Error('lost')
        },
      },
    })
    loop.register('a')
    return loop
  }
}

it('reaches the correct state after any outage; only the fail-safe bypasses holdSeconds', async () => {
  const property = fc.property(History, async (history) => {
    const { phases, holdSeconds, repeatSeconds, reconnectMs, last } = history
    const plant = new Plant(history)
    for (const phase of phases) await plant.run(phase)
    const waitSeconds = last === 'safe' ? FAIL_SAFE_SECONDS : holdSeconds + 2
    const seconds = Math.max(waitSeconds, Math.ceil(reconnectMs / 1000)) + repeatSeconds + 1
    await plant.run({ away: last === 'safe' ? 'agent' : 'nothing', level: last === 'on' ? 9 : 0, seconds })
    const { changes } = plant
    const early = changes.filter(
      ({ atMs, payload }, place) =>
        payload !== 'safe' && atMs - (changes[place - 1]?.atMs ?? -Infinity) < holdSeconds * 1000,
    )
    expect({ early, state: changes.at(-1)?.payload }).toEqual({ early: [], state: last })
  })
  await fc.assert(property, { numRuns: 300 })
})
