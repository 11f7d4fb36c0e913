import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { SpareFiles } from '../store/spare-files.ts'
import { Round } from './round.ts'
import { uploadPath } from './update-files.ts'

const SIZE = 100_000
const DIGEST = `sha256:${'a'.repeat(64)}`
const FACTS = { digest: DIGEST, size: SIZE, samples: 1, steps: 1, loss: 0, acceptedMs: 0 }

let directory: string
let round: Round
let spares: SpareFiles
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-round-'))
  spares = new SpareFiles(directory)
  await spares.open()
  round = await Round.create(join(directory, 'round'), {
    round: 1,
    attempt: 1,
    participants: ['a', 'b'],
    minimumUpdates: 1,
    openedMs: 0,
    deadlineMs: 1,
    base: { digest: DIGEST, size: 4 },
    state: {},
    learningRate: 0.1,
    population: 2,
  })
  for (const node of ['a', 'b']) {
    const path = uploadPath(round.directory, node, DIGEST)
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, Buffer.alloc(SIZE))
  }
  await round.addUpdate({ participant: 'a', ...FACTS })
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

it('keeps the records when it removes update files, and recycles a file only if its update was accepted', async () => {
  await round.dropUpdateBytes(spares)
  expect(await readdir(round.uploadDirectory('a'))).toEqual(['update.json'])
  expect(await readdir(round.uploadDirectory('b'))).toEqual([])
  expect(await readdir(join(directory, 'spares'))).toHaveLength(1)
})

it('deletes idle partial uploads but never an accepted update', async () => {
  const left = async (): Promise<string[][]> =>
    Promise.all(['a', 'b'].map(async (node) => readdir(round.uploadDirectory(node))))
  const [a, b] = await left()
  await round.dropPartials((dir) => dir !== round.uploadDirectory('b'))
  expect(await left()).toEqual([a, b])
  await round.dropPartials(() => true)
  expect(await left()).toEqual([a, []])
})
