// Formats that 0.3.0 added. Today's readers must not misread a later version of them.
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { FileIndex } from '#data-readers/folders/file-index.ts'
import { FileStore } from '#data-readers/folders/file-store.ts'
import { InitialEvaluationFile } from '#edge-agent/trainer/participant/initial-evaluation.ts'
import { StateLossFile } from '#edge-agent/trainer/participant/state-loss.ts'
import { ClosedRecord } from '#federation/coordinator/store/results.ts'
import { StatisticsFiles } from '#federation/coordinator/store/statistics-files.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'

const createDirectory = async () => await mkdtempDisposable(join(tmpdir(), 'tributary-marked-'))

it('rejects newer results in closed.json', async () => {
  await using dir = await createDirectory()
  const path = join(dir.path, 'closed.json')
  const results = { summary: { evaluations: 0, metrics: {} }, outliers: { nodes: [], peaks: {} } }
  await writeRecord(path, { closedMs: 1, results })
  expect(await readRecord(path, ClosedRecord)).toEqual({ closedMs: 1, results })
  await writeRecord(path, { closedMs: 1, results: { ...results, formatVersion: 2 } })
  await expect(readRecord(path, ClosedRecord)).rejects.toThrow(/format version 2 /)
})

it('rejects a newer statistics file', async () => {
  await using dir = await createDirectory()
  const files = new StatisticsFiles(dir.path)
  const statistics = { values: {}, withheld: 'TooFewSamples' }
  await files.write('a', { statistics })
  expect(await files.read('a')).toEqual({ statistics })
  const path = join(dir.path, 'statistics', 'a.bin')
  await writeFile(path, (await readFile(path)).fill(2, 0, 1))
  await expect(files.read('a')).rejects.toThrow(/format version 2 /)
})

it('treats a newer initial.json as absent', async () => {
  await using dir = await createDirectory()
  const path = join(dir.path, 'initial.json')
  const file = new InitialEvaluationFile(path, 'campaign')
  await file.save({ samples: 1, metrics: { loss: 1 } })
  expect(await file.exists()).toBe(true)
  await writeFile(path, (await readFile(path, 'utf8')).replace('"formatVersion":1', '"formatVersion":2'))
  expect(await file.take(1)).toBeUndefined()
})

it('treats a newer state-loss.json as absent', async () => {
  await using dir = await createDirectory()
  const path = join(dir.path, 'state-loss.json')
  const file = new StateLossFile(path, 'campaign')
  const report = { rows: 1, samples: 1, skipped: {}, notes: [] }
  await file.save(2)
  expect((await file.annotate(report)).notes).toHaveLength(1)
  await writeFile(path, (await readFile(path, 'utf8')).replace('"formatVersion":1', '"formatVersion":2'))
  expect(await file.annotate(report)).toEqual(report)
})

it('treats a newer files.index and trained.index as absent', async () => {
  await using dir = await createDirectory()
  const open = () => new FileStore({ stateDir: dir.path })
  const count = async () => [(await open().loadIndex('source'))?.count, (await open().loadTrained()).length]
  await open().saveIndex(FileIndex.create('source', 2))
  await open().saveTrained(Float64Array.of(1, 2, 3))
  expect(await count()).toEqual([2, 3])
  for (const path of ['files.index', 'trained.index'].map((name) => join(dir.path, name))) {
    const text = await readFile(path, 'latin1')
    await writeFile(path, text.replace('"formatVersion":1', '"formatVersion":2'), 'latin1')
  }
  expect(await count()).toEqual([undefined, 0])
})
