import { setImmediate } from 'node:timers/promises'

import { beforeEach, expect, it } from 'vitest'

import { TwinBatch } from '#federation/wire/generated/tributary.ts'

import { ActuatorLoop } from '../actuators/control-loop.ts'
import { Actuator } from '../actuators/settings.ts'
import type { PredictionRequest } from '../predictions/agent-client.ts'
import { Predictors } from '../predictions/predictors.ts'
import { makeSensor } from '../testing/sensors.ts'
import { Reports } from './reports.ts'
import { ReportingSettings } from './settings.ts'

const sensor = makeSensor({})
const USE = { model: 'city.traffic.v2', sensor: sensor.name, input: { columns: ['speed'], rows: 1 } }
/** The node's wall clock is decades off. */
const EPOCH_MS = 5e9

let nowMs: number
let requests: PredictionRequest[]
let isAgentDown: boolean
let batches: TwinBatch[]
let predictors: Predictors
let reports: Reports
let actuator: ActuatorLoop | undefined
let connection: object | undefined

beforeEach(() => {
  ;[nowMs, requests, isAgentDown, batches, actuator, connection] = [0, [], false, [], undefined, {}]
  predictors = new Predictors({
    sensors: [sensor],
    clock: () => nowMs,
    now: () => EPOCH_MS + nowMs,
    agent: {
      predict: async (request) => {
        requests.push(request)
        if (isAgentDown) return { reason: 'AgentUnreachable', message: 'down' }
        const level = 2 * (request.sample[0]?.values[0] ?? NaN)
        return { level, ...(request.wantsSummary && { summary: { modelVersion: 7, values: [level] } }) }
      },
    },
  })
})

function start(report: object = {}, bytesPerSecond?: number): void {
  const settings = ReportingSettings.parse({
    reports: [{ dataset: 'traffic', ...USE, ...report }],
    bytesPerSecond,
  })
  reports = new Reports(settings, { predictors, findActuator: () => actuator, clock: () => nowMs })
}

function startWithActuator(): void {
  const predictor = predictors.open(USE)
  const settings = Actuator.parse({
    name: 'signal',
    ...USE,
    on: { level: 10, payload: 'on' },
    off: { level: 5, payload: 'off' },
    failSafe: { afterSeconds: 60, payload: 'safe'.repeat(100) },
  })
  const target = {
    get connection() {
      return connection
    },
    problem: undefined,
    send: async () => {},
  }
  actuator = predictor && new ActuatorLoop({ actuator: settings, predictor, target })
  start({ actuators: ['signal'] })
}

const makeRow = (device: string, speed: number, ageMs = 0) => ({
  sensor: sensor.name,
  device,
  timeMs: EPOCH_MS + nowMs - ageMs,
  values: [speed],
})

async function take(...row: Parameters<typeof makeRow>): Promise<void> {
  predictors.take(makeRow(...row))
  await setImmediate()
}

/** Lets time pass, then grants a credit. Returns the batch that it was used for, if any. */
async function exchange(afterMs = 250, session = 1): Promise<TwinBatch | undefined> {
  nowMs += afterMs
  actuator?.tick()
  const before = batches.length
  await setImmediate()
  reports.sender.takeCredit({ session }, (batch) => batches.push(batch))
  reports.tick()
  await setImmediate()
  return batches[before]
}

const listValues = (batch: TwinBatch | undefined) =>
  batch?.datasets.flatMap(({ updates }) =>
    updates.map(({ device, prediction }) => `${device}=${prediction?.values[0]}`),
  )

it('sends nothing without a credit, as to an older hub, and then only the latest prediction with its age', async () => {
  start()
  for (const speed of [1, 2, 3]) {
    nowMs += 1000
    await take('a', speed, 400)
    reports.tick()
  }
  expect(batches).toEqual([])
  expect(await exchange()).toMatchObject({
    session: 1,
    complete: true,
    datasets: [
      {
        name: 'traffic',
        updates: [{ device: 'a', prediction: { modelVersion: 7, ageMs: 650, values: [6] } }],
      },
    ],
  })
  await take('a', 4)
  reports.tick()
  expect(batches).toHaveLength(1)
  expect(reports.report().datasets).toMatchObject([
    { name: 'traffic', model: 'traffic.v2', problemReason: '' },
  ])
})

it('is silent while nothing changes, ignores a backlog, and resends everything for a new session', async () => {
  start()
  await take('a', 1)
  await take('b', 2)
  await exchange()
  await take('a', 9, 60_000)
  expect(await exchange()).toBeUndefined()
  expect(listValues(await exchange(250, 2))).toEqual(['b=4', 'a=2'])
  reports.sender.disconnect()
  expect(await exchange(250, 2)).toMatchObject({ complete: true, datasets: [{ updates: [{}, {}] }] })
})

it('shares one inference with an actuator, and follows its desired and delivered state', async () => {
  startWithActuator()
  const next = async (afterMs?: number) => (await exchange(afterMs))?.datasets[0]?.updates[0]
  await take('a', 10)
  expect(requests).toHaveLength(1)
  expect((await next())?.actuators).toEqual([
    { name: 'signal', desired: 'on', delivered: 'on', failSafe: false },
  ])
  connection = undefined
  await take('a', 1)
  expect((await next())?.actuators).toMatchObject([{ desired: 'off', delivered: 'on' }])
  const desired = `${'safe'.repeat(64).slice(0, 255)}…`
  expect(await next(60_000)).toEqual({
    device: 'a',
    actuators: [{ name: 'signal', desired, delivered: 'on', failSafe: true }],
  })
})

it('reports a row that is too old for the actuator, with its true age', async () => {
  startWithActuator()
  await take('a', 10, 90_000)
  expect((await exchange())?.datasets[0]?.updates).toMatchObject([
    { prediction: { ageMs: 90_250 }, actuators: [{ desired: undefined }] },
  ])
})

it('announces a device while the agent is down, and predicts its last sample once the agent is back', async () => {
  start({ intervalSeconds: 600 })
  isAgentDown = true
  await take('a', 1)
  expect(listValues(await exchange())).toEqual(['a=undefined'])
  expect(reports.report().datasets).toMatchObject([{ problemReason: 'AgentUnreachable' }])
  isAgentDown = false
  await exchange(5000)
  expect(listValues(await exchange())).toEqual(['a=2'])
  await take('a', 2)
  expect(await exchange(599_000)).toBeUndefined()
  expect(listValues(await exchange(1000))).toEqual(['a=4'])
})

it('predicts restored rows with spare capacity, and commands no device by them', async () => {
  startWithActuator()
  const predictor = predictors.open(USE)
  for (let index = 0; index < 50; index += 1) predictor?.restoreRow(makeRow(`d${index}`, 10, 1000), 1000)
  predictor?.restoreRow(makeRow('gone', 10, 3_600_000), 3_600_000)
  reports.tick()
  expect(requests).toHaveLength(8)
  for (let count = 0; count < 7; count += 1) {
    await setImmediate()
    reports.tick()
  }
  const updates = (await exchange())?.datasets[0]?.updates ?? []
  expect(updates.map(({ prediction, actuators }) => [prediction?.ageMs, actuators[0]?.desired])).toEqual(
    Array(50).fill([1250, undefined]),
  )
})

it('removes a device that has been silent for an hour', async () => {
  start()
  await take('a', 1)
  await exchange()
  await take('unsent', 1)
  nowMs += 3_600_000
  reports.tick()
  expect(await exchange()).toMatchObject({ datasets: [{ updates: [], removed: ['a'] }] })
})

it('keeps to its share of the link, and still gives every device its turn', async () => {
  start({}, 200)
  for (let second = 0; second < 60; second += 1) {
    for (let index = 0; index < 100; index += 1) predictors.take(makeRow(`segment-${index}`, second))
    await exchange(1000)
  }
  const sizes = batches.map((batch) => TwinBatch.encode(batch).finish().length)
  expect(sizes.slice(0, -1).reduce((sum, size) => sum + size, 0)).toBeLessThan(60 * 200)
  expect(Math.max(...sizes)).toBeLessThan(1100)
  const devices = batches.flatMap(({ datasets }) => datasets[0]?.updates.map(({ device }) => device))
  expect(new Set(devices).size).toBe(100)
  expect(batches.map(({ complete }) => complete).slice(0, 4)).toEqual([false, false, true, false])
})
