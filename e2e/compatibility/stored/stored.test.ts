// The current readers must return everything that a release read from its own files. Many readers treat an unreadable
// file as absent, so the test compares values.
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import { type Packed, unpack } from '../folders/packed.ts'
import { PRESENT, RECORDED, RELEASED, RELEASES, importFrom } from '../release.ts'
import { FORMATS, type Load } from './formats.ts'

type Recording = Record<string, { files: Packed; found: unknown } | undefined>

const load: Load = async (path) => await importFrom(PRESENT, path)

// The first release has none of these formats.
describe.each(RELEASES.filter((release) => release !== RELEASED))('files stored by release %s', (release) => {
  it.each(Object.entries(FORMATS))('reads %s without losing data', async (name, { read }) => {
    const recording = JSON.parse(await readFile(join(RECORDED, release, 'stored.json'), 'utf8')) as Recording
    const { files = {}, found } = recording[name] ?? {}
    expect(found).toBeDefined()
    await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-stored-'))
    await unpack(files, folder.path)
    expect({ found: await read(load, folder.path) }).toMatchObject({ found })
  })
})
