/*
 * Runs each recipe of docs/guides/recipes.md from raw files, and compares the result with PyTorch or scikit-learn on
 * the pooled data. node bench/jobs/main.ts [--seeds 3] [--job NAME]... [--out FILE]
 */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { z } from 'zod'

import { report, row, type Row } from '#build/report/rows.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { JOBS } from '#e2e/jobs/jobs.ts'
import { runJob } from '#e2e/jobs/run.ts'

const Comparison = z.object({
  job: z.string(),
  metric: z.string(),
  /** share: higher is better. error: lower is better. Otherwise `ours` is the largest deviation from the peer. */
  kind: z.enum(['share', 'error', 'difference', 'relative']),
  ours: z.number(),
  peer: z.number(),
})
type Comparison = z.infer<typeof Comparison>
const PeerOutput = z.object({ results: z.array(Comparison), versions: z.record(z.string(), z.string()) })

const MAX_POINTS = 2
const MAX_PERCENT = 5
const PEER_TIMEOUT_MS = 60 * 60_000

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '3' },
    job: { type: 'string', multiple: true },
    out: { type: 'string' },
  },
})
const python = await getBenchmarkPython(await readRequirements(new URL('requirements.txt', import.meta.url)))
const root = mkdtempSync(join(tmpdir(), 'tributary-jobs-'))
try {
  const folders: string[] = []
  for (const job of JOBS.filter(({ name }) => values.job?.includes(name) ?? true)) {
    for (let seed = 1; seed <= Number(values.seeds); seed++) {
      const folder = join(root, `${job.name}.${seed}`)
      await runJob(folder, job, { seed, size: 1 })
      folders.push(folder)
    }
  }
  const script = join(import.meta.dirname, 'compare.py')
  const { stdout } = await promisify(execFile)(python, ['-B', script, ...folders], {
    timeout: PEER_TIMEOUT_MS,
  })
  const { results, versions } = PeerOutput.parse(JSON.parse(stdout))
  report({ rows: [...Map.groupBy(results, ({ job }) => job).values()].flatMap(buildRow), versions })
} finally {
  rmSync(root, { recursive: true, force: true })
}

function buildRow(seeds: readonly Comparison[]): Row[] {
  const [first] = seeds
  if (!first) return []
  const mean = (side: 'ours' | 'peer'): number =>
    seeds.reduce((sum, seed) => sum + seed[side], 0) / seeds.length
  const ours = mean('ours')
  const peer = mean('peer')
  const name = `${first.job}: ${first.metric}`
  const note = `${Number(ours.toPrecision(4))} against ${Number(peer.toPrecision(4))}`
  const deviation = { name: `${name}, largest deviation`, value: ours, direction: 'atMost' as const }
  switch (first.kind) {
    case 'share':
      return [row({ name, value: 100 * (ours - peer), unit: 'points', goal: -MAX_POINTS, note })]
    case 'error':
      return [row({ name, value: ours / peer, goal: 1 + MAX_PERCENT / 100, direction: 'atMost', note })]
    case 'difference':
      return [row({ ...deviation, unit: 'points', goal: MAX_POINTS })]
    case 'relative':
      return [row({ ...deviation, unit: '%', goal: MAX_PERCENT })]
  }
}
