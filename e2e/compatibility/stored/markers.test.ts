// Adds a format version to a release's files. Readers must treat a file with version 1 like an unmarked file. They must
// reject version 2.
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import { unpack } from '../folders/packed.ts'
import { BEFORE_PRIVACY, PRESENT } from '../release.ts'
import { createLoad } from './format.ts'
import { EARLIER_FORMATS } from './formats/earlier.ts'
import { readRecording } from './recording.ts'

type Mark = (text: string, version: number) => string

const load = createLoad(PRESENT)
const recording = await readRecording(BEFORE_PRIVACY)

const inFirstObject: Mark = (text, version) => text.replace('{', `{"formatVersion":${version},`)

describe.each<[format: string, file: string, mark: Mark]>([
  ['rollout.json', 'rollout.json', inFirstObject],
  ['agents.json', 'agents.json', inFirstObject],
  ['publishing.json', 'publishing.json', inFirstObject],
  ['samples.json', 'samples.json', inFirstObject],
  ['owner.json', 'city/traffic/owner.json', inFirstObject],
  // Overwrite a field and keep its length, because protobuf strings are length-prefixed.
  [
    'tributary.data',
    'model.onnx',
    (text, version) =>
      text.replace('"classes":["free","jammed"]', (field) =>
        `"formatVersion":${version}`.padEnd(field.length),
      ),
  ],
  ['TRM1', 'delta', (text, version) => text.replace('TRM1', `TRM${version}`)],
])('%s', (format, file, mark) => {
  async function readMarked(version: number): Promise<unknown> {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-marked-'))
    await unpack(recording[format]?.files ?? {}, folder.path)
    const path = join(folder.path, file)
    await writeFile(path, mark(await readFile(path, 'latin1'), version), 'latin1')
    return await EARLIER_FORMATS[format]?.read(load, folder.path)
  }

  it('is readable with format version 1', async () => {
    const found = structuredClone(recording[format]?.found)
    if (format === 'tributary.data') Reflect.deleteProperty(found as object, 'classes')
    expect({ found: await readMarked(1) }).toMatchObject({ found })
  })

  it('is rejected with the next format version', async () => {
    const next = format === 'tributary.data' ? 3 : 2
    await expect(readMarked(next)).rejects.toThrow(`format version ${next} `)
  })
})
