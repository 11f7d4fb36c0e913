// Tries out a Flower ServerApp against the fake nodes of tributary_fl.flower.record. Each run gets its own process, a
// copy of the app and a temporary home directory. Only files written to caches or absolute paths remain afterward.
import { spawnSync } from 'node:child_process'
import { closeSync, existsSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import * as z from 'zod'
import { MAX_MODEL_BYTES } from '#training/onnx/max-model-bytes.ts'
import { readBounded, readFileBounded } from '#util/files/bounded.ts'
import { sanitize } from '#insights/sanitize.ts'
import { DEFAULT_DRY_RUN_SECONDS, type FlowerFlags } from '../flags.ts'
import { type Entry, writeFolder } from '../write-folder.ts'
import { type AppFiles, describeIgnored } from './app-files.ts'
import { APP_DIR, RECORDING_FILE, WEIGHTS_FILE } from './files.ts'

/** A number that is not finite arrives as null. */
const Values = z.array(z.number().nullable()).transform((values) => values.map((value) => value ?? NaN))

export const DryRunReport = z.object({
  clientApp: z.string(),
  python: z.string(),
  requirements: z.array(z.string()),
  /** The real paths of the imported modules that are neither installed nor in the app's copy. */
  outsideModules: z.array(z.string()),
  /** Flower's classes from which the strategy derives, the nearest first. */
  strategies: z.array(z.string()),
  /** The strategy's numeric attributes. */
  settings: z.record(z.string(), z.number().nullable()),
  sampling: z.object({ fraction: z.number(), minAsked: z.int(), minAvailable: z.int(), nodes: z.int() }),
  timeout: z.number().nullable(),
  /** The adapter's flags. */
  flags: z.record(z.string(), z.string()),
  nodeMetrics: z.array(z.string()),
  centralMetrics: z.array(z.string()),
  /** If the central evaluation has failed, the names of its metrics are guesses. */
  centralFailure: z.string().nullable(),
  evaluatedRounds: z.int(),
  integerTensors: z.array(z.string()),
  /** The precision of the coarsest floating-point tensor. */
  epsilon: z.number(),
  /** For each round, the JSON of each value by its kind and key, such as `train lr`. */
  configs: z.array(z.record(z.string(), z.string())),
  /** An update has more values than `base`. They only complete its distances to the others. */
  merges: z.array(
    z.object({
      base: Values,
      updates: z.array(z.object({ samples: z.int(), values: Values })),
      merged: Values.nullable(),
    }),
  ),
})
export type DryRunReport = z.infer<typeof DryRunReport>

const Problem = z.object({
  problem: z.enum(['Refused', 'Unusable', 'MissingKey', 'MissingModule', 'NoData', 'Failed']),
  message: z.string(),
  key: z.string().nullish(),
})
type Problem = z.infer<typeof Problem>

export interface DryRunRequest {
  readonly app: AppFiles
  /** The app and the Python package, as the folder will have them. */
  readonly code: readonly Entry[]
  readonly flags: FlowerFlags
  readonly nodes: number
  readonly metrics: readonly string[]
  readonly isContrary?: boolean
}

export interface DryRun {
  readonly report: DryRunReport
  /** The initial weights and the recording. */
  readonly files: readonly Entry[]
}

const MAX_OUTPUT_BYTES = 256 * 1024 * 1024
/** Each one costs a run. */
const MAX_GUESSED_METRICS = 8
const REMEDIES: Readonly<Record<Exclude<Problem['problem'], 'Refused' | 'Unusable'>, string>> = {
  MissingKey: 'If the nodes send a metric of this name, pass --metric NAME, or --metric NAME=VALUE',
  MissingModule: "Activate a Python environment with the app's packages",
  NoData: 'Pass --test or --data, which set this variable',
  Failed:
    'If it needs its test set, pass --test, and load the path in TRIBUTARY_DATA. If it expects a certain value from the nodes, pass --metric NAME=VALUE. If it needs a file under ~, use the absolute path, because the dry run has a temporary home directory',
}

export const refuse = (reason: string): Error =>
  new Error(`nothing was written, because the ServerApp ${reason}`)

/** Adds the names of the git-ignored files to an error message, as the app may have failed for lack of one. */
export const explainFailure = ({ app }: DryRunRequest, message: string): string =>
  [message, ...describeIgnored(app).map(sanitize)].join('. Note that ')

/** Throws if the app imported a git-ignored module. That works after `pip install -e`, but would fail in the image. */
function checkModules(request: DryRunRequest, { outsideModules }: DryRunReport): void {
  const { root, ignored } = request.app
  const missing = outsideModules.find((file) =>
    ignored.some((path) => `${file}/`.startsWith(join(root, path, '/'))),
  )
  if (missing !== undefined)
    throw new Error(explainFailure(request, `the app imports ${missing}, which the image would not have`))
}

/** A key that the app misses is tried as a metric of the nodes. Returns the metrics with which the run succeeded. */
export async function runDry(request: DryRunRequest): Promise<DryRun & Pick<DryRunRequest, 'metrics'>> {
  const { metrics, flags } = request
  const scratch = mkdtempSync(join(tmpdir(), 'tributary-flower-'))
  try {
    const outcome = await writeFolder(scratch, request.code, () => record(scratch, request))
    if ('report' in outcome) return { ...outcome, metrics }
    const { problem, message, key } = outcome
    const mayGuess = metrics.length < (flags.metric?.length ?? 0) + MAX_GUESSED_METRICS
    if (problem === 'MissingKey' && key && !metrics.includes(key) && mayGuess)
      return await runDry({ ...request, metrics: [...metrics, key] })
    if (problem === 'Refused') throw refuse(message)
    if (problem === 'Unusable')
      throw new Error(explainFailure(request, `--flower ${flags.flower}: ${message}`))
    throw await withLog(
      scratch,
      explainFailure(request, `the app failed in its dry run (${message}). ${REMEDIES[problem]}`),
    )
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}

async function record(scratch: string, request: DryRunRequest): Promise<DryRun | Problem> {
  const { timeout = DEFAULT_DRY_RUN_SECONDS } = request.flags
  const log = openSync(join(scratch, 'log'), 'w')
  const { error, status, signal } = spawnSync('python', listArguments(request), {
    cwd: scratch,
    stdio: ['ignore', log, log],
    timeout: timeout * 1000,
    killSignal: 'SIGKILL',
  })
  closeSync(log)
  const code = (error as NodeJS.ErrnoException | undefined)?.code
  if (code === 'ENOENT')
    throw new Error("there is no python on the PATH; activate a Python environment with the app's packages")
  if (code === 'ETIMEDOUT') {
    const remedy = 'Raise --timeout, or if it waits for more nodes, name the data of each in --data'
    throw await withLog(scratch, `the ServerApp's dry run did not end within ${timeout} s. ${remedy}`)
  }
  if (!existsSync(join(scratch, 'report.json'))) {
    const remedy = "Use Python 3.11 or newer, with the app's packages and safetensors"
    throw await withLog(scratch, `python ended with ${signal ?? error?.message ?? status}. ${remedy}`)
  }
  const text = await readFileBounded(join(scratch, 'report.json'), MAX_OUTPUT_BYTES)
  const report = z.union([Problem, DryRunReport]).parse(JSON.parse(text.toString()))
  if ('problem' in report) return report
  checkModules(request, report)
  const read = async (path: string) => ({
    path,
    content: await readBounded(join(scratch, path), MAX_MODEL_BYTES),
  })
  return { report, files: [await read(WEIGHTS_FILE), await read(RECORDING_FILE)] }
}

function listArguments({ flags: { data, test }, nodes, metrics, isContrary }: DryRunRequest): string[] {
  return [
    ...`-u -m tributary_fl.flower.record ${APP_DIR} --out=. --nodes=${nodes}`.split(' '),
    ...metrics.map((metric) => `--metric=${metric}`),
    ...(data?.[0] === undefined ? [] : [`--data=${resolve(data[0])}`]),
    ...(test === undefined ? [] : [`--test=${resolve(test)}`]),
    ...(isContrary ? ['--contrary'] : []),
  ]
}

/** Keeps the app's output, which has the traceback. */
async function withLog(scratch: string, message: string): Promise<Error> {
  const kept = join(mkdtempSync(join(tmpdir(), 'tributary-logs-')), 'dry-run.log')
  writeFileSync(kept, await readBounded(join(scratch, 'log'), MAX_OUTPUT_BYTES))
  return new Error(`${message}. The output is in ${kept}`)
}
