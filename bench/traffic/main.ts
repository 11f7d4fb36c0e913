/*
 * Forecasts freeway speeds with `init` and `simulate`, beside pooled LightGBM. TRIBUTARY_BENCH_TRAFFIC names a directory
 * with a part of METR-LA (Jagadish et al.; Li, Yu, Shahabi and Liu): train.csv and the later test.csv, with the columns
 * time, detector, speed (mph) and district, and a row per detector every five minutes.
 * Fails unless all figures cover the same test samples.
 * node bench/traffic/main.ts [--out FILE]
 */
import { execFile } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { z } from 'zod'

import { checkoutFolder } from '#build/common/paths.ts'
import { report, row } from '#build/report/rows.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'

const TestResult = z.object({ samples: z.number(), metrics: z.object({ rootMeanSquaredError: z.number() }) })
const Peer = z.object({
  samples: z.number(),
  ours: z.array(z.number()),
  noChange: z.number(),
  withCalendar: z.number(),
  withoutCalendar: z.number(),
  version: z.string(),
})

interface Forecast {
  readonly rmse: number
  readonly samples: number
  readonly predictionsFile: string
}

const DATA = process.env['TRIBUTARY_BENCH_TRAFFIC']
const TREES = { name: 'RMSE of trees', unit: 'mph', goal: 5.65, direction: 'atMost' } as const
/** The window that `init` chooses. Any other would change the number of samples, which is checked. */
const WINDOW = '24'
const HORIZON = '3'
/** Allows for float32 and for the rounding of the saved metric. */
const TOLERANCE_MPH = 1e-4
const TIMEOUT_MS = 15 * 60_000

if (DATA === undefined) {
  report({ rows: [row({ ...TREES, value: null, note: 'TRIBUTARY_BENCH_TRAFFIC is not set' })] })
} else {
  await measure(DATA)
}

async function measure(data: string): Promise<void> {
  using root = mkdtempDisposableSync(join(tmpdir(), 'tributary-traffic-'))
  const trees = await train(data, join(root.path, 'trees'), ['--model', 'trees'])
  const plain = await train(data, join(root.path, 'plain'), ['--model', 'trees', '--set', 'calendar=null'])
  const network = await train(data, join(root.path, 'network'), [])
  const peer = await runPeer(data, [trees, plain, network])
  const compare = ({ rmse }: Forecast, lightgbm: number): string =>
    `${rmse.toFixed(2)} against ${lightgbm.toFixed(2)} (LightGBM)`
  const others = `${network.rmse.toFixed(2)} (default network), ${peer.noChange.toFixed(2)} (no change)`
  const note = `${compare(trees, peer.withCalendar)}, ${others}; ${peer.samples} samples`
  const rows = [
    row({ ...TREES, value: trees.rmse, note }),
    row({
      ...TREES,
      name: 'RMSE of trees without hour and weekend',
      value: plain.rmse,
      goal: peer.noChange,
      note: compare(plain, peer.withoutCalendar),
    }),
  ]
  report({ rows, versions: { lightgbm: peer.version } })
}

async function execute(program: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { timeout: TIMEOUT_MS })).stdout
}

function tributary(...args: string[]): Promise<string> {
  return execute(process.execPath, join(checkoutFolder, 'cli/main.ts'), ...args)
}

async function train(data: string, dir: string, flags: readonly string[]): Promise<Forecast> {
  const folder = join(dir, 'campaign')
  const test = join(data, 'test.csv')
  const predictionsFile = join(dir, 'predictions.csv')
  const task = ['--split-by', 'district', '--label', 'speed', '--horizon', HORIZON]
  await tributary('init', folder, '--data', join(data, 'train.csv'), '--test', test, ...task, ...flags)
  await tributary('simulate', folder, '--skip-alone', '--out', dir)
  await tributary('predict', join(dir, 'campaign.onnx'), test, '--folder', folder, '--out', predictionsFile)
  const saved = TestResult.parse(JSON.parse(readFileSync(join(dir, 'campaign.test.json'), 'utf8')))
  return { rmse: saved.metrics.rootMeanSquaredError, samples: saved.samples, predictionsFile }
}

async function runPeer(data: string, forecasts: readonly Forecast[]): Promise<z.infer<typeof Peer>> {
  const python = await getBenchmarkPython(
    await readRequirements(new URL('requirements.txt', import.meta.url)),
  )
  const files = forecasts.map(({ predictionsFile }) => predictionsFile)
  const script = join(import.meta.dirname, 'peer.py')
  const peer = Peer.parse(JSON.parse(await execute(python, '-B', script, data, WINDOW, HORIZON, ...files)))
  for (const [index, { rmse, samples }] of forecasts.entries()) {
    const rescored = peer.ours[index] ?? NaN
    if (samples === peer.samples && Math.abs(rmse - rescored) <= TOLERANCE_MPH) continue
    throw new Error(
      `simulate has RMSE ${rmse} on ${samples} samples, but peer.py finds ${rescored} on ${peer.samples}; ` +
        `check that the files have no gaps and that init chooses a window of ${WINDOW} rows`,
    )
  }
  return peer
}
