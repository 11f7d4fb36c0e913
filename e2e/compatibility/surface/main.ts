// Records a release's public API and wire protocol: `node e2e/compatibility/surface/main.ts <commit>`.
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { RECORDED, locate, parseRelease, ensureSources } from '../release.ts'
import { readSurface } from './surface.ts'

const commit = parseRelease(process.argv[2])
const sources = await ensureSources(commit)
const folder = join(RECORDED, commit)
await mkdir(join(folder, 'wire'), { recursive: true })
// Indentation would double the file's size.
await writeFile(join(folder, 'surface.json'), JSON.stringify(await readSurface(sources)))
await copyFile(
  locate(sources, 'libraries/federation/wire/tributary.proto'),
  join(folder, 'wire', 'tributary.proto'),
)
