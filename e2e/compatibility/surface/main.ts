// Records a release's public API and wire protocol: `node e2e/compatibility/surface/main.ts <commit>`.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { RECORDED, readFileAt, parseRelease, ensureSources } from '../release.ts'
import { readSurface } from './surface.ts'

const commit = parseRelease(process.argv[2])
const folder = join(RECORDED, commit)
await mkdir(join(folder, 'wire'), { recursive: true })
// Indentation would double the file's size.
await writeFile(join(folder, 'surface.json'), JSON.stringify(await readSurface(await ensureSources(commit))))
await writeFile(
  join(folder, 'wire', 'tributary.proto'),
  await readFileAt(commit, 'federation/wire/tributary.proto'),
)
