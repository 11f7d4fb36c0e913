import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { publishesModel } from '#crds/federated-round/spec-access.ts'
import type { Dashboard } from '#dashboard/server/http/server.ts'
import { describeQuantizedForm, extractTflite } from '#federation/artifact/tflite-form.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { getErrorMessage } from '#util/errors.ts'
import { formatList } from '#util/text/shorten.ts'
import { raceAbort } from '#util/sleep.ts'
import { withFileErrors, FileError } from '#util/files/bounded.ts'
import { createFetch } from '#federation/storage/http/client.ts'
import { withRetries } from '#federation/storage/http/retry.ts'
import type { Downloader } from '#local/folder/download-models.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { isApart } from '#local/folder/test-set.ts'
import { isWithheld } from '#local/withheld.ts'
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
import { addSeeds } from '#simulation/verdict/seeds.ts'
import { keepOpen, openDashboard } from '../dashboard/open.ts'
import type { DashboardFlags } from '../dashboard/options.ts'
import { formatFailure } from '../output/failure.ts'
import { toJson, validateOutDir } from '../output/files.ts'
import { getOutputWidth } from '../output/findings.ts'
import { ignoreClosedPipe } from '../output/print.ts'
import { formatVerdictSection } from '../output/verdict.ts'
import { describeWithheld } from '../run/evaluators.ts'
import type { RunKeeper } from '../run/keeper.ts'
import { explainFailedStarts } from './explain-start.ts'
import { createSimulationKeeper } from './keeper.ts'
import { formatRefit, validateRefits } from './refit.ts'
import { listRepeats, type Repeat, type RepeatResult, startRepeats } from './seeds.ts'
import { formatSummary } from './summary.ts'

export interface SimulateFlags extends DashboardFlags {
  readonly csv?: string
  readonly plot?: string
  readonly out?: string
  readonly skipAlone?: boolean
  readonly seeds?: number
  readonly refit?: boolean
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
    if (options.refit) validateRefits(own)
    const prepared = addComparisons(own)
    if (options.out !== undefined) await validateOutDir(options.out)
    const repeats = listRepeats(own, options.seeds)
    print(formatIntro(prepared))
    await using dashboard = await openDashboard(options, print)
    const kept = createSimulationKeeper(own, options.now(), stop.signal)
    await using keeper = kept.keeper
    const onObservation = dashboard && (await showSimulation(dashboard, prepared, keeper))
    const hooks = { onObservation, onEnd: kept.onEnd, signal: stop.signal }
    const outcome = await simulateSeeds(prepared, repeats, { ...options, kept }, hooks)
    for (const line of await explainFailedStarts(prepared, outcome.runs, options.now())) print(line)
    const status = await reportResults(outcome, prepared.comparisons, options)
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
type Hooks = Pick<SimulationOptions, 'onObservation' | 'onEnd' | 'signal'>

interface Outcome {
  /** With the manifests' own seeds. */
  readonly runs: readonly RunResult[]
  readonly repeated: readonly RepeatResult[]
  /** By campaign. */
  readonly verdicts: ReadonlyMap<string, ShownVerdict>
}

async function simulateSeeds(
  prepared: SimulationInput,
  repeats: readonly Repeat[],
  { kept, ...options }: Options & { kept: ReturnType<typeof createSimulationKeeper> },
  hooks: Hooks,
): Promise<Outcome> {
  const { keeper } = kept
  const cores = Math.min(MAX_THREADS, availableParallelism())
  const lanes = Math.min(cores, repeats.length + 1)
  const threads = Math.min(Math.ceil(cores / lanes), prepared.campaign.nodes.length)
  const { entry, skipAlone, now } = options
  const onResult = ({ ended, verdict }: RepeatResult): void => {
    if (ended) kept.repeats.push(ended)
    if (ended && verdict) keeper.setVerdict(ended.campaign.metadata, verdict)
    replaceLine(`further seeds: ${kept.repeats.length}/${repeats.length}`)
  }
  const settings = { entry: entry.href, threads, skipAlone, startMs: now(), signal: hooks.signal }
  await using others = startRepeats(repeats, { ...settings, lanes, onResult })
  const verdicts = new Map<string, ShownVerdict>()
  const onVerdict: OnVerdict = ({ metadata }, verdict) => {
    keeper.setVerdict(metadata, verdict)
    verdicts.set(metadata.name, verdict)
  }
  const warned = new Set<string>()
  const onWarning = (warning: string): void => {
    replaceLine('')
    print(`warning: ${warning}`)
    warned.add(warning)
  }
  const runs = await simulateWithProgress(
    prepared,
    { ...options, threads },
    { ...hooks, onWarning },
    onVerdict,
  )
  const repeated = await others.finish().finally(() => replaceLine(''))
  for (const { name, warnings } of repeated)
    for (const warning of warnings) if (!warned.has(warning)) print(`warning: ${name}: ${warning}`)
  for (const { round, name } of runs) {
    const first = verdicts.get(name)
    const further = repeated.filter(({ original }) => original === name)
    if (first && further.length > 0)
      onVerdict(
        round,
        addSeeds(
          first,
          further.map(({ verdict }) => verdict),
        ),
      )
  }
  return { runs, repeated, verdicts }
}

/** Returns the exit status. */
async function reportResults(
  { runs, repeated, verdicts }: Outcome,
  comparisons: Comparisons,
  flags: SimulateFlags,
): Promise<number> {
  if (repeated.length > 0)
    print('\nOnly the verdicts cover all seeds. The other results and the files are those of the first.')
  for (const line of [...formatSummary(runs), ...formatPrivacy(runs, comparisons)]) print(line)
  for (const [name, verdict] of verdicts) {
    // `heldOut` makes the verdict suggest --refit, so drop it if the user has already passed that flag.
    const shown = flags.refit ? { ...verdict, heldOut: undefined } : verdict
    print(formatVerdictSection(shown, name, getOutputWidth()))
  }
  for (const line of runs.flatMap((run) => [...describeWithheld(run.round), ...formatRefit(run)])) print(line)
  await writeFiles(runs, flags)
  const failed = runs
    .flatMap((run) => [run, run.refit ?? []].flat())
    .filter(({ round }) => round.status?.phase !== 'Completed')
  const failures = [
    ...failed.map(({ round, events, endedMs }) => formatFailure(round, events, endedMs)),
    ...repeated.flatMap(({ failure }) => failure ?? []),
  ]
  for (const failure of failures) print(failure)
  return failures.length === 0 ? 0 : 1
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
  if (out === undefined) {
    if (runs.some(({ round, final }) => final && publishesModel(round.spec) && !isWithheld(round)))
      print('\nNo model was saved. To save it for `tributary predict`, add --out DIRECTORY.')
    return
  }
  const files = new Map(runs.flatMap((run) => [...listFiles(run)]))
  await withFileErrors(out, 'write', async () => {
    await mkdir(out, { recursive: true })
    for (const [name, content] of files) await writeFile(join(out, name), content)
  })
  print(`\nSaved to ${out}: ${[...files.keys()].join(', ')}`)
}

/** Returns the files to save. After a refit, NAME.onnx and its scores in NAME.test.json are those of the refit. */
function listFiles(run: RunResult): Map<string, string | Uint8Array> {
  const { name, round, refit } = run
  const final = refit?.final?.model ? refit.final : run.final
  const notice = getNotice(run)
  const files = new Map<string, string | Uint8Array>()
  files.set(`${name}.status.json`, toJson({ notice, ...round.status }))
  if (final !== run.final && run.final?.testStatus)
    files.set(`${name}.before-refit.test.json`, toJson(run.final.testStatus))
  if (final?.testStatus)
    files.set(`${name}.test.json`, toJson({ notice, ...final.testStatus, anomalies: final.anomalies }))
  if (!final?.model) return files
  const model = withNotice(final.model, notice)
  files.set(`${name}.onnx`, model)
  for (const line of describeQuantizedForm(model, name)) print(line)
  const tflite = extractTflite(model)
  return tflite ? files.set(`${name}.tflite`, tflite) : files
}

async function simulateWithProgress(
  prepared: SimulationInput,
  { entry, out, skipAlone, threads, refit: refits = false }: Options & { threads: number },
  hooks: Hooks & Pick<SimulationOptions, 'onWarning'>,
  onVerdict: OnVerdict,
): Promise<RunResult[]> {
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
      judge: { entry, threads, skipAlone, onVerdict, onProgress: replaceLine },
      buildsModel: out !== undefined || refits,
      refits,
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
  const apart = nodes.flatMap(({ metadata }) => (isApart(metadata) ? metadata.name : []))
  const count = nodes.length - apart.length
  const evaluators = apart.length > 0 ? `, evaluated on ${formatList(apart, 8)}` : ''
  const devices = `${count} virtual ${count === 1 ? 'device' : 'devices'}${evaluators}`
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

function replaceLine(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\u001B[K${text}`)
}
