// Records the previous release's files and the values that it reads from them: `node e2e/compatibility/stored/main.ts`.
// The formats use the checkout's module names, so record a release before its modules are renamed.
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

import { run } from '#build/common/run.ts'

import { pack } from '../folders/packed.ts'
import { LAST_RELEASE, ensureSources } from '../release.ts'
import { createLoad } from './format.ts'
import { getFormats } from './formats.ts'
import { type Recording, recordingPath } from './recording.ts'

const load = createLoad(await ensureSources(LAST_RELEASE))
const recording: Recording = {}
for (const [name, { write, read }] of Object.entries(getFormats(LAST_RELEASE))) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-stored-'))
  await write(load, folder.path)
  recording[name] = { files: await pack(folder.path), found: await read(load, folder.path) }
}
const path = recordingPath(LAST_RELEASE)
await mkdir(dirname(path), { recursive: true })
await writeFile(path, JSON.stringify(recording))
await run('oxfmt', ['--write', path])
