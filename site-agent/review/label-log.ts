// The table from which `outputs.later` takes the labels. It is a second data set of the policy, with rules of its own.
import { basename } from 'node:path'
import * as z from 'zod'
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import type { Terms } from '#federation/sites/documents.ts'
import type { DatasetPolicy } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import { type LocalDataset, type Reading, locateDataset } from './dataset.ts'
import { parseSettings } from './proposal.ts'

export interface LabelLog {
  readonly name: string
  readonly policy: DatasetPolicy
}

/** The center's `labelsFrom` setting. Unknown keys pass here, because DatasetConfiguration checks them later. */
const Request = z.looseObject({
  dataset: z.string().max(253).optional(),
  table: z.record(z.string(), z.unknown()).optional(),
  label: z.string().optional(),
})

/** @param admit returns a data set's policy, or throws a Refusal if the request breaks its rules */
export async function openDatasets(
  reading: Reading,
  admit: (dataset: string) => DatasetPolicy,
): Promise<{ dataset: DatasetPolicy; log?: LabelLog; files: LocalDataset }> {
  const dataset = admit(reading.dataset)
  const name = findLogName(reading.data)
  if (name === undefined) return { dataset, files: await locateDataset(dataset, reading) }
  const log = { name, policy: admit(name) }
  const guarded = withLogMinimum(dataset, log)
  return { dataset: guarded, log, files: await locateWithLog(guarded, log, reading) }
}

/** Returns the name of the data set that has the labels, or undefined if the samples have their own labels. */
function findLogName({ labelsFrom }: Terms['data']): string | undefined {
  if (labelsFrom === undefined) return undefined
  const { dataset, ...others } = parseSettings(Request, labelsFrom)
  if (dataset !== undefined && !('file' in others)) return dataset
  throw new Refusal("outputs.later must name the site's data set that has the labels, and no file")
}

async function locateWithLog(policy: DatasetPolicy, log: LabelLog, reading: Reading): Promise<LocalDataset> {
  checkLog(log, reading)
  const { labelsFrom: asked, ...data } = reading.data
  const { dataset: _name, table, ...timing } = parseSettings(Request, asked)
  const { log: coverage, ...layout } = table ?? {
    collected: true,
    stepSeconds: log.policy.sensor?.layout.stepSeconds,
  }
  const { labelColumns } = data
  const ofLabels = timing.label === undefined ? { labelColumns } : { labelColumns: [], unlabeled: true }
  const found = await locateDataset(log.policy, {
    dataset: log.name,
    data: { ...layout, ...ofLabels },
    isLog: true,
  })
  const samples = await locateDataset(policy, { ...reading, data, hasLog: true })
  const {
    labelColumns: _labels,
    unlabeled: _none,
    reread: _again,
    calendar: _calendar,
    minCellCount: _floor,
    person: _person,
    ...own
  } = JSON.parse(found.configuration) as Terms['data']
  const source =
    policy.sensor && log.policy.sensor ? { file: basename(found.path) } : { table: { ...own, log: coverage } }
  const labelsFrom = { ...timing, ...source, minRows: log.policy.require.minCount }
  const configuration = { ...(JSON.parse(samples.configuration) as object), labelsFrom }
  parseSettings(DatasetConfiguration, configuration)
  return { ...samples, configuration: JSON.stringify(configuration), log: { ...found, name: log.name } }
}

function checkLog({ name, policy }: LabelLog, { data, rows, trainer }: Reading): void {
  const problem = [
    trainer !== undefined && 'a trainer reads only one data set',
    'labels' in data && 'images and recordings have labels of their own',
    rows && 'no Rows guarantee covers it, because one of its rows labels many samples',
    policy.person &&
      policy.require.minCount &&
      'its policy has person and require.minCount, but the site cannot count the people in a log',
  ].find(Boolean)
  if (problem) throw new Refusal(`the labels cannot come from data set ${name}: ${problem}`)
}

/** Raises the data set's `minCount` to that of the label log, because each sample contains a label from the log. */
function withLogMinimum(dataset: DatasetPolicy, log: LabelLog): DatasetPolicy {
  const { minCount = 0 } = log.policy.require
  return minCount > (dataset.require.minCount ?? 0)
    ? { ...dataset, require: { ...dataset.require, minCount } }
    : dataset
}
