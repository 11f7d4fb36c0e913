// Tests that a site can still read version 1 of its record of accepted models. Never edit the sample in testdata/.
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { pack, type Packed, unpack } from '../folders/packed.ts'
import { PRESENT } from '../release.ts'
import { createLoad } from './format.ts'
import { FACTS, SITE_COLLECTION_FORMATS, toVersion } from './formats/site-collection.ts'

const SAMPLE = await readFile(join(import.meta.dirname, 'testdata/acceptances-v1.json'), 'utf8')
const FOUND = {
  facts: FACTS,
  digests: [toVersion(3).digest, toVersion(2).digest],
  versionId: 'bea7da15965aca7d0129f1476ecb1673',
  changeId: '1ad90e604c9b63122a4cff9a2dcd936a',
}
const { write, read } = SITE_COLLECTION_FORMATS['acceptances/']
const load = createLoad(PRESENT)

const createDirectory = async () => await mkdtempDisposable(join(tmpdir(), 'tributary-stored-'))

it('reads version 1 of the acceptances without losing data, and asks with the same IDs', async () => {
  await using folder = await createDirectory()
  await unpack(JSON.parse(SAMPLE) as Packed, folder.path)
  expect(await read(load, folder.path)).toMatchObject(FOUND)
})

it('finds the same values in the acceptances that it writes today', async () => {
  await using folder = await createDirectory()
  await write(load, folder.path)
  expect(await read(load, folder.path)).toMatchObject(FOUND)
})

it('rejects newer acceptances, and does not replace them', async () => {
  await using folder = await createDirectory()
  const newer = JSON.parse(
    SAMPLE.replace(/"formatVersion": 1(?=,\s+"model")/, '"formatVersion": 2'),
  ) as Packed
  await unpack(newer, folder.path)
  await expect(read(load, folder.path)).rejects.toThrow(/format version 2 /)
  expect(await pack(folder.path)).toEqual(newer)
})

it('reads the kept settings that it writes', async () => {
  await using folder = await createDirectory()
  const format = SITE_COLLECTION_FORMATS['settings.json']
  await format.write(load, folder.path)
  expect(await format.read(load, folder.path)).toEqual({ acceptance: 'EachVersion', models: ['wear'] })
})
