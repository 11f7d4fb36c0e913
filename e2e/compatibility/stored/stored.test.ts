// The current readers must return everything that a release read from its own files. Many readers treat an unreadable
// file as absent, so the test compares values.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { beforeAll, describe, expect, it } from 'vitest'

import { compare } from '../behaviour/outcome.ts'
import { unpack } from '../folders/packed.ts'
import { FIRST_RELEASE, PRESENT, RELEASES } from '../release.ts'
import { createLoad } from './format.ts'
import { getFormats } from './formats.ts'
import { type Recording, readRecording } from './recording.ts'

const load = createLoad(PRESENT)

// The first release has none of these formats.
describe.each(RELEASES.filter((each) => each !== FIRST_RELEASE))('files stored by release %s', (release) => {
  let recording: Recording
  beforeAll(async () => {
    recording = await readRecording(release)
  })

  it('has a reader for every recorded sample', () => {
    expect(Object.keys(getFormats(release))).toEqual(Object.keys(recording))
  })

  it.each(Object.entries(getFormats(release)))(
    'reads %s without losing data',
    async (name, { read, amend, tolerance = 0 }) => {
      const { files = {}, found } = recording[name] ?? {}
      expect(found).toBeDefined()
      await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-stored-'))
      await unpack(files, folder.path)
      const expected = amend ? await amend(found, folder.path) : found
      expect(compare(expected, await read(load, folder.path), 'found', tolerance)).toEqual([])
    },
  )
})
