// Presses Tab in real shells. `tributary` is a wrapper that prints its arguments, unless it is asked to complete.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { silentProgress } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { ensurePackages } from '#build/common/system-packages.ts'
import { SCRIPTS } from './scripts.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

const CASES = [
  { typed: 'rollout ab', completed: 'rollout abort' },
  { typed: 'compare --output=cs', completed: 'compare --output=csv' },
  { typed: 'check mani', completed: 'check manifest.yaml' },
]

let home: string
let environment: Record<string, string>

beforeAll(async () => {
  const packages = { zsh: 'zsh', fish: 'fish', script: 'bsdutils' }
  const requirements = Object.entries(packages).map(([name, of]) => ({
    file: `/usr/bin/${name}`,
    package: of,
  }))
  await ensurePackages(requirements, silentProgress)
  home = await mkdtemp(join(tmpdir(), 'completion-'))
  environment = { HOME: home, PATH: `${home}:/usr/bin:/bin`, TERM: 'dumb', SHELL: '/bin/sh' }
  const wrapper = `#!/bin/sh\n[ "$1" = __complete ] && exec '${process.execPath}' '${CLI_PROGRAM}' "$@"\necho "<<$*>>"\n`
  await writeFile(join(home, 'tributary'), wrapper, { mode: 0o755 })
  await writeFile(join(home, 'manifest.yaml'), '')
  for (const [shell, script] of Object.entries(SCRIPTS))
    await writeFile(join(home, `script.${shell}`), script)
}, 600_000)
afterAll(() => rm(home, { recursive: true }))

it.each([
  ['bash --norc -i', 'source script.bash'],
  ['zsh -f -i', 'autoload compinit; compinit -u -D; source script.zsh'],
])('completes commands, values and files in %s', async (shell, setup) => {
  const input = [setup, ...CASES.map(({ typed }) => `tributary ${typed}\t`), 'exit', ''].join('\n')
  const screen = await run('script', ['--quiet', '--command', shell, '/dev/null'], {
    cwd: home,
    environment,
    input,
  })
  expect(screen.match(/(?<=<<).*(?=>>)/g)).toEqual(CASES.map(({ completed }) => completed))
})

it('completes commands, values and files in fish', async () => {
  const commands = ['source script.fish', ...CASES.map(({ typed }) => `complete -C 'tributary ${typed}'`)]
  const output = await run('fish', ['--no-config', '--command', commands.join(';')], {
    cwd: home,
    environment,
  })
  expect(output.match(/^[^\t\n]+/gm)).toEqual(CASES.map(({ completed }) => completed.split(' ')[1]))
})
