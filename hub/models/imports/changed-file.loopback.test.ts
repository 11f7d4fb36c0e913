// Tests what a running hub does if the model's ConfigMap is edited while spec.source stays the same.
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { getSourceId } from '#federation/artifact/origin.ts'
import { type ModelPlan, ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { file } from '../../recovery/testing/sources.ts'
import { memorySource } from '../../testing/fakes.ts'
import { MODEL_URI } from '../../testing/harness.ts'
import { modelPlan, Scenario, until } from '../../testing/scenario.ts'
import type { ModelSource } from '../source.ts'
import { Model } from '../stored-model.ts'
import { getChangedFile } from './changed-file.ts'

const INVALID = Buffer.from('text')
const files = new Map<string, Uint8Array>()
let scenario: Scenario
let checks = 0
let isApiServerDown = false

const inspect: ModelSource['inspect'] = async ({ name, key }) => {
  checks += 1
  if (isApiServerDown) throw new Error('the API server is down')
  const bytes = files.get(`configmap://${name}/${key}`)
  return Promise.resolve(bytes && { resourceVersion: '1', digest: computeDigest(bytes) })
}

beforeEach(async () => {
  isApiServerDown = false
  files.set(MODEL_URI, file(0))
  const modelSource = { ...memorySource(files), inspect }
  scenario = await Scenario.start({ modelSource, sourceCheckIntervalMs: 5 })
})
afterEach(async () => scenario.stop())

/** Waits until the hub has completed a new check of the ConfigMap, and returns the model's state. */
async function check() {
  const wanted = checks + 2
  await until(() => checks >= wanted)
  return scenario.model()
}

async function apply(plan: Partial<ModelPlan> = {}) {
  await scenario.applyModel(modelPlan(plan))
  await until(async () => {
    const { phase, source } = await scenario.model()
    return phase !== Phase.ADMITTING && source?.reason !== 'Importing'
  })
  return check()
}

async function edit(bytes: Uint8Array | undefined) {
  if (bytes) files.set(MODEL_URI, bytes)
  else files.delete(MODEL_URI)
  return check()
}

async function listWriteTimes(): Promise<number[]> {
  const directory = join(scenario.test.directory, 'models')
  const names = await readdir(directory, { recursive: true })
  return Promise.all(names.map(async (name) => (await stat(join(directory, name))).mtimeMs))
}

it('reports another file without importing it or writing, until it is put back or deleted', async () => {
  expect((await apply()).changedFile).toBeUndefined()
  await scenario.restart()
  const written = await listWriteTimes()
  expect(await edit(file(7))).toMatchObject({
    phase: Phase.READY,
    versions: [{ version: 1 }],
    source: { reason: 'Imported' },
    changedFile: {
      sourceId: getSourceId({ storageUri: MODEL_URI }),
      digest: computeDigest(file(7)),
      unusedRevision: 1,
    },
  })
  expect((await edit(file(0))).changedFile).toBeUndefined()
  await edit(file(8))
  expect((await edit(undefined)).changedFile).toBeUndefined()
  expect(await listWriteTimes()).toEqual(written)
})

it('reports an edit during a restart, also while the API server is down, until it is imported', async () => {
  await apply()
  await scenario.restart(async () => Promise.resolve(void files.set(MODEL_URI, file(7))))
  await check()
  isApiServerDown = true
  expect((await check()).changedFile?.unusedRevision).toBe(1)
  isApiServerDown = false
  expect(await apply({ sourceRevision: 1 })).toMatchObject({ source: { version: 2 }, changedFile: undefined })
})

it('names a revision that was never used, and accepts a file that became a later version', async () => {
  await apply()
  await edit(file(7))
  await apply({ sourceRevision: 1 })
  expect((await apply()).changedFile).toBeUndefined()
  expect((await edit(file(8))).changedFile?.unusedRevision).toBe(2)
})

it('says that the file of an earlier version needs force', async () => {
  await apply()
  await edit(file(7))
  await apply({ sourceRevision: 1 })
  expect((await edit(file(0))).changedFile).toMatchObject({ unusedRevision: 2, needsForce: true })
})

it.each([
  { name: 'first file', earlier: [], plan: {}, bytes: INVALID },
  { name: 'later file', earlier: [{}], plan: { sourceRevision: 1 }, bytes: INVALID },
  { name: 'digest', earlier: [], plan: { digest: computeDigest(file(7)) }, bytes: file(8) },
])('reports the correction of a rejected $name, also after a restart', async ({ earlier, plan, bytes }) => {
  for (const each of earlier) await apply(each)
  files.set(MODEL_URI, bytes)
  expect((await apply(plan)).changedFile).toBeUndefined()
  await scenario.restart(async () => Promise.resolve(void files.set(MODEL_URI, file(7))))
  const { changedFile, versions } = await check()
  expect([changedFile?.digest, versions.length]).toEqual([computeDigest(file(7)), earlier.length])
  const after = await apply({ ...plan, sourceRevision: changedFile?.unusedRevision })
  expect(after).toMatchObject({ source: { reason: 'Imported' }, changedFile: undefined })
})

it('compares with the first check if an older release recorded no digest', async () => {
  await apply()
  const model = await Model.load(join(scenario.test.directory, 'models', modelPlan().uid), 0)
  if (!model) throw new Error('the model is not stored')
  model.admission = { outcome: 'Refused', reason: '', message: '', parameterCount: 0 }
  const found = ['first', 'other'].map((digest) => {
    const current = { resourceVersion: '1', digest }
    model.checkedFile = { sourceId: getSourceId({ storageUri: MODEL_URI }), current, firstDigest: 'first' }
    return getChangedFile(model)?.digest
  })
  expect(found).toEqual([undefined, 'other'])
})
