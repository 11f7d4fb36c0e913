import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import type { Dashboard } from '#dashboard/server/http/server.ts'
import { describeQuantizedForm, extractTflite } from '#federation/artifact/tflite-form.ts'
import { getErrorMessage } from '#lib/errors.ts'
import { raceAbort } from '#lib/sleep.ts'
import { withFileErrors, FileError } from '#lib/files/bounded.ts'
import { createFetch } from '#federation/storage/http/client.ts'
import { withRetries } from '#federation/storage/http/retry.ts'
import type { Downloader } from '#local/folder/download-models.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import { addComparisons, type Comparisons } from '#simulation/comparisons.ts'
import { FleetError } from '#simulation/fleet/fleet.ts'
import { getNotice, withNotice } from '#simulation/report/notice.ts'
import { renderPlot } from '#simulation/report/plot.ts'
import { prepareSimulation } from '#simulation/prepare.ts'
import type { SimulationInput } from '#simulation/input.ts'
import { formatPrivacy } from '#simulation/report/privacy.ts'
import { formatResultsCsv } from '#simulation/report/report.ts'
import type { RunResult } from '#simulation/engine/engine.ts'
import { simulate, type SimulationOptions } from '#simulation/simulate.ts'
import { keepOpen, openDashboard } from '../dashboard/open.ts'
import type { DashboardFlags } from '../dashboard/options.ts'
import { formatFailure } from '../output/failure.ts'
import { toJson, validateOutDir } from '../output/files.ts'
import { getOutputWidth } from '../output/findings.ts'
import { ignoreClosedPipe } from '../output/print.ts'
import { formatVerdictSection } from '../output/verdict.ts'
import type { RunKeeper } from '../run/keeper.ts'
import { explainFailedStarts } from './explain-start.ts'
import { createSimulationKeeper } from './keeper.ts'
import { formatSummary } from './summary.ts'

export interface SimulateFlags extends DashboardFlags {
  readonly csv?: string
  readonly plot?: string
  readonly out?: string
  readonly skipAlone?: boolean
}

interface Options extends SimulateFlags, Pick<Downloader, 'environment' | 'now'> {
  readonly entry: URL
}

/** Threads beyond this limit would be mostly idle but would still use memory. */
const MAX_THREADS = 16

const SIGNALS = ['SIGINT', 'SIGTERM'] as const

/** Exit status: 0 if all FederatedRounds completed, 1 if any failed, 2 if the folder is invalid, 130 if interrupted. */
export async function simulateFolder(folder: string, options: Options): Promise<number> {
  const stop = new AbortController()
  const interrupt = (): void => stop.abort(new Error('interrupted'))
  for (const name of SIGNALS) process.once(name, interrupt)
  ignoreClosedPipe()
  try {
    const own = await prepare(folder, options, stop.signal)
    const prepared = addComparisons(own)
    if (options.out !== undefined) await validateOutDir(options.out)
    print(formatIntro(prepared))
    await using dashboard = await openDashboard(options, print)
    const { keeper, onEnd } = createSimulationKeeper(own, options.now(), stop.signal)
    await using _kept = keeper
    const onObservation = dashboard && (await showSimulation(dashboard, prepared, keeper))
    const sections: string[] = []
    const onVerdict: OnVerdict = ({ metadata }, verdict) => {
      keeper.setVerdict(metadata, verdict)
      sections.push(formatVerdictSection(verdict, metadata.name, getOutputWidth()))
    }
    const hooks = { onObservation, onEnd, signal: stop.signal }
    const runs = await simulateWithProgress(prepared, options, hooks, onVerdict)
    for (const line of await explainFailedStarts(prepared, runs, options.now())) print(line)
    const status = await reportResults(runs, prepared.comparisons, sections, options)
    await keeper.keep()
    if (!dashboard) return status
    await keepOpen(dashboard, stop.signal, print)
    return 130
  } catch (error) {
    // Exit explicitly: a file read may still be in progress and would keep the process alive.
    if (stop.signal.aborted) process.exit(130)
    process.stderr.write(`${getErrorMessage(error)}\n`)
    return [InvalidFolderError, FleetError, FileError].some((kind) => error instanceof kind) ? 2 : 1
  } finally {
    for (const name of SIGNALS) process.off(name, interrupt)
  }
}

async function prepare(
  folder: string,
  { environment, now }: Options,
  signal: AbortSignal,
): Promise<SimulationInput> {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'tributary-download-'))
  const fetch = withRetries(createFetch(environment))
  const downloader = { dir: scratch.path, fetch, environment, now, signal, print }
  return await raceAbort(prepareSimulation(folder, downloader), signal)
}

type OnVerdict = NonNullable<SimulationOptions['judge']>['onVerdict']

/** Returns the exit status. */
async function reportResults(
  runs: readonly RunResult[],
  comparisons: Comparisons,
  verdicts: readonly string[],
  flags: SimulateFlags,
): Promise<number> {
  for (const line of [...formatSummary(runs), ...formatPrivacy(runs, comparisons), ...verdicts]) print(line)
  await writeFiles(runs, flags)
  const failed = runs.filter(({ round }) => round.status?.phase !== 'Completed')
  for (const { round, events, endedMs } of failed) print(formatFailure(round, events, endedMs))
  return failed.length === 0 ? 0 : 1
}

async function showSimulation(
  dashboard: Dashboard,
  { folder, campaign: { rounds, models, profiles } }: SimulationInput,
  { findVerdict }: RunKeeper,
): Promise<SimulationOptions['onObservation']> {
  const { SimulationSource } = await import('#dashboard/server/sources/simulation.ts')
  const source = new SimulationSource({ title: folder, rounds, models, profiles, findVerdict })
  dashboard.show(source)
  return (observation) => source.update(observation)
}

async function writeFiles(runs: readonly RunResult[], { csv, plot, out }: SimulateFlags): Promise<void> {
  if (csv !== undefined) await withFileErrors(csv, 'write', () => writeFile(csv, formatResultsCsv(runs)))
  if (plot !== undefined) await withFileErrors(plot, 'write', () => writeFile(plot, renderPlot(runs)))
  if (out === undefined) return
  const files = new Map<string, string | Uint8Array>()
  for (const run of runs) {
    const { name, round, final } = run
    const notice = getNotice(run)
    files.set(`${name}.status.json`, toJson({ notice, ...round.status }))
    if (final?.testStatus)
      files.set(`${name}.test.json`, toJson({ notice, ...final.testStatus, anomalies: final.anomalies }))
    if (!final?.model) continue
    const model = withNotice(final.model, notice)
    files.set(`${name}.onnx`, model)
    for (const line of describeQuantizedForm(model, name)) print(line)
    const tflite = extractTflite(model)
    if (tflite) files.set(`${name}.tflite`, tflite)
  }
  await withFileErrors(out, 'write', async () => {
    await mkdir(out, { recursive: true })
    for (const [name, content] of files) await writeFile(join(out, name), content)
  })
  print(`\nSaved to ${out}: ${[...files.keys()].join(', ')}`)
}

async function simulateWithProgress(
  prepared: SimulationInput,
  { entry, out, skipAlone }: Options,
  hooks: Pick<SimulationOptions, 'onObservation' | 'onEnd' | 'signal'>,
  onVerdict: OnVerdict,
): Promise<RunResult[]> {
  const { isTTY } = process.stderr
  const replaceLine = (text: string): void => {
    if (isTTY) process.stderr.write(`\r\u001B[K${text}`)
  }
  const threads = Math.min(MAX_THREADS, availableParallelism(), prepared.campaign.nodes.length)
  // The hub's errors matter only if they end the simulation, whose message then refers to this log.
  let lastError = ''
  const log = pino({ level: 'error' }, { write: (line) => (lastError = line) })
  try {
    return await simulate(prepared, {
      pool: { entry, shardEntry: entry, threads },
      savesThreads: true,
      startCompiler: (compilerDir) => startModelCompiler({ entry, folder: compilerDir }),
      log,
      onRound: (name, { round }) => replaceLine(`${name}: round ${round}`),
      ...hooks,
      onWarning: (warning) => {
        replaceLine('')
        print(`warning: ${warning}`)
      },
      judge: { entry, skipAlone, onVerdict, onProgress: replaceLine },
      buildsModel: out !== undefined,
    })
  } catch (error) {
    if (!hooks.signal.aborted) process.stderr.write(lastError)
    throw error
  } finally {
    replaceLine('')
  }
}

function formatIntro({ campaign: { nodes, rounds, budgets, ignored, warnings } }: SimulationInput): string {
  const names = rounds.map(({ metadata }) => metadata.name)
  const devices = `${nodes.length} virtual ${nodes.length === 1 ? 'device' : 'devices'}`
  return [
    `Simulating ${names.join(', ')} on ${devices}`,
    ...(ignored.length > 0 ? [`ignored manifests: ${ignored.join(', ')}`] : []),
    ...budgets.map(
      ({ metadata }) =>
        `PrivacyBudget ${metadata.name} is not applied: each campaign is simulated as an alternative to the others`,
    ),
    ...warnings,
  ].join('\n')
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
