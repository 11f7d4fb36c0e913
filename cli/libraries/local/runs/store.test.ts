import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { range } from '#crds/testing/records.ts'
import { keptRun, VERDICT } from '../testing/kept-runs.ts'
import { getRunsDir, MAX_KEPT_RUNS, readRuns, saveRun } from './store.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

function writeRun(number: number, content?: string): void {
  const dir = join(getRunsDir(folder), String(number))
  mkdirSync(dir, { recursive: true })
  if (content !== undefined) writeFileSync(join(dir, 'campaigns.json'), content)
}

it('reads back the record and the verdict, and git sees no file', async () => {
  const run = keptRun([2, 1], { verdict: VERDICT })
  await saveRun(folder, run)
  const record = { metadata: { namespace: 'default', name: 'churn-1' }, spec: run.campaigns[0]?.record }
  expect(await readRuns(folder)).toEqual({
    sources: [{ record, verdict: VERDICT, run: { number: 1, command: 'run', findings: [] } }],
    skipped: [],
  })
  const git = (...args: string[]) => execFileSync('git', args, { cwd: folder, encoding: 'utf8', env: {} })
  git('init', '--quiet')
  expect(git('status', '--porcelain')).toBe('')
})

it('gives each of several concurrent runs its own number', async () => {
  const saved = await Promise.all(range(1, 8).map((loss) => saveRun(folder, keptRun([loss]))))
  const { sources } = await readRuns(folder)
  const readLoss = ({ number }: { number: number }) =>
    sources.find(({ run }) => run?.number === number)?.record?.spec.rounds[0]?.metrics['loss']
  expect(saved.map(readLoss)).toEqual(range(1, 8))
})

it('removes the oldest runs beyond the limit, and nothing else', async () => {
  for (const number of range(1, MAX_KEPT_RUNS + 1)) writeRun(number)
  writeFileSync(join(getRunsDir(folder), 'notes.txt'), '')
  expect(await saveRun(folder, keptRun([1]))).toEqual({ number: MAX_KEPT_RUNS + 2, pruned: [2, 1] })
  expect(readdirSync(getRunsDir(folder)).sort()).toEqual(
    ['.gitignore', 'notes.txt', ...range(3, MAX_KEPT_RUNS + 2).map(String)].sort(),
  )
})

it('skips damaged and newer runs with a message, and one that is being written without', async () => {
  await saveRun(folder, keptRun([1]))
  const contents = ['{"command":', '{"command":"run","campaigns":[{}]}', '{"formatVersion":2}', undefined]
  for (const [index, content] of contents.entries()) writeRun(index + 2, content)
  const { sources, skipped } = await readRuns(folder)
  expect(sources.map(({ run }) => run?.number)).toEqual([1])
  expect(skipped).toEqual([
    expect.stringMatching(/^run 4 is skipped: .*format version 2 was written by a newer release/),
    expect.stringMatching(/^run 3 is skipped: .* is damaged: campaigns\.0\.namespace/),
    expect.stringMatching(/^run 2 is skipped: .* is damaged: it is not JSON/),
  ])
})

it('never writes scores that privacy protects', async () => {
  const verdict = { ...VERDICT, isStorable: false as true }
  await expect(saveRun(folder, keptRun([1], { verdict }))).rejects.toThrow('isStorable')
  expect(readdirSync(folder)).toEqual([])
})
