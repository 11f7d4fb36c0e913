// Reads CampaignRecords with the user's kubeconfig or from a folder, and writes them to MLflow. The cluster never contacts MLflow.
import { countOf } from '#util/text/count.ts'
import { setTimeout } from 'node:timers/promises'
import { createSend } from '#federation/storage/http/client.ts'
import { type CampaignSource, identifyCampaign, pairCampaigns } from '#insights/campaign-source.ts'
import { sanitize } from '#insights/sanitize.ts'
import { campaignRecords, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { findCampaigns } from '../cluster/campaigns.ts'
import { type FolderFlags, readKeptCampaigns } from '../cluster/folder.ts'
import { ClusterReader, type ReaderFlags } from '../cluster/reader.ts'
import type { Dependencies } from '../dependencies.ts'
import { print, printNote } from '../output/print.ts'
import { readConnection } from './mlflow/connection.ts'
import { exportRecords, type ExportSummary } from './mlflow/export-records.ts'
import { listExamples } from './mlflow/format.ts'
import { createCall } from './mlflow/transport.ts'

/** A record has up to 128 KiB, and each page must arrive within the request timeout. */
const RECORD_PAGE_SIZE = 20

export interface ExportFlags extends ReaderFlags, FolderFlags {
  mlflow: string
  experiment?: string
  allNamespaces?: boolean
  /** In seconds; 0 waits forever. */
  timeout: number
}

/** The size of the column in MLflow's database. */
const MAX_EXPERIMENT_LENGTH = 256
/** By default, MLflow 3 opens an experiment on its page for traces. */
const RUNS_PAGE = 'runs?workflowType=machine_learning'

export async function runExport(
  names: readonly string[],
  flags: ExportFlags,
  { environment, random }: Pick<Dependencies, 'environment' | 'random'>,
): Promise<void> {
  const { experiment } = flags
  if (experiment !== undefined && (experiment.trim() === '' || experiment.length > MAX_EXPERIMENT_LENGTH))
    throw new Error(`--experiment must have 1 to ${MAX_EXPERIMENT_LENGTH} characters, and not only spaces`)
  if (flags.allNamespaces && names.length > 0)
    throw new Error('--all-namespaces cannot be combined with names; write each as NAMESPACE/NAME')
  const connection = await readConnection(flags.mlflow, environment)
  for (const warning of connection.warnings) printNote(warning)
  const sources = await readCampaigns(names, flags)
  const unwritten = reportUnrecorded(sources, names.length > 0)
  const records = sources.flatMap(({ record, run, verdict }) => (record ? { ...record, run, verdict } : []))
  if (records.length === 0) {
    if (unwritten) throw unwritten
    printNote(`nothing to export${flags.allNamespaces ? '' : '; check --namespace, or use --all-namespaces'}`)
    return
  }
  const call = createCall(connection, createSend(environment, connection.tls), flags.timeout)
  const output = { note: printNote, print: printLine }
  await finish(
    await exportRecords(records, { call, experiment, random, sleep: setTimeout, ...output }),
    connection.url,
  )
  if (unwritten) throw unwritten
}

const WHY_UNRECORDED = {
  early: 'without a CampaignRecord, which appears after round 1',
  pruned: 'whose CampaignRecord was pruned or deleted',
  unwritten: 'whose CampaignRecord the operator has not written (see tributary why)',
}

function classify({ campaign }: CampaignSource): keyof typeof WHY_UNRECORDED {
  if (campaign?.status?.record !== undefined) return 'pruned'
  return (campaign?.status?.history?.length ?? 0) > 1 ? 'unwritten' : 'early'
}

/** Returns the error with which to end, after the other campaigns are exported, if history is being lost. */
function reportUnrecorded(sources: readonly CampaignSource[], areNamed: boolean): Error | undefined {
  let unwritten: Error | undefined
  for (const [cause, group] of Map.groupBy(
    sources.filter(({ record }) => !record),
    classify,
  )) {
    const examples = listExamples(
      group.map(identifyCampaign).map(({ namespace, name }) => `${namespace}/${name}`),
    )
    const message = `${countOf(group.length, 'campaign')} ${WHY_UNRECORDED[cause]}: ${examples}`
    if (areNamed) throw new Error(`cannot export ${message}`)
    if (cause === 'unwritten') unwritten = new Error(`cannot export ${message}`)
    else printNote(`skipping ${message}`)
  }
  return unwritten
}

const printLine = async (line: string): Promise<void> => print(`${sanitize(line)}\n`)

async function readCampaigns(names: readonly string[], flags: ExportFlags): Promise<CampaignSource[]> {
  if (names.length > 0) return await findCampaigns(names, flags)
  if (flags.folder !== undefined) return await readKeptCampaigns(flags.folder)
  using reader = new ClusterReader(flags)
  const namespace = flags.allNamespaces ? undefined : reader.namespace
  const records = await reader.list(campaignRecords, { namespace, limit: RECORD_PAGE_SIZE })
  // Campaigns only tell which records are still to come.
  const campaigns = await reader.listIfAvailable(federatedRounds, { namespace })
  return pairCampaigns(campaigns.items, records)
}

async function finish({ results, experiments }: ExportSummary, url: string): Promise<void> {
  const count = (...kinds: ExportSummary['results']): number =>
    results.filter((each) => kinds.includes(each)).length
  await printLine(
    `${count('created')} created, ${count('updated')} updated, ${count('unchanged')} unchanged, ${count('deleted', 'ahead')} skipped`,
  )
  for (const [name, id] of experiments)
    await printLine(`${name}: ${url}/#/experiments/${encodeURIComponent(id)}/${RUNS_PAGE}`)
  if (count('failed') > 0)
    throw new Error(`failed to export ${count('failed')} of ${countOf(results.length, 'campaign')}`)
}
