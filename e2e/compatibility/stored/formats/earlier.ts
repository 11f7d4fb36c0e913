// The stored formats that 0.2.0 added.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Drift from '#edge-agent/model-server/monitoring/prediction-drift.ts'
import type * as Store from '#edge-agent/model-server/store/store.ts'
import type * as Owner from '#edge-agent/model-server/store/local-override.ts'
import type * as Recall from '#edge-agent/collector/actuators/recent-rows.ts'
import type * as Readings from '#edge-agent/collector/store/writer.ts'
import type * as Samples from '#edge-agent/trainer/data/sample-record.ts'
import type * as Delta from '#federation/artifact/model-delta.ts'
import type * as Agents from '#hub/fleet/agent-states.ts'
import type * as Exports from '#hub/export/queue.ts'
import type * as Rollout from '#hub/rollout/rollout-file.ts'
import type * as Description from '#training/data/data-description.ts'

import { encodeModel, node, value, weight } from '../../behaviour/corpus/onnx.ts'
import { DAY_MS, FILE, type Formats, ignore, type Load, MANIFEST, MODEL } from '../format.ts'

/** Builds a model that is large enough for a delta to be smaller than the model file. */
export function makeModel(step: number): Uint8Array {
  const w = weight('w', 32, 32)
  const floatData = (w.floatData ?? []).map((each, index) => each + (index % 50 === 0 ? step : 0))
  const rawData = new Uint8Array(Float32Array.from(floatData).buffer)
  const ends = { inputs: [value('x', ['N', 32])], outputs: [value('y', ['N', 32])] }
  return encodeModel({
    ...ends,
    nodes: [node('y = MatMul x w')],
    initializers: [{ ...w, floatData: [], rawData }],
  })
}

/** @param rolledOut pass 0 when reading, so that pending exports can only come from the stored file */
async function openExports(load: Load, directory: string, rolledOut: number, onChange = ignore) {
  const { ExportQueue } = await load<typeof Exports>('hub/export/queue.ts')
  const plan = { ...MODEL, publishing: { storageUris: ['oci://registry.example', 's3://away'], rolledOut } }
  const model = {
    directory,
    plan,
    versions: [{ version: 2, ...FILE, manifest: FILE }],
    deleted: new AbortController(),
  }
  const exportVersion = async (uri: string): Promise<string> =>
    uri.startsWith('oci')
      ? Promise.resolve('registry.example/city/traffic:v2')
      : Promise.reject(new Error('away'))
  // Up to 0.2.0 the exporter is a function.
  const exporter = Object.assign(exportVersion, {
    exportVersion,
    movePointer: async () => Promise.resolve(1),
  })
  const blobs = { path: () => '' }
  const clock = { now: () => 0, after: () => ignore }
  const context = { blobs, clock, exporter, onChange, logger: { info: ignore, warn: ignore, error: ignore } }
  return { model, publishing: await ExportQueue.load(model as never, context as never) }
}

export async function openStore(load: Load, folder: string): Promise<Store.ModelStore> {
  return new (await load<typeof Store>('edge-agent/model-server/store/store.ts')).ModelStore(folder)
}

export async function openDrift(load: Load, folder: string, now = () => 0): Promise<Drift.PredictionDrift> {
  const { PredictionDrift } = await load<typeof Drift>(
    'edge-agent/model-server/monitoring/prediction-drift.ts',
  )
  return new PredictionDrift({ file: join(folder, 'answer-drift.json'), now, random: () => 0 })
}

export const EARLIER_FORMATS: Formats = {
  'rollout.json': {
    write: async (load, folder) => {
      const { RolloutFile } = await load<typeof Rollout>('hub/rollout/rollout-file.ts')
      const progress = {
        stable: 2,
        candidate: { version: 4, step: 1, stepSinceMs: 5000 },
        refused: [{ version: 3, reason: 'GateFailed', message: 'accuracy', atMs: 4000 }],
        gates: [{ metric: 'accuracy', verdict: 'Failed', low: 0.2, high: 0.4, total: 300 }],
      }
      const record = { progress, told: ['edge-a'], back: { version: 2, nodes: ['edge-b'] } }
      await (await RolloutFile.open(folder)).write(record as never)
    },
    read: async (load, folder) => {
      const { RolloutFile } = await load<typeof Rollout>('hub/rollout/rollout-file.ts')
      const { progress, told, back } = await RolloutFile.open(folder)
      return { progress, told, back }
    },
  },
  'publishing.json': {
    write: async (load, folder) => {
      const copied = Promise.withResolvers<undefined>()
      const { model, publishing } = await openExports(load, folder, 2, () => copied.resolve(undefined))
      publishing.poke()
      await copied.promise
      model.deleted.abort()
      await publishing.stop()
    },
    read: async (load, folder) => (await openExports(load, folder, 0)).publishing.states,
  },
  'agents.json': {
    write: async (load, folder) => {
      const states = new (await load<typeof Agents>('hub/fleet/agent-states.ts')).AgentStates(folder)
      const failure = { failureReason: 'ModelUnusable', failureMessage: 'no memory', failedVersion: 3 }
      states.report({ node: 'edge-a', version: 2, digest: FILE.digest, lastReportMs: 7000, ...failure })
      await states.save()
    },
    read: async (load, folder) => {
      const states = new (await load<typeof Agents>('hub/fleet/agent-states.ts')).AgentStates(folder)
      await states.load(0, new Set(['edge-a']))
      return states.of('edge-a').record
    },
  },
  'owner.json': {
    write: async (load, folder) => {
      const { applyOverride } = await load<typeof Owner>('edge-agent/model-server/store/local-override.ts')
      const store = await openStore(load, folder)
      await writeFile(join(folder, 'download'), 'model')
      await store.stage(MANIFEST as never, Buffer.from('{}'), join(folder, 'download'))
      for (const command of ['hold', 'confirm'] as const)
        await applyOverride(store, { command, path: 'city/traffic', nowMs: 8000 })
    },
    read: async (load, folder) => {
      const { readOverride } = await load<typeof Owner>('edge-agent/model-server/store/local-override.ts')
      const store = await openStore(load, folder)
      return { ...(await readOverride(store, MODEL)), prepared: (await store.findStaged(MODEL))?.name }
    },
  },
  '.removed.json': {
    write: async (load, folder) => (await openStore(load, folder)).removed.add(MANIFEST),
    read: async (load, folder) => (await openStore(load, folder)).removed.findLast(MODEL),
  },
  'answer-drift.json': {
    write: async (load, folder) => {
      let day = 0
      const drift = await openDrift(load, folder, () => day * DAY_MS)
      for (; day < 3; day++) {
        const values = Array.from({ length: 1000 }, (_, index) => index % (2 + day))
        drift.add({ manifest: MANIFEST, predictions: [{ name: 'y', kind: 'class', values }] } as never)
      }
      await drift.save([MODEL])
    },
    read: async (load, folder) => {
      const drift = await openDrift(load, folder)
      await drift.load()
      return drift.getIndex(MANIFEST)
    },
  },
  'samples.json': {
    write: async (load, folder) => {
      const { SampleRecords } = await load<typeof Samples>('edge-agent/trainer/data/sample-record.ts')
      const record = {
        extent: { source: '["/data/a.sqlite"]', ends: { rows: 90, labels: 9 } },
        round: 3,
        border: 70,
      }
      await new SampleRecords(join(folder, 'samples.json')).save(undefined, record)
    },
    read: async (load, folder) => {
      const { SampleRecords } = await load<typeof Samples>('edge-agent/trainer/data/sample-record.ts')
      return await new SampleRecords(join(folder, 'samples.json')).load(undefined)
    },
  },
  'readings database': {
    write: async (load, folder) => appendReading(load, folder, 1000),
    // Append first, to check that the collector can still write to the old database.
    read: async (load, folder) => {
      await appendReading(load, folder, 2000)
      const { readRecentRows } = await load<typeof Recall>('edge-agent/collector/actuators/recent-rows.ts')
      const sensor = { name: 'road', properties: [{ name: 'speed' }, { name: 'rain' }] }
      return readRecentRows(join(folder, 'road.sqlite'), sensor as never, {
        rows: 9,
        among: 9,
        beforeMs: DAY_MS,
      })
    },
  },
  TRM1: {
    write: async (load, folder) => {
      const { encodeModelDelta } = await load<typeof Delta>('libraries/federation/artifact/model-delta.ts')
      await writeFile(join(folder, 'delta'), (await encodeModelDelta(makeModel(0), makeModel(1))) ?? '')
    },
    read: async (load, folder) => {
      const { applyModelDelta } = await load<typeof Delta>('libraries/federation/artifact/model-delta.ts')
      const delta = await readFile(join(folder, 'delta'))
      const next = makeModel(1)
      return { isNext: Buffer.from(await applyModelDelta(makeModel(0), delta, next.length)).equals(next) }
    },
  },
  'tributary.data': {
    write: async (load, folder) => {
      const { withDescription } = await load<typeof Description>(
        'libraries/training/data/data-description.ts',
      )
      const columns = [
        { name: 'speed', optional: true },
        { name: 'wind', categories: ['N', 'S'] },
      ]
      const window = { rows: 16, order: 'RowsFirst' } as const
      const description = { columns, window, classes: ['free', 'jammed'], threshold: 0.5 }
      await writeFile(join(folder, 'model.onnx'), withDescription(makeModel(0), description))
    },
    read: async (load, folder) => {
      const { descriptionIn } = await load<typeof Description>('libraries/training/data/data-description.ts')
      return descriptionIn(await readFile(join(folder, 'model.onnx')))
    },
  },
}

async function appendReading(load: Load, folder: string, timeMs: number): Promise<void> {
  const { Writer } = await load<typeof Readings>('edge-agent/collector/store/writer.ts')
  const limits = { isStepped: true, retentionMs: DAY_MS, maximumBytes: 2 ** 20 }
  const writer = new Writer({ file: join(folder, 'road.sqlite'), columns: ['speed', 'rain'], ...limits })
  writer.write([{ sensor: 'road', device: 'a', timeMs, values: [31.5, null] }], timeMs)
  writer.close()
}
