// Runs the short form of every recipe in docs/guides/recipes.md, from raw files and manifests alone.
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, describe, expect, it } from 'vitest'
import { resolveEntry } from '#util/process/testing/bundles.ts'
import { readRecipes } from './folder.ts'
import { type Job, JOBS } from './jobs.ts'
import { runJob } from './run.ts'

const root = mkdtempSync(join(tmpdir(), 'tributary-jobs-'))
const ENTRY = new URL('../../cli/main.ts', import.meta.url)
const tool = fileURLToPath(resolveEntry(ENTRY))
afterAll(() => rmSync(root, { recursive: true }))

const runShortForm = (job: Job) =>
  runJob(join(root, job.name), job, { seed: 1, size: 0.5, maxRounds: 10, tool })

describe('recipes', () => {
  it('has a job for each recipe', () => {
    expect([...readRecipes().keys()].sort()).toEqual(JOBS.map(({ name }) => name).sort())
  })

  it.each(JOBS.filter(({ goal }) => goal))('$name reaches its goal', async (job) => {
    const { metric = '', atLeast = -Infinity, atMost = Infinity } = job.goal ?? {}
    const value = (await runShortForm(job)).evaluation?.metrics[metric]
    expect(value).toBeGreaterThanOrEqual(atLeast)
    expect(value).toBeLessThanOrEqual(atMost)
  })

  it.each(JOBS.filter(({ goal }) => !goal))('$name counts the rows of all nodes into bins', async (job) => {
    const { statistics } = await runShortForm(job)
    const rows = (3 * job.rows) / 2
    expect(statistics).toMatchObject({ nodes: 3, rows, suppressedRows: 0 })
    const { histogram = [], above = NaN, suppressed = NaN } = statistics?.columns[0] ?? {}
    expect(histogram.reduce((sum, count) => sum + count, above + suppressed)).toBe(rows)
    expect(suppressed).toBeLessThan(0.05 * rows)
  })
})

it('finds the faults of the machines example, with few false alarms', async () => {
  const folder = join(root, 'machines')
  const out = join(root, 'machines-out')
  await promisify(execFile)(process.execPath, [fileURLToPath(ENTRY), 'new', 'machines', folder])
  await promisify(execFile)(process.execPath, [tool, 'simulate', folder, '--out', out, '--skip-alone'])
  const { anomalies } = JSON.parse(readFileSync(join(out, 'machines.test.json'), 'utf8')) as {
    anomalies: { auc: number; falseAlarmRate: number }
  }
  expect(anomalies.auc).toBeGreaterThanOrEqual(0.95)
  expect(anomalies.falseAlarmRate).toBeGreaterThanOrEqual(0.005)
  expect(anomalies.falseAlarmRate).toBeLessThanOrEqual(0.02)
})
