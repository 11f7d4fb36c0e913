// What a node does for one type of campaign. Pods, sites and simulations run the same modules in their training threads.
import type { FeatureCacheSettings } from '#training/runtime/features/feature-cache.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import type { ReadData } from '../data/campaign-samples.ts'
import type { Trainer, ModelFiles } from '../jobs.ts'
import type { LoadSettings } from '../onnx/load-trainers.ts'

export interface RunnerSettings extends LoadSettings {
  readonly readData: ReadData
  /** Where the sample record is persisted. Without this file, the record is kept only in memory. */
  readonly samplesFile?: string
  /** See ThreadSettings. */
  readonly historyDir?: string | undefined
  readonly onRead?: (report: DataReport) => void
  /** Where the features of a frozen backbone are kept. Without it, every epoch runs the backbone. */
  readonly featureCache?: FeatureCacheSettings | undefined
}

/** Has a method for each kind of job that the type's assignments lead to. */
export type JobRunner = Partial<Omit<Trainer<ModelFiles>, 'close'>>

/** A thread calls this once, before its first job of the type. */
export type NodeType = (context: RunnerSettings) => JobRunner
