// Simulates each FederatedRound of a folder in turn on the same virtual devices.
import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Logger } from 'pino'
import type { FederatedRoundSpec } from '#crds/federated-round.ts'
import { reportOf } from '#edge-agent/train/dataset.ts'
import { describeData } from '#federation/wire/data-report.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { orAborted } from '#federation/coordinator/sleep.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'
import { modelOf } from '#local/folder/model-of.ts'
import type { FinishedRound } from './arm.ts'
import { Crew, type CrewOptions } from './crew.ts'
import { candidatesOf } from './candidates.ts'
import { dataOf, devicesOf, testSetOf } from './fleet-data.ts'
import type { Prepared } from './prepared.ts'
import { runArm, type ArmOutcome, type ArmPlan } from './run-arm.ts'
import { copiesOf, scratchFolder } from './scratch.ts'
import type { DeviceData } from './tables.ts'

export interface SimulationOptions {
  readonly crew: CrewOptions
  /** @param folder directory for the compiler's output */
  readonly startCompiler: (folder: string) => ModelCompiler
  readonly log: Logger
  readonly onRound: (campaign: string, round: FinishedRound) => void
  /** Receives warnings about the devices' data. */
  readonly onWarning?: (warning: string) => void
  readonly signal: AbortSignal
}

/** Rejects with the signal's reason if aborted, or with a FleetError if the data does not fit the fleet. */
export async function simulate(prepared: Prepared, options: SimulationOptions): Promise<ArmOutcome[]> {
  const { fleet, campaign, models } = prepared
  const { log, signal, startCompiler, onRound } = options
  const largest = Math.max(...[...models.values()].map(({ length }) => length))
  const copies = Math.max(...campaign.rounds.map(({ spec }) => copiesOf(spec, campaign.nodes.length)))
  const root = await mkdtemp(join(await scratchFolder(copies, largest), 'tributary-'))
  const compiler = startCompiler(root)
  const crews = new Crews(prepared, options)
  const shared = { seed: fleet.seed, campaign, compiler, kernels: loadKernels().kernels, log, signal }
  const outcomes: ArmOutcome[] = []
  try {
    for (const round of campaign.rounds) {
      const { name } = round.metadata
      const directory = join(root, name)
      const own = { round, ...admittedOf(prepared, round), ...(await crews.for(round)) }
      const outcome = await runArm({
        ...shared,
        ...own,
        directory,
        onRound: (finished) => onRound(name, finished),
      })
      outcomes.push(outcome)
      await rm(directory, { recursive: true, force: true })
    }
    return outcomes
  } finally {
    await crews.close()
    await compiler.close()
    await rm(root, { recursive: true, force: true })
  }
}

/** Returns each file's warnings once, even if several devices share the file. */
function warningsIn(data: readonly DeviceData[]): string[] {
  const tables = new Set(data.flatMap((own) => ('table' in own ? [own.table] : [])))
  return [...tables].flatMap((table) => describeData(reportOf(table)).map((line) => `${table.path}: ${line}`))
}

interface Manned {
  readonly data: ReadonlyMap<string, DeviceData>
  readonly crew: Crew
}

/** Reuses the trainer pool, whose threads hold the data, for consecutive campaigns on the same data set. */
class Crews {
  readonly #prepared: Prepared
  readonly #options: SimulationOptions
  #last: (Manned & { readonly dataset: string }) | undefined

  constructor(prepared: Prepared, options: SimulationOptions) {
    this.#prepared = prepared
    this.#options = options
  }

  async for(round: Round): Promise<Pick<ArmPlan, 'crew' | 'devices'>> {
    const candidates = candidatesOf(this.#prepared.campaign, round)
    const dataset = JSON.stringify([...candidates].map(([name, candidate]) => [name, candidate.dataset]))
    if (this.#last?.dataset !== dataset) {
      await this.close()
      const { signal } = this.#options
      const data = await orAborted(dataOf(this.#prepared, candidates), signal)
      const test = await orAborted(testSetOf(this.#prepared, candidates), signal)
      for (const warning of warningsIn([...data.values(), ...(test ? [test] : [])]))
        this.#options.onWarning?.(warning)
      for (const [name, own] of data)
        if ('reason' in own) this.#options.onWarning?.(`${name}: ${own.reason}: ${own.message}`)
      this.#last = { dataset, data, crew: new Crew(this.#options.crew, data, test) }
    }
    const { data, crew } = this.#last
    return { crew, devices: devicesOf(this.#prepared, candidates, data) }
  }

  async close(): Promise<void> {
    await this.#last?.crew.close()
    this.#last = undefined
  }
}

type Round = Manifest<FederatedRoundSpec>

function admittedOf({ campaign, models }: Prepared, round: Round) {
  const model = modelOf(campaign, round)
  const modelBytes = models.get(model)
  if (!modelBytes) throw new Error('unreachable: the campaign references a model that was not loaded')
  return { model, modelBytes }
}
