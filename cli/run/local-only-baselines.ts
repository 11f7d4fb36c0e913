// Trains a local-only baseline for each device on its own rows, to show how much federation gains.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Table } from '#datasets/read.ts'
import { toSamples } from '#datasets/dataset.ts'
import { raceAbort } from '#lib/sleep.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { resolveDataset } from '#local/folder/dataset.ts'
import { getCampaignModel } from '#local/folder/campaign-model.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { getLossActivation } from '#training/configuration.ts'
import { loadModelBytes } from '#simulation/model-bytes.ts'
import { openCampaign, readTables, runBaseline, splitTrainingSamples } from './baselines.ts'
import { applyGlobalScales } from './global-scales.ts'
import { formatPercent } from './evaluation.ts'

export interface BaselineOptions {
  readonly test: Table
  /** Directory that contains each device's simulated disk. */
  readonly devices: string
  readonly signal: AbortSignal
  readonly print: (line: string) => void
}

export async function printLocalBaselines(
  folder: CampaignFolder,
  round: Manifest<FederatedRoundSpec>,
  { test, devices, signal, print }: BaselineOptions,
): Promise<void> {
  const { spec } = round
  const model = getCampaignModel(folder, round)
  const uri = model.spec.source.storageUri
  // Skip the baselines if the hub downloaded the model and there is no local copy.
  if (uri.startsWith('https://') && !folder.downloads.has(uri)) return
  const dataset = resolveDataset(folder, round)
  const files = [...folder.data.keys()]
    .filter((device) => existsSync(join(getDiskDir(devices, device), dataset.hostPath)))
    .map(
      (device) => [device, join(getDiskDir(devices, device), dataset.hostPath, dataset.files ?? '')] as const,
    )
  const tables = await raceAbort(readTables(new Map(files), dataset), signal)
  const scaledModel = applyGlobalScales(
    await loadModelBytes(folder, model),
    model.spec,
    tables.values(),
    dataset,
  )
  const campaign = await openCampaign(spec, scaledModel, dataset)
  const { seed } = spec.training
  const parts = splitTrainingSamples(campaign, tables, seed)
  const samples = toSamples(test, campaign.compiled.manifest)
  print('\nBaseline, each device training only on its own rows:')
  for (const [name, deviceSamples] of parts) {
    signal.throwIfAborted()
    const { metrics } = await runBaseline(
      campaign,
      { name, parts: new Map([[name, deviceSamples]]) },
      samples,
      seed,
    )
    print(`  ${name}: ${formatMetric(metrics.at(-1) ?? Number.NaN, spec)}`)
  }
}

function formatMetric(value: number, { training: { loss } }: FederatedRoundSpec): string {
  return getLossActivation(loss) ? `accuracy ${formatPercent(value)}` : `loss ${value.toPrecision(3)}`
}
