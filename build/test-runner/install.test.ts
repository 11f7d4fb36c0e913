// Runs install.sh with scripts in the place of the machine's programs. It stops at its first call of npm.
import { spawnSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const INSTALLS = 'Installing the packages'
const STOPS = 'Install micromamba'
const C23 = { cc: 'exit 0' }
const OTHERS = ['weed', 'oras', 'duckdb']

it.each([
  { target: 'test', programs: ['conda'], want: INSTALLS },
  { target: 'test', go: '1.21.0', programs: OTHERS, want: INSTALLS },
  { target: 'test', go: '1.21.0', programs: [], want: STOPS },
  { target: 'test', programs: OTHERS, want: STOPS },
  { target: 'cluster', go: '1.26.3', programs: [], want: INSTALLS },
  { target: 'cluster', go: '1.19.8', programs: [], want: STOPS },
  { target: 'cluster', programs: [], want: STOPS },
  { target: '', programs: [], want: INSTALLS },
])('says $want for the target $target with Go $go and $programs', ({ target, go, programs, want }) => {
  expect(
    install(target, ['npm', 'git', ...programs], { ...C23, ...(go && { go: `echo go${go}` }) }),
  ).toContain(want)
})

it.each([
  { target: '', want: 'apt-get update' },
  { target: 'build', want: 'Install them and run make again' },
])('says $want to root if the target $target lacks git', ({ target, want }) => {
  const root = { ...C23, id: 'echo 0', 'apt-get': 'echo apt-get "$@" >&2; exit 1' }
  expect(install(target, ['npm'], root)).toContain(want)
})

it.each([
  { target: 'build', want: 'Install GCC 16' },
  { target: 'demo', want: 'Installing the packages that the demo needs' },
])('says $want if the compiler rejects C23 for the target $target', ({ target, want }) => {
  expect(install(target, ['npm', 'git', 'cc'], {})).toContain(want)
})

/** Returns the script's stderr. `failing` and `scripts` are the only programs on the PATH. */
function install(target: string, failing: readonly string[], scripts: Record<string, string>): string {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'tributary-install-'))
  const script = join(dir.path, 'build/test-runner/install.sh')
  mkdirSync(join(script, '..'), { recursive: true })
  copyFileSync(join(import.meta.dirname, 'install.sh'), script)
  const bodies = {
    ...Object.fromEntries(failing.map((name) => [name, 'exit 1'])),
    ...scripts,
    dirname: 'echo "${1%/*}"',
  }
  for (const [name, body] of Object.entries(bodies))
    writeFileSync(join(dir.path, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 })
  return spawnSync('/bin/bash', [script, target], { env: { PATH: dir.path }, encoding: 'utf8' }).stderr
}
