// Records the previous release's public API and wire protocol: `node e2e/compatibility/surface/main.ts`.
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { LAST_RELEASE, RECORDED, ensureSources } from '../release.ts'
import { readSurface } from './surface.ts'

const sources = await ensureSources(LAST_RELEASE)
const folder = join(RECORDED, LAST_RELEASE)
await mkdir(join(folder, 'wire'), { recursive: true })
// Indentation would double the file's size.
await writeFile(join(folder, 'surface.json'), JSON.stringify(await readSurface(sources)))
await copyFile(
  join(sources, 'libraries/federation/wire/tributary.proto'),
  join(folder, 'wire', 'tributary.proto'),
)
