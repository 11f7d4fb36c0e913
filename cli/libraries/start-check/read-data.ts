// Reads a node's data with the training pod's own code, up to the point where training would begin.
import { mkdtempDisposable, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { listFiles } from '#data-readers/files/list-files.ts'
import type { Dataset } from '#data-readers/dataset.ts'
import type { SampleSet } from '#data-readers/sample-set.ts'
import type { Rows } from '#data-readers/table/table.ts'
import { CampaignSamples, type ReadData } from '#edge-agent/trainer/data/campaign-samples.ts'
import { getDataSettings } from '#edge-agent/trainer/participant/job-settings.ts'
import { computeStatistics } from '#edge-agent/trainer/statistics/compute-statistics.ts'
import { createDataReader } from '#edge-agent/trainer/thread/data-reader.ts'
import { getPlanType } from '#federation/campaign-types.ts'
import type { CheckedCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { getStatisticsRequest } from '#federation/coordinator/plan/task.ts'
import type { Guarantee } from '#federation/privacy/settings.ts'
import type { Summary } from '#federation/survey/summary.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { sum } from '#util/sum.ts'
import type { NodeDataset } from '#operator/federated-round/training-pod/dataset-config.ts'
import type { TrainingManifest } from '#training/index.ts'
import { listUnits } from '#training/runtime/privacy/units.ts'
import { toConfiguration } from '#simulation/fleet/tables.ts'

export interface DataJob {
  readonly plan: CheckedCampaignPlan
  readonly guarantee: Guarantee | undefined
  /** Without it, the samples are neither compared with the model nor split, and no image or recording is decoded. */
  readonly manifest: TrainingManifest | undefined
}

export interface NodeData {
  /** The node's answer to the survey, if there is one. */
  readonly summary?: Summary | undefined
  readonly data?: Dataset | SampleSet
  /** A table's rows, before they became samples. */
  readonly rows?: Rows
  /** The training samples, or their groups if a guarantee protects those. Absent without a manifest. */
  readonly units?: number
  /** Set under a Rows guarantee, where no share of skipped rows fails the node. */
  readonly report?: DataReport
}

/** Throws the TrainingFailure that the pod would report. */
export async function readAsPod(path: string, dataset: NodeDataset, job: DataJob): Promise<NodeData> {
  await using state = await mkdtempDisposable(join(tmpdir(), 'tributary-check-'))
  const configuration = JSON.stringify({ ...toConfiguration(path, dataset), cacheBytes: 0 })
  const settings = { dataset: configuration, dataFolder: '/', samplesFile: join(state.path, 'samples') }
  const reader = createDataReader(settings, () => undefined)
  const seen: { data?: Dataset | SampleSet; rows?: Rows } = {}
  const onRows = (rows: Rows): void => void (seen.rows = rows)
  const read: ReadData = async (device, extent, signal, ofJob) =>
    (seen.data = await reader(device, extent, signal, { ...ofJob, onRows }))
  const prepared = await prepareSamples(read, job)
  return { ...seen, ...prepared }
}

async function prepareSamples(
  read: ReadData,
  { plan, guarantee, manifest }: DataJob,
): Promise<Pick<NodeData, 'summary' | 'units' | 'report'>> {
  if (!getPlanType(plan).needsModel) {
    const data = await read(undefined)
    if (!('divide' in data)) computeStatistics(data, getStatisticsRequest(plan))
    return {}
  }
  const { local, survey } = plan.training
  const samples = new CampaignSamples(read)
  const split = getDataSettings(local)
  const summary = survey && (await samples.survey({ kind: 'survey', ...split, ...survey }))
  const rows = guarantee?.type === 'Rows' ? { guarantee, secret: new Uint8Array() } : undefined
  if (manifest) {
    const { training } = await samples.load({ ...split, rows, graphs: { manifest: '' } }, manifest)
    const report = rows && { report: samples.updateReport() }
    return { summary, units: listUnits(training).count, ...report }
  }
  if (!survey) await read(undefined)
  return { summary }
}

/** A table that cannot be listed counts as empty, so that the reader explains it. */
export async function measureTable(path: string): Promise<number> {
  const { files = [{ path }] } = (await listFiles(path).catch(() => undefined)) ?? {}
  const sizes = files.map(async (file) => (await stat(file.path).catch(() => undefined))?.size ?? 0)
  return sum(await Promise.all(sizes))
}
