// Trains a local-only baseline for each device on its own rows, to show how much federation gains.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { FederatedRoundSpec } from '#crds/federated-round.ts'
import type { Table } from '#edge-agent/train/csv.ts'
import { toSamples } from '#edge-agent/train/dataset.ts'
import { orAborted } from '#federation/coordinator/sleep.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { datasetOf } from '#local/folder/dataset.ts'
import { modelOf } from '#local/folder/model-of.ts'
import { diskOf } from '#local/pods/nodes.ts'
import { activationOf } from '#training/configuration.ts'
import { modelBytes } from '#simulation/model-bytes.ts'
import { openCampaign, readTables, runArm, trainingParts } from '../arms.ts'
import { withCommonScales } from './common-scales.ts'
import { percent } from './judged.ts'

export interface AloneOptions {
  readonly test: Table
  /** Directory that contains each device's simulated disk. */
  readonly devices: string
  readonly signal: AbortSignal
  readonly print: (line: string) => void
}

export async function showAlone(
  folder: CampaignFolder,
  round: Manifest<FederatedRoundSpec>,
  { test, devices, signal, print }: AloneOptions,
): Promise<void> {
  const { spec } = round
  const model = modelOf(folder, round)
  const uri = model.spec.source.storageUri
  // Skip the baselines if the hub downloaded the model and there is no local copy.
  if (uri.startsWith('https://') && !folder.downloads.has(uri)) return
  const dataset = datasetOf(folder, round)
  const files = [...folder.data.keys()]
    .filter((device) => existsSync(join(diskOf(devices, device), dataset.hostPath)))
    .map((device) => [device, join(diskOf(devices, device), dataset.hostPath, dataset.files ?? '')] as const)
  const tables = await orAborted(readTables(new Map(files), dataset), signal)
  const learnt = withCommonScales(await modelBytes(folder, model), model.spec, tables.values(), dataset)
  const campaign = await openCampaign(spec, learnt, dataset)
  const { seed } = spec.training
  const parts = trainingParts(campaign, tables, seed)
  const samples = toSamples(test, campaign.compiled.manifest)
  print('\nBaseline, each device training only on its own rows:')
  for (const [name, own] of parts) {
    signal.throwIfAborted()
    const { metrics } = await runArm(campaign, { name, parts: new Map([[name, own]]) }, samples, seed)
    print(`  ${name}: ${shown(metrics.at(-1) ?? Number.NaN, spec)}`)
  }
}

function shown(value: number, { training: { loss } }: FederatedRoundSpec): string {
  return activationOf(loss) ? `accuracy ${percent(value)}` : `loss ${value.toPrecision(3)}`
}
