// Entry point of `make package` (npm package in dist/) and `make release` (all release artifacts in dist/release).
import path from 'node:path'
import { checkoutFolder } from '../common/paths.ts'
import { createProgress } from '../common/progress.ts'
import { buildNpmPackage } from './npm-package.ts'
import { buildRelease } from './release.ts'

const dist = path.join(checkoutFolder, 'dist')
const progress = createProgress()
if (process.argv[2] === 'package') {
  process.stdout.write(`${await buildNpmPackage(dist, progress)}\n`)
} else {
  const dir = path.join(dist, 'release')
  await buildRelease(dir, progress, process.env['RELEASE_URL'])
  process.stdout.write(`${dir}\n`)
}
