// Exits with 0 if node_modules matches package-lock.json and has the required Node.js version. Reads npm's hidden
// lockfile, which both `npm install` and `npm ci` write. With --omit=dev, dev dependencies may be missing.
import { readFileSync } from 'node:fs'
import { z } from 'zod'

const Lock = z.object({
  packages: z.record(
    z.string(),
    z.object({
      version: z.string().optional(),
      optional: z.boolean().optional(),
      dev: z.boolean().optional(),
    }),
  ),
})

const read = (file: string) => Lock.parse(JSON.parse(readFileSync(file, 'utf8'))).packages
const locked = read('package-lock.json')
const found = read('node_modules/.package-lock.json')

const omitDev = process.argv.includes('--omit=dev')

// Optional packages, such as those for other platforms, may be missing.
const stale = Object.entries(locked).filter(([path, { version, optional, dev }]) => {
  const installed = found[path]
  if (path === '') return false
  return installed ? installed.version !== version : !optional && !(dev && omitDev)
})

if (stale.length > 0) {
  process.stderr.write(`node_modules lacks ${stale.map(([path]) => path).join(', ')}\n`)
  process.exitCode = 1
}
// With --omit=dev (used by the demo), a newer system Node.js is accepted too.
const major = Number.parseInt(process.versions.node)
if (omitDev ? major < 26 : major !== 26) {
  process.stderr.write(
    `node_modules/.bin/node is ${process.version}, v26 is needed: was npm ci run with --ignore-scripts?\n`,
  )
  process.exitCode = 1
}
