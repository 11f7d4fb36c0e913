// Tests the frames database from both ends: the collector writes it, and training reads it.
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { DatasetConfiguration } from '#data-readers/configuration.ts'
import type { EncodedFiles } from '#data-readers/folders/encoded-files.ts'
import { FileSet } from '#data-readers/folders/file-set.ts'
import { listFrames } from '#data-readers/frames/frames.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import { readRecentRows } from '../actuators/recent-rows.ts'
import type { Row } from '../row.ts'
import { RowBuffer } from '../store/store.ts'
import { Writer } from '../store/writer.ts'
import { makeCamera } from '../testing/frames.ts'
import { getFrameLimit } from './settings.ts'

const MAXIMUM_BYTES = 2 ** 20
const LATER = { labelColumns: ['state'], labelsFrom: { file: 'plc.sqlite', withinSeconds: 2 } }

let dir: string
let file: string
let camera: Writer
let plc: Writer
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'frames-'))
  file = join(dir, 'gate.frames-v1.sqlite')
  const limits = { isStepped: false, retentionMs: 60_000, maximumBytes: MAXIMUM_BYTES }
  camera = new Writer({ ...limits, file, columns: [], maxFrameBytes: getFrameLimit(MAXIMUM_BYTES) })
  plc = new Writer({ ...limits, file: join(dir, 'plc.sqlite'), columns: ['state'] })
})
afterEach(() => {
  camera.close()
  plc.close()
  rmSync(dir, { recursive: true })
})

function frame(
  seconds: number,
  { device = 'secret-door', label = undefined as string | undefined, bytes = 8 } = {},
): Row {
  const jpeg = new Uint8Array(Buffer.alloc(bytes, `${seconds} `))
  return { sensor: 'gate', device, timeMs: seconds * 1000, values: [], frame: { jpeg, label } }
}

const reading = (seconds: number, state: number, device = 'secret-door'): Row => ({
  sensor: 'plc',
  device,
  timeMs: seconds * 1000,
  values: [state],
})

async function list(fields: object, ends?: EncodedFiles['ends']): Promise<EncodedFiles> {
  const collected = {
    path: file,
    labelColumns: [],
    frames: true,
    collected: true,
    sqlite: { table: 'readings' },
    time: { column: 'time', format: 'Milliseconds' },
    groupBy: ['device'],
  }
  return await listFrames(DatasetConfiguration.parse({ ...collected, ...fields }), ends)
}

const summarize = ({ times = new Float64Array(), labels }: EncodedFiles) =>
  Array.from(times, (time, index) => `${time}: ${labels[index]}`)

describe('stored frames', () => {
  it('stay within the size limit when large frames follow small ones, and the newest remain', async () => {
    const rows = Array.from({ length: 160 }, (_, index) => frame(index, { bytes: index < 120 ? 8 : 50_000 }))
    expect(camera.write(rows, 0)).toMatchObject({ stored: 160 })
    camera.close()
    expect(statSync(file).size).toBeLessThanOrEqual(MAXIMUM_BYTES)
    const { times, count } = await list({ unlabeled: true })
    expect(count).toBeGreaterThan(15)
    expect([times?.[0], times?.at(-1)]).toEqual([160 - count, 159])
  })

  it('expire during a round, without another frame taking their place', async () => {
    camera.write([frame(1)], 0)
    const files = await list({ unlabeled: true })
    expect(await files.read(0)).toEqual({ bytes: frame(1).frame?.jpeg })
    camera.write([frame(100)], 100_000)
    expect(await files.read(0)).toBe('deletedFile')
  })

  it('get the first label of their device within the time', async () => {
    camera.write([frame(1), frame(2, { device: 'other' }), frame(3), frame(10), frame(20)], 0)
    plc.write([reading(2, 1), reading(2.5, 0), reading(4, 0)], 0)
    const files = await list(LATER)
    expect([summarize(files), files.skipped]).toEqual([['1: 1', '3: 0'], { noLabel: 3 }])
    const otherwise = await list({ ...LATER, labelsFrom: { ...LATER.labelsFrom, otherwise: '7' } })
    expect(summarize(otherwise)).toEqual(['1: 1', '2: 7', '3: 0', '10: 7'])
    const ignoring = await list({ ...LATER, ignoredLabels: [0] })
    expect([summarize(ignoring), ignoring.skipped]).toEqual([['1: 1'], { noLabel: 3, ignoredLabel: 1 }])
  })

  it('do not reveal a label in the survey by repeating it', async () => {
    camera.write(
      Array.from({ length: 200 }, (_, index) => frame((index + 1) / 10)),
      0,
    )
    plc.write(
      Array.from({ length: 20 }, (_, index) => reading(index + 1, index === 5 ? 7731.94 : 0)),
      0,
    )
    const set = new FileSet(
      await list(LATER),
      DatasetConfiguration.parse({ path: file, labelColumns: ['state'] }),
    )
    const split = { fraction: 0.2, kind: HoldoutSplit.TAIL, seed: 1 }
    const { labels } = await set.summarize(split, { minimum: 20, columns: 0, labels: 1 })
    expect(labels?.columns).toMatchObject([{ coarse: true, mean: 0 }])
  })

  it('are listed as before in a restarted round, and anew in the next', async () => {
    camera.write([frame(1), frame(3)], 0)
    plc.write([reading(2, 1)], 0)
    const { ends } = await list(LATER)
    camera.write([frame(3.5)], 0)
    plc.write([reading(4, 0)], 0)
    expect(summarize(await list(LATER, ends))).toEqual(['1: 1'])
    expect(summarize(await list(LATER))).toEqual(['1: 1', '3: 0', '3.5: 0'])
  })

  it('take their class from the topic', async () => {
    camera.write(
      ['person', 'secret-cat', 'car'].map((label, index) => frame(index, { label })),
      0,
    )
    const files = await list({ labelClasses: ['car', 'person'] })
    expect([summarize(files), files.skipped]).toEqual([['0: 1', '2: 0'], { unknownLabel: 1 }])
  })

  it('are limited to the newest, with a note', async () => {
    camera.write([frame(1), frame(2), frame(3)], 0)
    const { times, notes } = await list({ unlabeled: true, maximumRows: 2 })
    expect(times).toEqual(Float64Array.of(2, 3))
    expect(notes).toEqual([expect.stringContaining('newest 2 frames are used, not 1 older')])
  })

  it.each([
    ['this node has no frames of the camera yet', [], [], LATER],
    ['none of its 1 frames has a label yet', [frame(1)], [], LATER],
    ['all labels are for other devices', [frame(1)], [reading(2, 1, 'secret-plc')], LATER],
    ['frames have no labels: set later', [frame(1)], [], { labelClasses: ['a', 'b'] }],
    ['is no class for any', [frame(1, { label: 'secret' })], [], { labelClasses: ['a', 'b'] }],
  ])('explain, without names, that: %s', async (text, frames, readings, fields) => {
    if (frames.length > 0) camera.write(frames, 0)
    if (readings.length > 0) plc.write(readings, 0)
    const message = await list(fields).then(() => '', String)
    expect(message).toContain(text)
    expect(message).not.toContain('secret')
  })

  it('are left alone if a newer release wrote them', async () => {
    camera.write([frame(1)], 0)
    camera.close()
    {
      using database = new DatabaseSync(file)
      database.exec('PRAGMA user_version = 2')
    }
    expect(camera.write([frame(2)], 0).failure?.message).toContain('the readings database')
    await expect(list({ unlabeled: true })).rejects.toThrow('the readings database')
  })

  it('tell a restarted actuator when each camera was last seen', () => {
    camera.write([frame(1), frame(2, { device: 'other' }), frame(3)], 0)
    const rows = readRecentRows(file, makeCamera(), { rows: 1, among: 10, beforeMs: 0 })
    expect(rows.map(({ device, timeMs }) => `${device} ${timeMs}`)).toEqual([
      'other 2000',
      'secret-door 3000',
    ])
  })

  it('are buffered by their size while the disk fails', () => {
    const buffer = new RowBuffer(100)
    for (const seconds of [1, 2, 3]) buffer.add(frame(seconds, { bytes: 40 }))
    buffer.requeue([frame(0, { bytes: 40 })])
    expect(buffer.takeAll().map(({ timeMs }) => timeMs)).toEqual([2000, 3000])
    expect(buffer.counts.dropped).toBe(2)
  })
})
