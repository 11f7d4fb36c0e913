// What 0.3.0 added to a collector's directory.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'

import type * as Frames from '#data-readers/frames/frame-store.ts'
import type * as Devices from '#edge-agent/collector/actuators/device-list.ts'
import type * as Rows from '#edge-agent/collector/intake/row-builder.ts'
import type * as Edits from '#edge-agent/collector/intake/sensor-edits.ts'
import type { Row } from '#edge-agent/collector/row.ts'
import type * as Receipts from '#edge-agent/collector/sources/mqtt/receipts.ts'
import type * as Sessions from '#edge-agent/collector/sources/mqtt/session.ts'
import type * as States from '#edge-agent/collector/store/state.ts'
import type * as Writers from '#edge-agent/collector/store/writer.ts'
import { makeSensor } from '#edge-agent/collector/testing/sensors.ts'

import { DAY_MS, type Formats, type Load, STRICT_LOG } from '../format.ts'

const LIMITS = { retentionMs: DAY_MS, maximumBytes: 2 ** 20 }
const SESSION = { address: 'mqtt://broker', clientId: 'collector-1' }
const PACKET = { topic: 'road/a', payload: '{"speed":30}', messageId: 7, dup: true }
const SAVE_TIMEOUT_MS = 60_000

const makeRoadSensor = (scale: number) =>
  makeSensor({
    stepSeconds: 60,
    properties: [{ name: 'speed' }, { name: 'rain', carryForwardSeconds: 3600, scale }],
  })

/** Opens all users of a sensor's stored state. */
async function openState(load: Load, folder: string, filter: string) {
  const { readState } = await load<typeof States>('edge-agent/collector/store/state.ts')
  const { RowBuilder } = await load<typeof Rows>('edge-agent/collector/intake/row-builder.ts')
  const { MqttSession } = await load<typeof Sessions>('edge-agent/collector/sources/mqtt/session.ts')
  const receipts = await load<typeof Receipts>('edge-agent/collector/sources/mqtt/receipts.ts')
  const { findEdits } = await load<typeof Edits>('edge-agent/collector/intake/sensor-edits.ts')
  const state = readState(join(folder, 'road.sqlite'))
  const rows = [] as Row[]
  return {
    state,
    rows,
    findEdits,
    session: new MqttSession(state, SESSION, filter),
    builder: new RowBuilder(makeRoadSensor(1), (row) => rows.push(row), state),
    receipts: new receipts.Receipts(state, LIMITS.maximumBytes),
  }
}

async function appendFrame(load: Load, folder: string, timeMs: number): Promise<string> {
  const { Writer } = await load<typeof Writers>('edge-agent/collector/store/writer.ts')
  const file = join(folder, 'camera.frames-v1.sqlite')
  const writer = new Writer({ file, columns: [], isStepped: false, maxFrameBytes: 1024, ...LIMITS })
  const frame = { jpeg: Buffer.from(`frame at ${timeMs}`), label: 'green' }
  writer.write([{ sensor: 'camera', device: 'a', timeMs, values: [], frame }], timeMs)
  writer.close()
  return file
}

async function openDevices(load: Load, folder: string): Promise<Devices.DeviceList> {
  const { DeviceList } = await load<typeof Devices>('edge-agent/collector/actuators/device-list.ts')
  return new DeviceList(folder, 'signal', STRICT_LOG)
}

export const COLLECTOR_FORMATS: Formats = {
  collector_state_v1: {
    // The first step is closed and has a value to carry forward. The second is open.
    write: async (load, folder) => {
      const { state, builder, session, receipts, findEdits } = await openState(load, folder, 'road/+')
      builder.add({ device: 'a', timeMs: 10_000, values: [30, 2] }, 10_000)
      builder.add({ device: 'a', timeMs: 70_000, values: [40, undefined] }, 70_000)
      session.onlineMs = 70_000
      session.markPersistent()
      receipts.record(PACKET, 1)
      findEdits(makeRoadSensor(1), state)
      const { Writer } = await load<typeof Writers>('edge-agent/collector/store/writer.ts')
      const file = join(folder, 'road.sqlite')
      const writer = new Writer({ file, columns: ['speed', 'rain'], isStepped: true, ...LIMITS })
      writer.write([], 70_000, state.takeChanges())
      writer.close()
    },
    read: async (load, folder) => {
      const { state, rows, builder, session, receipts, findEdits } = await openState(load, folder, 'street/+')
      builder.resume(80_000)
      builder.add({ device: 'a', timeMs: 20_000, values: [34, undefined] }, 80_000)
      builder.add({ device: 'a', timeMs: 80_000, values: [50, undefined] }, 80_000)
      builder.closeDueSteps(DAY_MS)
      const { oldFilters, onlineMs, wasPersistent } = session
      const mqtt = { oldFilters, onlineMs, wasPersistent, isRedelivery: !receipts.record(PACKET, 1) }
      return { rows, mqtt, edits: findEdits(makeRoadSensor(10), state) }
    },
  },
  'frames database': {
    write: async (load, folder) => {
      await appendFrame(load, folder, 1000)
    },
    // Append first, to check that the collector can still write to the old database.
    read: async (load, folder) => {
      const { listStoredFrames, readStoredFrame } = await load<typeof Frames>(
        'libraries/data-readers/frames/frame-store.ts',
      )
      const file = await appendFrame(load, folder, 2000)
      const { frames } = await listStoredFrames(file, { maxFrames: 9 })
      const first = await readStoredFrame(file, frames[0]?.digest ?? '')
      return { frames, first: typeof first === 'string' ? first : Buffer.from(first.bytes).toString() }
    },
  },
  'devices-v1.json': {
    write: async (load, folder) => {
      const devices = await openDevices(load, folder)
      devices.update(() => ['north', 'south'])
      // The list is saved in the background.
      const signal = AbortSignal.timeout(SAVE_TIMEOUT_MS)
      while (!existsSync(join(folder, 'signal.devices-v1.json'))) await nextTurn(undefined, { signal })
    },
    read: async (load, folder) => (await openDevices(load, folder)).restored,
  },
}
