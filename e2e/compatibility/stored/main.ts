// Records a release's files and the values that it reads from them: `node e2e/compatibility/stored/main.ts <commit>`.
// Run this script in that release's checkout, because module names change.
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { run } from '#build/common/run.ts'

import { pack } from '../folders/packed.ts'
import { RECORDED, importFrom, parseRelease, ensureSources } from '../release.ts'
import { FORMATS, type Load } from './formats.ts'

const release = parseRelease(process.argv[2])
const sources = await ensureSources(release)
const load: Load = async (path) => await importFrom(sources, path)
const recording: Record<string, unknown> = {}
for (const [name, { write, read }] of Object.entries(FORMATS)) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-stored-'))
  await write(load, folder.path)
  recording[name] = { files: await pack(folder.path), found: await read(load, folder.path) }
}
const path = join(RECORDED, release, 'stored.json')
await writeFile(path, JSON.stringify(recording))
await run('oxfmt', ['--write', path])
