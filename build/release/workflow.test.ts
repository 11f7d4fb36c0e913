// The workflow cannot run here, so these checks are all that covers it.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { ensureCondaProgram } from '#e2e/storage/conda-program.ts'
import { checkoutFolder } from '../common/paths.ts'
import { run } from '../common/run.ts'

const FILE = path.join(checkoutFolder, '.github/workflows/release.yaml')
const INSTALL_TIMEOUT_MS = 10 * 60_000

const { jobs } = parse(readFileSync(FILE, 'utf8')) as {
  jobs: Record<string, { steps: { run?: string; uses?: string }[] }>
}
const steps = Object.values(jobs).flatMap((job) => job.steps)

it('passes actionlint', { timeout: INSTALL_TIMEOUT_MS }, async () => {
  // The findings are on stdout, which an error would not show.
  const script = '"$0" -no-color "$1" 2>&1; echo "exit $?"'
  expect(await run('sh', ['-c', script, await ensureCondaProgram('actionlint'), FILE])).toBe('exit 0\n')
})

it('runs nothing but targets of the Makefile', () => {
  const makefile = readFileSync(path.join(checkoutFolder, 'Makefile'), 'utf8')
  const targets = steps.flatMap(
    ({ run: command }) => command?.replace(/^make (\w+)( \w+=[\w/]+)*$/, '$1') ?? [],
  )
  expect(targets).toEqual(['release', 'publish'])
  for (const target of targets) expect(makefile).toContain(`\n${target}: `)
})

it('pins each action to a commit', () => {
  expect(steps.filter(({ uses }) => uses !== undefined && !/@[0-9a-f]{40}$/.test(uses))).toEqual([])
})
