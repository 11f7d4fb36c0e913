// Records a release's public API and wire protocol: `node e2e/compatibility/surface/main.ts <commit>`.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { run } from '#build/common/run.ts'

import { RECORDED, readFileAt, parseRelease, ensureSources } from '../release.ts'
import { readSurface } from './surface.ts'

const commit = parseRelease(process.argv[2])
const folder = join(RECORDED, commit)
await mkdir(join(folder, 'wire'), { recursive: true })
const path = join(folder, 'surface.json')
await writeFile(path, JSON.stringify(await readSurface(await ensureSources(commit))))
await run('oxfmt', ['--write', path])
await writeFile(
  join(folder, 'wire', 'tributary.proto'),
  await readFileAt(commit, 'federation/wire/tributary.proto'),
)
