// Simulates each device training alone on its own rows. These baselines show the benefit of federation.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Table } from '#datasets/read.ts'
import { raceAbort } from '#lib/sleep.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { resolveDataset } from '#local/folder/dataset.ts'
import { getCampaignModel } from '#local/folder/campaign-model.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { getLossActivation } from '#training/configuration.ts'
import { loadModelBytes } from '#simulation/model-bytes.ts'
import { simulateBaselines } from '#simulation/baselines.ts'
import { compileCampaign } from '#simulation/compile.ts'
import { readColumns } from '#simulation/fleet/tables.ts'
import { applyGlobalScales } from './global-scales.ts'
import { formatPercent } from './evaluation.ts'

export interface BaselineOptions {
  readonly test: Table
  /** Directory that contains each device's simulated disk. */
  readonly devices: string
  readonly entry: URL
  readonly signal: AbortSignal
  readonly print: (line: string) => void
}

export async function printLocalBaselines(
  folder: CampaignFolder,
  round: Manifest<FederatedRoundSpec>,
  { test, devices, entry, signal, print }: BaselineOptions,
): Promise<void> {
  const { spec } = round
  const model = getCampaignModel(folder, round)
  const uri = model.spec.source.storageUri
  // Skip the baselines if the hub downloaded the model and there is no local copy.
  if (uri.startsWith('https://') && !folder.downloads.has(uri)) return
  const dataset = resolveDataset(folder, round)
  const tables = new Map<string, Table>()
  for (const device of folder.data.keys()) {
    const path = join(getDiskDir(devices, device), dataset.hostPath)
    if (existsSync(path))
      tables.set(device, await raceAbort(readColumns(join(path, dataset.files ?? ''), dataset), signal))
  }
  const scaled = applyGlobalScales(await loadModelBytes(folder, model), model.spec, tables.values(), dataset)
  const compiled = await compileCampaign(spec, scaled)
  const input = { spec, model: scaled, compiled, tables, test, entry, signal }
  const baselines = [...tables.keys()].map((name) => ({ name, devices: [name] }))
  print('\nBaseline, each device training only on its own rows, scored on the same test rows:')
  for (const name of folder.data.keys()) if (!tables.has(name)) print(`  ${name}: skipped: no data file`)
  for await (const result of simulateBaselines(baselines, input))
    print(
      `  ${result.name}: ${'error' in result ? `failed: ${result.error}` : formatMetric(result.metrics.at(-1) ?? NaN, spec)}`,
    )
}

function formatMetric(value: number, { training: { loss } }: FederatedRoundSpec): string {
  if (getLossActivation(loss)) return `accuracy ${formatPercent(value)}`
  return `${loss.type} loss ${value.toPrecision(3)}`
}
