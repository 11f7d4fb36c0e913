// Simulates each device training alone on its own rows. These baselines show the benefit of federation.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getErrorMessage } from '#lib/errors.ts'
import { raceAbort } from '#lib/sleep.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { simulateBaselines } from '#simulation/baselines.ts'
import { getCandidates } from '#simulation/candidates.ts'
import { compileCampaign } from '#simulation/compile.ts'
import { hasFiles, readColumns, readSharedData, type SharedData } from '#simulation/fleet/tables.ts'
import { formatScores } from '../output/scores.ts'

export interface BaselineOptions {
  /** The model that the campaign started from. It has the scales of all devices, so that baselines are comparable. */
  readonly model: Uint8Array
  readonly test: SharedData
  /** Directory that contains each device's simulated disk. */
  readonly devices: string
  readonly entry: URL
  readonly signal: AbortSignal
  readonly print: (line: string) => void
}

/** Rejects only if aborted: the campaign has completed, so a failed baseline is just reported. */
export async function printLocalBaselines(
  folder: CampaignFolder,
  round: Manifest<FederatedRoundSpec>,
  options: BaselineOptions,
): Promise<void> {
  const { model, test, devices, entry, signal, print } = options
  const { spec } = round
  const report = (device: string, text: string): void =>
    print(`  ${device}: ${text.replaceAll(getDiskDir(devices, device), '')}`)
  const subject = folder.rounds.length > 1 ? `Baseline of ${round.metadata.name}` : 'Baseline'
  const unit = 'folders' in test ? 'files' : 'rows'
  print(`\n${subject}, each device training only on its own ${unit}, scored on the same test ${unit}:`)
  try {
    const tables = await raceAbort(readDeviceTables(folder, round, devices, report), signal)
    if (tables.size === 0) return
    const input = { spec, model, compiled: await compileCampaign(spec, model), tables, test, entry, signal }
    const baselines = [...tables.keys()].map((name) => ({ name, devices: [name] }))
    for await (const result of simulateBaselines(baselines, input))
      report(result.name, 'error' in result ? `failed: ${result.error}` : formatScores(result.test))
  } catch (error) {
    signal.throwIfAborted()
    print(`  failed: ${getErrorMessage(error)}`)
  }
}

async function readDeviceTables(
  folder: CampaignFolder,
  round: Manifest<FederatedRoundSpec>,
  devices: string,
  report: (device: string, text: string) => void,
): Promise<Map<string, SharedData>> {
  const tables = new Map<string, SharedData>()
  for (const [device, { dataset }] of getCandidates(folder, round)) {
    const path = join(getDiskDir(devices, device), dataset.hostPath)
    const pattern = join(path, dataset.files ?? '')
    const read = () =>
      hasFiles(dataset) ? readSharedData([pattern], dataset) : readColumns(pattern, dataset)
    const table = existsSync(path) ? await read().catch(getErrorMessage) : 'no data file'
    if (typeof table === 'string') report(device, `skipped: ${table}`)
    else if (table.rows === 0) report(device, 'skipped: no samples')
    else tables.set(device, table)
  }
  return tables
}
