import { setImmediate } from 'node:timers/promises'

import { beforeEach, describe, expect, it } from 'vitest'

import { CollectionConfiguration } from '../configuration.ts'
import type { Actuator } from './settings.ts'
import type { Problem } from '../problems.ts'
import { makeCamera } from '../testing/frames.ts'
import { makeSensor } from '../testing/sensors.ts'
import { type TestLoop, type TestLoopOptions, createTestLoop } from '../testing/actuator-loop.ts'
import type { PredictionRequest } from '../predictions/agent-client.ts'
import type { Prediction } from '../predictions/prediction.ts'

const sensor = makeSensor({})
const SILENT: Problem = { reason: 'AgentUnreachable', message: 'the agent does not respond' }
const SWITCH = {
  on: { level: 50, payload: 'on' },
  off: { level: 40, payload: 'off' },
  failSafe: { afterSeconds: 60, payload: 'safe' },
  repeatSeconds: 0,
}

let seconds: number
let requests: PredictionRequest[]
/** The agent's response. Defaults to the row's speed. */
let response: Prediction | Problem | undefined
let connection: object | undefined
/** If set, sending fails with this error. */
let sendError: Error | undefined
let sent: string[]
/** Sent payloads, each prefixed with the time in seconds. */
let timeline: string[]
let expiries: (number | undefined)[]
beforeEach(() => {
  seconds = 0
  requests = []
  response = undefined
  connection = {}
  sendError = undefined
  sent = []
  timeline = []
  expiries = []
})

function createLoop(fields: object = SWITCH, options: Partial<TestLoopOptions> = {}): TestLoop {
  const common = {
    name: 'signals',
    model: 'city.traffic',
    sensor: sensor.name,
    input: { columns: ['speed'] },
  }
  const actuators = [{ ...common, ...fields }]
  const { actuators: parsed } = CollectionConfiguration.parse({ sensors: [sensor], actuators })
  return createTestLoop({
    actuator: parsed[0] as Actuator,
    sensor,
    agent: {
      predict: async (question) => {
        requests.push(question)
        return response ?? { level: question.sample[0]?.values[0] ?? NaN }
      },
    },
    target: {
      get connection() {
        return connection
      },
      problem: undefined,
      send: async (device, payload, expirySeconds) => {
        timeline.push(`${seconds} ${payload}`)
        expiries.push(expirySeconds)
        sent.push(`${device} ${payload}`)
        if (sendError) throw sendError
      },
    },
    clock: () => seconds * 1000,
    ...options,
  })
}

const makeRow = (speed: number, device = 'a') => {
  return { sensor: sensor.name, device, timeMs: seconds * 1000, values: [speed] }
}

async function take(loop: TestLoop, speed: number, device?: string): Promise<void> {
  loop.take(makeRow(speed, device), seconds * 1000)
  await setImmediate()
}

/** Advances the clock and ticks the loop. */
async function tickAt(loop: TestLoop, until: number): Promise<void> {
  seconds = until
  loop.tick()
  await setImmediate()
}

it("sends each device a command based on the prediction for that device's newest row", async () => {
  const loop = createLoop()
  await take(loop, 55)
  await take(loop, 35, 'b')
  await take(loop, 45)
  expect(sent).toEqual(['a on', 'b off'])
  expect(requests[0]).toMatchObject({ model: 'city.traffic', columns: ['speed'], patienceMs: 10_000 })
  expect(loop.report()).toEqual({
    name: 'signals',
    sent: 2,
    failSafe: 0,
    ignored: {},
    problemReason: '',
    problemMessage: '',
  })
})

it('sends the fail-safe at once when the owner stops the model, without waiting for a row', async () => {
  const loop = createLoop(SWITCH, { isStopped: (model) => model === 'city.traffic' && seconds === 2 })
  await take(loop, 55)
  for (const second of [1, 2, 3]) await tickAt(loop, second)
  await take(loop, 55)
  expect(timeline).toEqual(['0 on', '2 safe', '3 on'])
})

it('sends the fail-safe command to devices without predictions, and reports the cause', async () => {
  const loop = createLoop()
  await take(loop, 55)
  response = SILENT
  seconds = 30
  await take(loop, 35)
  await take(loop, 55, 'b')
  await tickAt(loop, 59)
  // The state is resent because the row arrived after a gap.
  expect(sent.splice(1)).toEqual(['a on'])
  await tickAt(loop, 60)
  await tickAt(loop, 90)
  expect(sent).toEqual(['a on', 'a safe', 'b safe'])
  expect(loop.report()).toMatchObject({ failSafe: 2, problemReason: 'AgentUnreachable' })
  response = undefined
  await take(loop, 35)
  await tickAt(loop, 150)
  expect(sent.slice(3)).toEqual(['a off', 'a safe'])
  expect(loop.report()).toMatchObject({ failSafe: 2, problemReason: '' })
})

it("after a restart, starts the fail-safe timeout at each device's last stored row", async () => {
  const loop = createLoop()
  loop.restoreRow(makeRow(55), 50_000)
  loop.restoreRow(makeRow(55, 'b'), 500_000)
  await tickAt(loop, 5)
  expect(sent).toEqual(['b safe'])
  await tickAt(loop, 9)
  expect(sent).toEqual(['b safe'])
  await tickAt(loop, 10)
  expect(sent).toEqual(['b safe', 'a safe'])
})

it('does not trigger the fail-safe when readings arrive right after a long downtime', async () => {
  const loop = createLoop()
  loop.restoreRow({ ...makeRow(55), timeMs: -500_000 }, 500_000)
  await tickAt(loop, 4)
  await take(loop, 55)
  await tickAt(loop, 30)
  expect(sent).toEqual(['a on'])
})

it('sends the fail-safe command to a registered device that never sent a row', async () => {
  const loop = createLoop()
  loop.register('press')
  await tickAt(loop, 59)
  expect(sent).toEqual([])
  await tickAt(loop, 60)
  expect(sent).toEqual(['press safe'])
})

it('waits holdSeconds after a restart, because the device may just have been switched', async () => {
  const loop = createLoop({ ...SWITCH, holdSeconds: 20 }, { isRestart: true })
  await take(loop, 35)
  await tickAt(loop, 21)
  expect(sent).toEqual([])
  await tickAt(loop, 22)
  expect(sent).toEqual(['a off'])
})

it('reports a problem when there is no memory for the windows of additional devices', async () => {
  const loop = createLoop({ ...SWITCH, input: { columns: ['speed'], rows: 10_000 } })
  for (let device = 0; device < 72; device++) await take(loop, 55, `d${device}`)
  expect(loop.report().problemReason).toBe('')
  await take(loop, 55, 'one more')
  expect(loop.report().problemMessage).toContain('fit for 72 devices')
})

it('ignores readings that are older than failSafe.afterSeconds', async () => {
  const loop = createLoop()
  loop.take(makeRow(55), 60_000)
  await tickAt(loop, 59)
  expect([requests, sent]).toEqual([[], []])
  expect(loop.report()).toMatchObject({ problemReason: 'MessagesRefused' })
  await tickAt(loop, 60)
  expect(sent).toEqual(['a safe'])
  await take(loop, 55)
  expect(sent).toEqual(['a safe', 'a on'])
})

it('reports no problem while a device catches up from its buffer, but does if its clock is behind', async () => {
  const loop = createLoop()
  const takeAged = async (device: string, ageSeconds: number): Promise<string> => {
    loop.take({ ...makeRow(55, device), timeMs: (seconds - ageSeconds) * 1000 }, seconds * 1000)
    await tickAt(loop, seconds + 10)
    return loop.report().problemReason
  }
  seconds = 1_000
  for (const age of [900, 750, 600, 450, 300, 150, 0, 0, 0, 0]) expect(await takeAged('a', age)).toBe('')
  expect(loop.report().ignored).toEqual({ outdated: 6 })
  for (const reason of ['', '', 'MessagesRefused']) expect(await takeAged('b', 100)).toBe(reason)
})

it("resends only each device's latest state after a reconnect", async () => {
  const loop = createLoop()
  await take(loop, 55)
  await take(loop, 55, 'c')
  connection = undefined
  await take(loop, 35)
  await take(loop, 55)
  await take(loop, 35)
  await take(loop, 35, 'b')
  connection = {}
  await tickAt(loop, 1)
  await tickAt(loop, 2)
  expect(sent.slice(0, 2)).toEqual(['a on', 'c on'])
  expect(sent.slice(2).toSorted()).toEqual(['a off', 'b off', 'c on'])
})

it('retries a rejected command after a delay', async () => {
  const loop = createLoop()
  sendError = new Error('not authorized')
  await take(loop, 55)
  await tickAt(loop, 1)
  expect(loop.report()).toMatchObject({
    sent: 0,
    problemReason: 'SourceUnreachable',
    problemMessage: 'failed to send a command: not authorized',
  })
  sendError = undefined
  await tickAt(loop, 5)
  expect(sent).toEqual(['a on', 'a on'])
  expect(loop.report()).toMatchObject({ sent: 1, problemReason: '' })
})

it('sends every prediction exactly once when no thresholds are set', async () => {
  const loop = createLoop({})
  await take(loop, 55)
  connection = {}
  await tickAt(loop, 1)
  await take(loop, 55)
  expect(sent).toEqual([
    'a {"device":"a","time":"1970-01-01T00:00:00.000Z","value":55}',
    'a {"device":"a","time":"1970-01-01T00:00:01.000Z","value":55}',
  ])
})

it('skips inference and sends the fail-safe command if the sensor lacks a column that the model needs', async () => {
  const loop = createLoop({ ...SWITCH, input: { columns: ['speed', 'density'] } })
  await take(loop, 55)
  await tickAt(loop, 60)
  expect(requests).toEqual([])
  expect(sent).toEqual(['a safe'])
  expect(loop.report()).toMatchObject({
    problemReason: 'ModelMismatch',
    problemMessage: 'sensor segments has no property density, which the model requires',
  })
})

/** Runs through second `until`, adding one row per second if a speed is given. */
async function run(loop: TestLoop, until: number, speed?: number): Promise<void> {
  while (seconds < until) {
    seconds += 1
    if (speed !== undefined) await take(loop, speed)
    await tickAt(loop, seconds)
  }
}

describe('the current state', () => {
  const failSafe = { afterSeconds: 5, payload: 'off' }

  it.each([
    { name: 'missed its fail-safe', back: 10, speed: 35, want: ['1 on', '7 off', '11 off'] },
    {
      name: 'returns with a value between the thresholds',
      back: 10,
      speed: 45,
      want: ['1 on', '7 off', '11 off'],
    },
    { name: 'rebooted before the fail-safe', back: 4, speed: 55, want: ['1 on', '5 on'] },
    { name: 'needs a different state when it returns', back: 4, speed: 35, want: ['1 on', '5 off'] },
  ])('is resent to a device that $name', async ({ back, speed, want }) => {
    const loop = createLoop({ ...SWITCH, failSafe })
    await run(loop, 2, 55)
    await run(loop, back)
    await run(loop, 20, speed)
    expect(timeline).toEqual(want)
  })

  it.each([
    { repeatSeconds: undefined, want: ['1 on', '31 on', '45 off', '75 off'] },
    { repeatSeconds: 25, want: ['1 on', '26 on', '45 off', '70 off'] },
    { repeatSeconds: 0, want: ['1 on', '45 off'] },
  ])(
    'is repeated even to a silent device (repeatSeconds: $repeatSeconds)',
    async ({ repeatSeconds, want }) => {
      const loop = createLoop({ ...SWITCH, failSafe, repeatSeconds })
      await run(loop, 40, 55)
      await run(loop, 80)
      expect(timeline).toEqual(want)
    },
  )

  it('is sent and repeated as a clamped number if the actuator uses a set point', async () => {
    const loop = createLoop({ setPoint: { maximum: 50 }, failSafe, repeatSeconds: 4 })
    await run(loop, 5, 21.5)
    await run(loop, 6, 99)
    expect(timeline).toEqual(['1 21.5', '5 21.5', '6 50'])
  })

  it('is unknown after a restart, so predictions between the thresholds send no command', async () => {
    const loop = createLoop({ ...SWITCH, repeatSeconds: 5 }, { isRestart: true })
    loop.restoreRow(makeRow(55), 0)
    await run(loop, 70, 45)
    await run(loop, 71, 35)
    expect(timeline).toEqual(['71 off'])
  })

  it.each([
    { fields: { ...SWITCH, holdSeconds: 5 }, want: 1 },
    { fields: { ...SWITCH, repeatSeconds: 20 }, want: 20 },
    { fields: SWITCH, want: undefined },
    { fields: {}, want: undefined },
  ])('expires at the broker after $want s', async ({ fields, want }) => {
    await take(createLoop(fields), 55)
    expect(expiries).toEqual([want])
  })
})

describe('holdSeconds', () => {
  const HELD = { ...SWITCH, holdSeconds: 15 }

  it('starts when the command is first sent, if the device stays online', async () => {
    const loop = createLoop({ ...HELD, repeatSeconds: 4 })
    await run(loop, 10, 55)
    await run(loop, 11, 35)
    await run(loop, 18, 45)
    expect(timeline).toEqual(['1 on', '5 on', '9 on', '17 off'])
  })

  it('drops a state change that is reverted before holdSeconds have passed', async () => {
    const loop = createLoop(HELD)
    await run(loop, 1, 55)
    await run(loop, 5, 35)
    await run(loop, 30, 55)
    expect(timeline).toEqual(['1 on'])
  })

  it('starts when the command is delivered after a broker outage', async () => {
    const loop = createLoop(HELD)
    connection = undefined
    await run(loop, 9, 55)
    connection = {}
    await run(loop, 10, 55)
    await run(loop, 30, 35)
    expect(timeline).toEqual(['10 on', '26 off'])
  })

  it('restarts whenever the command is resent, as long as the device may still be reconnecting', async () => {
    const loop = createLoop({ ...HELD, repeatSeconds: 4 })
    await run(loop, 2, 55)
    connection = {}
    await run(loop, 8, 55)
    await run(loop, 25, 35)
    expect(timeline).toEqual(['1 on', '3 on', '7 on', '24 off'])
  })

  it('starts when the command is last resent to a device that was offline', async () => {
    const loop = createLoop({ ...HELD, repeatSeconds: 20 })
    await run(loop, 1, 55)
    await run(loop, 22)
    await run(loop, 40, 35)
    expect(timeline).toEqual(['1 on', '21 on', '38 off'])
  })

  it('starts even if sending fails, because the command may still have arrived', async () => {
    const loop = createLoop(HELD)
    sendError = new Error('the connection ended')
    await run(loop, 7, 55)
    sendError = undefined
    await run(loop, 30, 35)
    expect(timeline).toEqual(['1 on', '6 on', '23 off'])
  })

  it('does not delay the fail-safe command, and restarts when that command is sent', async () => {
    const loop = createLoop({ ...HELD, failSafe: { afterSeconds: 3, payload: 'safe' } })
    await run(loop, 1, 55)
    await run(loop, 5)
    await run(loop, 30, 55)
    expect(timeline).toEqual(['1 on', '4 safe', '21 on'])
  })

  it('starts at the first write to an OPC UA server, regardless of gaps in the rows', async () => {
    const opcua = { address: 'opc.tcp://127.0.0.1', security: 'None', nodeId: 'ns=2;s=Valve' }
    const loop = createLoop({ ...HELD, opcua, repeatSeconds: 10 })
    await run(loop, 1, 55)
    await run(loop, 12)
    await run(loop, 20, 35)
    expect(timeline).toEqual(['1 on', '11 on', '16 off'])
  })
})

describe('stale rows', () => {
  const late = async (loop: TestLoop, speed: number, ageSeconds: number) => {
    loop.take({ ...makeRow(speed), timeMs: (seconds - ageSeconds) * 1000 }, seconds * 1000)
    await tickAt(loop, seconds)
  }

  it('ignores queued rows, so they do not postpone the fail-safe', async () => {
    const loop = createLoop()
    await take(loop, 55)
    seconds = 59
    loop.take({ ...makeRow(35), isQueued: true }, seconds * 1000)
    await run(loop, 60)
    expect([timeline, loop.report().ignored]).toEqual([['0 on', '60 safe'], { queued: 1 }])
  })

  it('acts only on the newest row of a backlog', async () => {
    const loop = createLoop()
    for (let age = 50; age >= 0; age--) {
      seconds += 1 / 16
      await late(loop, age % 2 === 0 && age > 0 ? 55 : 35, age)
    }
    await run(loop, 7)
    await late(loop, 55, 30)
    expect([sent, loop.report().ignored]).toEqual([['a off'], { backlog: 51 }])
  })

  it("stops deferring rows once the device's clock turns out to have a constant lag", async () => {
    const loop = createLoop()
    for (seconds = 1; seconds < 8; seconds++) await late(loop, seconds < 5 ? 55 : 35, 20)
    expect(timeline).toEqual(['2 on', '5 off'])
  })

  it('counts and reports rows from a clock that lags by more than failSafe.afterSeconds', async () => {
    const loop = createLoop({ ...SWITCH, failSafe: { afterSeconds: 5, payload: 'safe' } })
    for (seconds = 1; seconds < 8; seconds++) await late(loop, 55, 20)
    expect([timeline, loop.report().ignored]).toEqual([['6 safe'], { outdated: 7 }])
    expect(loop.report().problemMessage).toContain('compare the clocks')
  })
})

it("starts the fail-safe timeout at an OPC UA server's last value, not at the end of the sampling interval", async () => {
  const opcua = { address: 'opc.tcp://127.0.0.1', security: 'None' } as const
  const loop = createLoop(
    { failSafe: { afterSeconds: 10, payload: 'safe' } },
    { sensor: { ...sensor, opcua, stepSeconds: 5 } },
  )
  await take(loop, 55)
  const last = { ...makeRow(55), timeMs: 1_000, heardMs: 2_000 }
  seconds = 7
  loop.take(last, 7_000)
  await run(loop, 20)
  expect(timeline.at(-1)).toBe('12 safe')
})

it('clears a triggered fail-safe only when newer readings arrive', async () => {
  const failSafe = { afterSeconds: 12, payload: 'safe' }
  const loop = createLoop({ ...SWITCH, failSafe }, { sensor: { ...sensor, stepSeconds: 10 } })
  const close = async (timeMs: number, heardMs: number) => {
    loop.take({ ...makeRow(55), timeMs, heardMs }, seconds * 1000)
    await setImmediate()
  }
  await close(-10_000, 0)
  await run(loop, 15)
  await close(0, 5_000)
  await run(loop, 30)
  await close(20_000, 29_000)
  expect(timeline.filter((entry) => entry.endsWith('on'))).toEqual(['0 on', '30 on'])
  expect(loop.report().ignored).toEqual({ outdated: 1 })
})

describe('a constant value confirmed by its source', () => {
  const confirm = async (loop: TestLoop, until: number) => {
    while (seconds < until) {
      await tickAt(loop, seconds + 1)
      loop.confirm('a')
      await setImmediate()
    }
  }

  it('triggers the fail-safe only if the agent is down or the confirmations stop', async () => {
    const loop = createLoop()
    await take(loop, 55)
    await confirm(loop, 100)
    response = SILENT
    await confirm(loop, 170)
    response = undefined
    await confirm(loop, 171)
    await run(loop, 240)
    expect(timeline).toEqual(['0 on', '160 safe', '171 on', '231 safe'])
  })

  it('produces one event, not one per confirmation', async () => {
    const loop = createLoop({ failSafe: SWITCH.failSafe })
    await take(loop, 55)
    await confirm(loop, 100)
    expect(sent).toHaveLength(1)
  })
})

it('counts rows that are superseded while an inference request is in flight', async () => {
  const loop = createLoop({})
  for (const timeMs of [1, 2, 3, 4, 5])
    loop.take({ sensor: sensor.name, device: 'a', timeMs, values: [1] }, timeMs)
  await setImmediate()
  expect(loop.report()).toMatchObject({ sent: 2, ignored: { backlog: 3 } })
})

it('does not postpone the fail-safe because of a sampling interval that spans a restart', async () => {
  const loop = createLoop(SWITCH, { sensor: makeSensor({ stepSeconds: 5 }) })
  seconds = 40
  loop.restoreRow({ sensor: sensor.name, device: 'a', timeMs: -5_000, values: [55] }, 40_000)
  loop.take({ sensor: sensor.name, device: 'a', timeMs: 0, values: [55], heardMs: 1_000 }, 40_000)
  for (const second of [41, 71, 72]) await tickAt(loop, second)
  expect(timeline).toEqual(['41 on', '72 safe'])
})

it('triggers the fail-safe when the target cannot represent the set point', async () => {
  const mismatch: Problem = { reason: 'PayloadMismatch', message: 'too large' }
  const target: TestLoopOptions['target'] = {
    connection,
    problem: undefined,
    checkPayload: (payload) => (payload === '1000000' ? mismatch : undefined),
    send: async (_device, payload) => {
      timeline.push(`${seconds} ${payload}`)
    },
  }
  const loop = createLoop({ setPoint: {}, failSafe: SWITCH.failSafe, repeatSeconds: 0 }, { target })
  await take(loop, 70)
  for (let second = 1; second <= 60; second++) {
    await tickAt(loop, second)
    await take(loop, 1e6)
  }
  expect(timeline).toEqual(['0 70', '60 safe'])
  expect(loop.report().problemReason).toBe('PayloadMismatch')
})

describe('an actuator on a camera', () => {
  it("builds no backlog behind a slow model, and sends each camera's newest frame next", async () => {
    const asked: unknown[] = []
    const answers: (() => void)[] = []
    const predict = async ({ sample }: PredictionRequest) => {
      asked.push(sample[0]?.jpeg?.[0])
      await new Promise<void>((resolve) => answers.push(resolve))
      return { level: 60 }
    }
    const loop = createLoop(
      { ...SWITCH, input: { columns: [] } },
      { sensor: makeCamera(), agent: { predict } },
    )
    for (let number = 0; number < 30; number++) {
      const frame = { jpeg: Uint8Array.of(number) }
      loop.take({ ...makeRow(0, `camera-${number % 3}`), values: [], frame }, 0)
    }
    expect(asked).toEqual([0, 1])
    while (answers.length > 0) {
      answers.shift()?.()
      await setImmediate()
    }
    expect(asked).toEqual([0, 1, 29, 27, 28])
    expect(sent.toSorted()).toEqual(['camera-0 on', 'camera-1 on', 'camera-2 on'])
    expect(loop.report().ignored).toEqual({ backlog: 25 })
  })
})
