/* `make faults T=e2e/faults/arm64`: runs the ARM64 builds under QEMU and compares their results with x64's. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { silentProgress } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { buildNpmPackage } from '#build/release/npm-package.ts'
import { formatRow, report, row, type Row } from '#build/report/rows.ts'
import { computeDigests, type Digests } from '#e2e/arm64/digests/compute.ts'
import { buildForArm64 } from '#e2e/arm64/edge-build.ts'
import { createEmulator, type Processor } from '#e2e/arm64/emulator.ts'
import { runMixedFleet } from '#e2e/arm64/mixed-fleet.ts'
import { compareExamples } from './examples.ts'

const ROUNDS = 3
const TRANSFERS: Readonly<Record<Processor, object>> = {
  'cortex-a53': { upload: { codec: { type: 'TopK' }, errorFeedback: true }, download: { type: 'Delta' } },
  'cortex-a72': { upload: { codec: { type: 'Int4' }, errorFeedback: true }, download: { type: 'Int8' } },
}

const dir = await mkdtemp(path.join(tmpdir(), 'tributary-arm64-'))
try {
  await run('tar', [
    '--extract',
    `--file=${await buildNpmPackage(dir, silentProgress)}`,
    `--directory=${dir}`,
  ])
  const cli = path.join(dir, 'package/bin/tributary.mjs')
  const { digests } = await buildForArm64(path.join(dir, 'app'))
  const rows: Row[] = []
  const nodes: Record<string, string> = {}
  for (const processor of Object.keys(TRANSFERS) as Processor[]) {
    const { node } = await createEmulator(path.join(dir, processor), processor)
    nodes[processor] = node
    const measured = [
      await compareDigests(processor, node, digests),
      ...(await runFleet(processor, [node, cli, 'edge'])),
    ]
    // The suite takes long, so show results as they come.
    for (const each of measured) process.stderr.write(`${formatRow(each)}\n`)
    rows.push(...measured)
  }
  report({ rows: [...rows, ...(await compareExamples(cli, dir, nodes))] })
} finally {
  await rm(dir, { recursive: true, force: true })
}

async function compareDigests(processor: Processor, node: string, program: string): Promise<Row> {
  const { digests } = JSON.parse(await run(node, [program], { timeoutMs: 10 * 60_000 })) as {
    digests: Digests
  }
  const expected = Object.entries(await computeDigests())
  const differing = expected.filter(([name, digest]) => digests[name] !== digest).map(([name]) => name)
  return row({
    name: `${processor}: digests of codecs, deltas, merges and zone sums that differ from x64’s`,
    value: differing.length,
    goal: 0,
    direction: 'atMost',
    unit: 'digests',
    note: [`of ${expected.length}`, ...differing].join('; '),
  })
}

async function runFleet(processor: Processor, arm64: readonly string[]): Promise<Row[]> {
  const spec = { rounds: ROUNDS, transfer: TRANSFERS[processor] }
  const { status, log, difference } = await runMixedFleet({
    dir: path.join(dir, processor, 'fleet'),
    arm64,
    spec,
  })
  const name = (what: string): string => `${processor} beside x64: ${what}`
  const rounds = status.history?.filter(({ updates }) => updates === 2).length ?? 0
  const rebuilt = log.split('built model version from delta').length - 1
  return [
    row({ name: name('rounds with both updates'), value: rounds, goal: ROUNDS, unit: 'rounds' }),
    row({ name: name('versions built from a delta'), value: rebuilt, goal: 1, unit: 'versions' }),
    row({
      name: name('largest difference between the agents’ scores'),
      value: difference,
      goal: 1e-5,
      direction: 'atMost',
      unit: 'absolute',
    }),
  ]
}
