// Exports records one after the other and reports each. A record that MLflow rejects does not stop the others.
import { RECORD_FORMAT_VERSION } from '#crds/campaign-record/limits.ts'
import { type CampaignRecord, formatReference } from '#insights/campaign-source.ts'
import { describeNewerFormat } from '#util/files/format-version.ts'
import { MlflowApi } from './api.ts'
import { describeExport, listNotes } from './format.ts'
import { type RetryOptions, retryTransient, withRetries } from './retry.ts'
import { type LocalDetails, planRun } from './run.ts'
import { SyncReport, syncRun } from './sync.ts'
import { type Call, MlflowError } from './transport.ts'

export interface ExportOptions extends RetryOptions {
  readonly call: Call
  /** By default, one per namespace. */
  readonly experiment?: string | undefined
  readonly print: (line: string) => Promise<void>
}

export interface ExportSummary {
  /** The result for each record, in order. */
  readonly results: (SyncReport['result'] | 'failed')[]
  /** IDs by name. */
  readonly experiments: Map<string, string>
}

export async function exportRecords(
  records: readonly (CampaignRecord & LocalDetails)[],
  options: ExportOptions,
): Promise<ExportSummary> {
  const api = new MlflowApi(withRetries(options.call, options))
  const summary: ExportSummary = { results: [], experiments: new Map() }
  const findExperiment = async (name: string): Promise<string> => {
    const id = summary.experiments.get(name) ?? (await openExperiment(api, name))
    summary.experiments.set(name, id)
    return id
  }
  for (const record of records) {
    const { metadata, spec } = record
    const { namespace = '' } = metadata
    const label = `${namespace}/${formatReference({ record, run: record.run })}`
    try {
      if (spec.formatVersion > RECORD_FORMAT_VERSION)
        throw new MlflowError('Rejected', describeNewerFormat(spec.formatVersion, RECORD_FORMAT_VERSION))
      const experimentId = await findExperiment(options.experiment ?? `tributary/${namespace}`)
      const { run, limits } = planRun(namespace, spec, record)
      const report = new SyncReport()
      await retryTransient(options, async () => syncRun({ api, experimentId, report }, run))
      await options.print(`${label}: ${describeExport(report, spec)}`)
      for (const note of listNotes(report, limits)) options.note(`${label}: ${note}`)
      summary.results.push(report.result)
    } catch (error) {
      if (!(error instanceof MlflowError)) throw error
      if (error.severity !== 'Rejected') throw describeInterruption(error, summary, records.length)
      await options.print(`${label}: failed: ${error.message}`)
      summary.results.push('failed')
    }
  }
  return summary
}

async function openExperiment(api: MlflowApi, name: string): Promise<string> {
  const { experiment_id: id, lifecycle_stage: stage } = await api.ensureExperiment(name)
  if (stage !== 'deleted') return id
  const remedy = `run "mlflow experiments restore --experiment-id ${id}", or choose another --experiment`
  throw new MlflowError('Rejected', `the experiment ${JSON.stringify(name)} is deleted in MLflow: ${remedy}`)
}

function describeInterruption(cause: Error, { results, experiments }: ExportSummary, total: number): Error {
  if (experiments.size === 0) return cause
  const progress = `Stopped after ${results.length} of ${total} campaigns; repeat the command to continue`
  return new Error(`${cause.message}. ${progress}`, { cause })
}
