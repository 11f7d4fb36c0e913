// A node's record of the samples that a model has trained on. The record can hold hashes of rows, so every release
// must hash rows in the same way. Otherwise a retraining would evaluate on samples that the model has already seen.
// To test the hashing too, each case reads its rows from a CSV file.
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Configurations from '#data-readers/configuration.ts'
import type * as Datasets from '#data-readers/dataset.ts'
import type * as Models from '#data-readers/testing/models.ts'
import type * as Samples from '#data-readers/testing/samples.ts'
import type * as Campaigns from '#edge-agent/trainer/data/campaign-samples.ts'
import type * as Histories from '#edge-agent/trainer/data/history-store.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import type { Format, Formats, Load } from '../format.ts'

interface Campaign {
  /** The number of rows in the table. A row's only feature is its index, which identifies the row in the result. */
  readonly rows: number
  readonly holdoutFraction: number
  readonly holdoutSplit: HoldoutSplit
  readonly campaignSeed: number
  readonly retrains: boolean
  readonly settings: object
}

const START_MS = Date.UTC(2026, 0)
const FIRST: Campaign = {
  rows: 40,
  holdoutFraction: 0.2,
  holdoutSplit: HoldoutSplit.TAIL,
  campaignSeed: 1,
  retrains: false,
  settings: {},
}
/** This split would hold out many samples of the first campaign's training if the node had not recorded them. */
const RETRAINING = { rows: 48, holdoutFraction: 0.6, campaignSeed: 2, retrains: true }

/** Writes a table, splits it as the campaign would, and returns the indexes of the held-out rows. */
async function split(load: Load, folder: string, { rows, settings, ...job }: Campaign): Promise<object> {
  const { DatasetConfiguration } = await load<typeof Configurations>(
    'libraries/data-readers/configuration.ts',
  )
  const { readDataset } = await load<typeof Datasets>('libraries/data-readers/dataset.ts')
  const { aManifest } = await load<typeof Models>('libraries/data-readers/testing/models.ts')
  const { readAll } = await load<typeof Samples>('libraries/data-readers/testing/samples.ts')
  const { CampaignSamples } = await load<typeof Campaigns>('edge-agent/trainer/data/campaign-samples.ts')
  const { HistoryStore } = await load<typeof Histories>('edge-agent/trainer/data/history-store.ts')
  const path = join(folder, 'rows.csv')
  const toLine = (_: unknown, row: number) => `${START_MS + 60_000 * row},g${row % 10},${row},${row % 2}\n`
  await writeFile(path, `at,group,x,y\n${Array.from({ length: rows }, toLine).join('')}`)
  const configuration = DatasetConfiguration.parse({
    path,
    featureColumns: ['x'],
    labelColumns: ['y'],
    ...settings,
  })
  const store = new HistoryStore(folder)
  const samples = new CampaignSamples(
    async () => await readDataset(configuration),
    undefined,
    undefined,
    store,
  )
  const manifest = aManifest({ input: [1], label: [], classes: 2 })
  const { heldOut } = await samples.load({ ...job, graphs: { manifest: 'm' } }, manifest)
  const scored = [...(await readAll(heldOut, 1)).x]
  // Neither the table nor the lock is part of the record.
  for (const file of [path, join(folder, 'lock')]) await rm(file)
  return { scored }
}

function describeHistory(changes: Partial<Campaign>): Format {
  return {
    write: async (load, folder) => {
      await split(load, folder, { ...FIRST, ...changes })
    },
    read: async (load, folder) => await split(load, folder, { ...FIRST, ...changes, ...RETRAINING }),
  }
}

export const TRAINED_SAMPLE_FORMATS: Formats = {
  'history.index with ranges of time': describeHistory({
    settings: { time: { column: 'at', format: 'Milliseconds' } },
  }),
  'history.index with hashes of samples': describeHistory({}),
  'history.index with hashes of groups': describeHistory({
    holdoutSplit: HoldoutSplit.RANDOM,
    settings: { groupBy: ['group'], splitsGroups: true },
  }),
  // Without history.index, a retraining cannot tell which samples were trained on, so it marks all as doubtful.
  'doubtful.index': describeHistory({ retrains: true }),
}
