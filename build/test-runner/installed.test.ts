import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'

const lock = {
  '': {},
  'node_modules/hono': { version: '4.0.0' },
  'node_modules/typescript': { version: '5.0.0', dev: true },
  'node_modules/for-another-system': { version: '1.0.0', optional: true },
}

let dir: string
beforeEach(() => {
  dir = mkdtempSync(path.join(tmpdir(), 'tributary-installed-'))
  mkdirSync(path.join(dir, 'node_modules'))
  writeFileSync(path.join(dir, 'package-lock.json'), JSON.stringify({ packages: lock }))
})
afterEach(() => {
  rmSync(dir, { recursive: true })
})

it.each([
  { there: { hono: '4.0.0', typescript: '5.0.0' }, flags: [], lacks: '' },
  { there: { hono: '4.0.0' }, flags: [], lacks: 'typescript' },
  { there: { hono: '4.0.0' }, flags: ['--omit=dev'], lacks: '' },
  { there: { typescript: '5.0.0' }, flags: ['--omit=dev'], lacks: 'hono' },
  { there: { hono: '3.0.0' }, flags: ['--omit=dev'], lacks: 'hono' },
])(
  'detects missing or outdated dependencies (expected: "$lacks", installed: $there, flags: $flags)',
  ({ there, flags, lacks }) => {
    const packages = Object.fromEntries(
      Object.entries(there).map(([name, version]) => [`node_modules/${name}`, { version }]),
    )
    writeFileSync(path.join(dir, 'node_modules', '.package-lock.json'), JSON.stringify({ packages }))
    const program = path.join(import.meta.dirname, 'installed.ts')
    const { stderr, status } = spawnSync(process.execPath, [program, ...flags], { cwd: dir })
    expect({ status, said: stderr.toString() }).toEqual(
      lacks ? { status: 1, said: `node_modules lacks node_modules/${lacks}\n` } : { status: 0, said: '' },
    )
  },
)
