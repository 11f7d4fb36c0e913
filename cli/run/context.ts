// What the steps of a run share.
import { type CampaignFolder } from '#local/folder/campaign-folder.ts'
import type { DashboardFlags } from '../dashboard/options.ts'
import type { PodLog } from './data-reports.ts'
import { RunKeeper } from './keeper.ts'
import type { LiveFlags } from './live/options.ts'
import { type LocalRuntime } from './local-campaign.ts'
import { type RunOutput } from './screen.ts'
import { type TestSets } from './test-results.ts'
import { TrainerIncidents } from './trainer-incidents.ts'

export interface RunFlags extends DashboardFlags, LiveFlags {
  readonly out?: string | undefined
  /** Path of the SVG file to write. */
  readonly plot?: string | undefined
  /** Keep the agents serving until the signal aborts. */
  readonly serve?: boolean | undefined
  readonly allowTrainer?: boolean | undefined
  readonly skipAlone?: boolean | undefined
  readonly verbose?: boolean | undefined
}

export interface RunOptions extends RunFlags, RunOutput {
  readonly folder: string
  /** Empty directory for the campaign's state. */
  readonly root: string
  readonly runtime: LocalRuntime
  readonly signal: AbortSignal
}

export interface RunContext extends Omit<RunOptions, 'folder'> {
  readonly folder: CampaignFolder
  readonly tests: TestSets
  readonly keeper: RunKeeper
  /** The first call reads the pods' logs, so call it only after the campaigns have ended. */
  readonly readLogs: () => Promise<readonly PodLog[]>
  readonly incidents: TrainerIncidents
  readonly isLive: boolean
  readonly hasDashboard: boolean
  /** What the folder's programs have said about their pages. */
  readonly addresses: ReadonlyMap<string, string> | undefined
}
