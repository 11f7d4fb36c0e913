import { expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import { aManifest } from '../testing/models.ts'
import { FileSet } from './file-set.ts'
import { FileStore } from './file-store.ts'
import { listFolder } from './list-folder.ts'
import { SIDE, configure, createFolder, toImages } from './testing/folder.ts'

const CLASSIFIER = aManifest({ input: [1, SIDE, SIDE], label: [], classes: 2 })
const NAMES = Array.from({ length: 41 }, (_, file) => `${String(file).padStart(2, '0')}.png`)
const getPatient = (file: number): string => (file === 40 ? '' : `${file % 20 < 10 ? 'p' : 'P'}${file % 10}`)

async function divide(seed: number, changes: object, store = new FileStore()) {
  const rows = NAMES.map((name, file) => `${name},${file % 2 ? 'red' : 'green'},${getPatient(file)}\n`)
  const dir = createFolder({ ...toImages(NAMES), 'labels.csv': `file,label,patient\n${rows.join('')}` })
  const configuration = configure(dir, {
    labels: { type: 'Table', file: 'labels.csv' },
    groupBy: ['patient'],
    ...changes,
  })
  const set = new FileSet(await listFolder(configuration), configuration, { store })
  const { training, heldOut, source } = await set.divide(CLASSIFIER, {
    fraction: 0.2,
    kind: HoldoutSplit.RANDOM,
    seed,
  })
  const toPatients = (files: Uint32Array) => new Set(Array.from(files, (file) => file % 10))
  return {
    trained: toPatients(training),
    held: toPatients(heldOut),
    people: source.people,
    ...set.getReport(),
  }
}

it.each([1, 2, 3])('holds out whole patients with seed %i, and skips a file without one', async (seed) => {
  const { trained, held, skipped, notes } = await divide(seed, { splitsGroups: true })
  expect([trained.size, held.size, skipped, notes]).toEqual([8, 2, { missingGroup: 1 }, []])
})

it("counts the patients as people if a site's policy names them", async () => {
  expect(new Set((await divide(1, { person: ['patient'] })).people).size).toBe(10)
})

it('warns if another split divides the patients', async () => {
  expect((await divide(1, {})).notes).toEqual([
    expect.stringContaining('set evaluation.split of the FederatedRound to Groups'),
  ])
})

it('holds out no patient that the campaign has trained on, even if the draw changes', async () => {
  const store = new FileStore()
  const { trained } = await divide(1, { splitsGroups: true }, store)
  expect((await divide(2, { splitsGroups: true }, store)).held.intersection(trained).size).toBe(0)
})
