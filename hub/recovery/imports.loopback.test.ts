// No loss of data, restore or revert may make an earlier source a new version.
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { MODEL } from '#federation/coordinator/testing/plans.ts'
import { computeDigest } from '#util/digest.ts'
import { tinyModel } from '../testing/fakes.ts'
import { MODEL_URI } from '../testing/harness.ts'
import { TestFleet } from './testing/fleet.ts'
import { changeSource, file, listVersions, TAG, waitForSource } from './testing/sources.ts'

let fleet: TestFleet
afterEach(async () => fleet.stop())

const KNOWN = { reason: 'AlreadyInLineage' }

/** Versions 1 and 3 are imported, and the nodes store only the trained versions 4 and 5. The tag has moved since. */
async function startWithTwoSources(): Promise<{ backup: string }> {
  fleet = await TestFleet.start()
  const backup = await fleet.backUp()
  await changeSource(fleet, TAG, file(7))
  await fleet.waitUntilServing(3)
  await fleet.waitUntilServing(await fleet.train())
  await fleet.waitUntilServing(await fleet.train())
  fleet.scenario.test.files.set(TAG, file(8))
  return { backup }
}

async function expectNoImport(): Promise<void> {
  expect(await changeSource(fleet, TAG)).toMatchObject({ version: 3, digest: computeDigest(file(7)) })
  expect(await changeSource(fleet, MODEL_URI)).toMatchObject({ ...KNOWN, version: 1 })
  expect(await changeSource(fleet, 's3://copy/first', file(0))).toMatchObject({ ...KNOWN, version: 1 })
  expect(await changeSource(fleet, 's3://copy/second', file(7))).toMatchObject({ ...KNOWN, version: 3 })
  await fleet.waitUntilServing(await fleet.train())
  for (const { served } of fleet.nodes) expect(served).toEqual([1, 2, 3, 4, 5, 6])
}

describe('earlier sources stay known', () => {
  it('from the status after the volume is lost, before any node has connected', async () => {
    await startWithTwoSources()
    await fleet.restore(undefined, { connect: false })
    const { history } = await fleet.apply()
    expect(JSON.parse(history?.imports ?? '')).toMatchObject([{ version: 1 }, { version: 3 }])
    for (const node of fleet.nodes) node.connect()
    await expectNoImport()
  })

  it('after a restore of a volume that predates the second source', async () => {
    const { backup } = await startWithTwoSources()
    await fleet.restore(backup)
    await expectNoImport()
  })

  it('from the nodes alone after volume and status are lost', async () => {
    await startWithTwoSources()
    await fleet.restore()
    fleet.recreateObject()
    await fleet.apply()
    await fleet.waitFor(/spec.recovery.adopt/)
    fleet.history.adopt = MODEL
    await fleet.applyUntilReady()
    await expect.poll(async () => listVersions(fleet)).toEqual([5, 4])
    await expectNoImport()
  })

  it.each([
    ['the first source', MODEL_URI],
    ['a tag that has moved', TAG],
  ])('if an object is restored with %s, which it adopts at once', async (_name, storageUri) => {
    await startWithTwoSources()
    fleet.recreateObject()
    fleet.spec.storageUri = storageUri
    await fleet.applyUntilReady()
    expect((await fleet.state()).history?.uid).toBe(MODEL)
    await expectNoImport()
  })
})

it('does not import the source of an object that adopts by request, until its revision changes', async () => {
  fleet = await TestFleet.start()
  fleet.recreateObject()
  fleet.history.adopt = MODEL
  expect(await changeSource(fleet, TAG, file(7))).toMatchObject({ reason: 'SourceNotRead' })
  expect(await listVersions(fleet)).toEqual([2, 1])
  expect(await changeSource(fleet, TAG, file(7), { sourceRevision: 1 })).toMatchObject({ version: 3 })
})

it('remembers a rejection after the volume is lost, although the tag has moved to a file that fits', async () => {
  fleet = await TestFleet.start()
  const rejection = await changeSource(fleet, TAG, tinyModel(Float32Array.of(1)))
  await fleet.writeStatus()
  fleet.scenario.test.files.set(TAG, file(7))
  await fleet.restore()
  await fleet.applyUntilReady()
  expect(await waitForSource(fleet)).toEqual(rejection)
  expect(await fleet.train()).toBe(3)
})

it('restores a lost import from its source if no node can upload it', async () => {
  fleet = await TestFleet.start()
  await changeSource(fleet, TAG, file(7))
  await fleet.waitUntilServing(3)
  for (const node of fleet.nodes) node.canUpload = false
  await fleet.restore()
  await fleet.applyUntilReady()
  expect((await fleet.state()).versions).toMatchObject([{ version: 3, digest: computeDigest(file(7)) }])
})

it('continues a volume and a status whose versions have no origin', async () => {
  fleet = await TestFleet.start()
  const backup = await fleet.backUp()
  const directory = join(backup, 'models', MODEL)
  const records = (await readdir(join(directory, 'versions'))).map((name) => join('versions', name))
  const dropNewer = (key: string, value: unknown): unknown =>
    ['origin', 'imports', 'parameterCount'].includes(key) ? undefined : value
  for (const name of [...records, 'history.json']) {
    const record: unknown = JSON.parse(await readFile(join(directory, name), 'utf8'), dropNewer)
    await writeFile(join(directory, name), JSON.stringify(record))
  }
  const plan = JSON.parse(await readFile(join(directory, 'plan.json'), 'utf8')) as object
  fleet.history.imports = undefined
  await writeFile(join(directory, 'plan.json'), JSON.stringify({ ...plan, history: undefined }))
  fleet.scenario.test.files.set(MODEL_URI, file(9))
  await fleet.restore(backup, { connect: false })
  // The source was changed while the hub was being upgraded.
  expect(await changeSource(fleet, TAG, file(7))).toMatchObject({ reason: 'Imported', version: 3 })
  expect(await changeSource(fleet, MODEL_URI)).toMatchObject({ ...KNOWN, version: 1 })
  const { versions, parameterCount } = await fleet.state()
  expect([versions.map(({ origin }) => origin?.type), parameterCount]).toEqual([
    ['Source', undefined, undefined],
    4,
  ])
})
