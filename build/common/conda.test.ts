// The conda client is a script here. The set-up of the cluster tests runs the real one.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, it } from 'vitest'
import { run } from './run.ts'

const SCRIPT = `import { ensureCondaPackages } from '${new URL('conda.ts', import.meta.url).href}'
  console.log(await ensureCondaPackages(['oras==1.2.3']))`

let dir: string
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'tributary-conda-'))
  return () => rmSync(dir, { recursive: true })
})

function writeClient(name: string, create: string): void {
  const script = `#!/bin/sh\n[ "$1" = --version ] && exit\necho "$*" >> ${dir}/calls\n${create}\n`
  writeFileSync(join(dir, name), script, { mode: 0o755 })
}

async function install(): Promise<string> {
  const environment = { PATH: dir, HOME: dir, XDG_CACHE_HOME: '' }
  return (await run(process.execPath, ['--input-type=module', '--eval', SCRIPT], { environment })).trim()
}

it('installs nothing without a client', async () => {
  expect(await install()).toBe('undefined')
})

it('replaces an interrupted installation, from conda-forge alone, and then keeps it', async () => {
  const prefix = join(dir, '.cache/tributary/conda/oras-1.2.3')
  mkdirSync(join(prefix, 'partial'), { recursive: true })
  writeClient('conda', `/bin/mkdir ${prefix}`)
  expect([await install(), await install()]).toEqual([`${prefix}/bin`, `${prefix}/bin`])
  expect(existsSync(join(prefix, 'partial'))).toBe(false)
  expect(readFileSync(join(dir, 'calls'), 'utf8')).toBe(
    `create --yes --prefix ${prefix} --override-channels --channel conda-forge --no-pin oras==1.2.3\n`,
  )
})

it('says why the client failed', async () => {
  writeClient('micromamba', 'echo oras does not exist >&2; exit 1')
  await expect(install()).rejects.toThrow('oras does not exist')
})
