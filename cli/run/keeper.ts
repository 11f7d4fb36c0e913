// Keeps a run or a simulation in its campaign folder. A failure to do so is reported, and never fails the run.
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import type { CampaignSource } from '#insights/campaign-source.ts'
import type { Metadata } from '#insights/snapshot.ts'
import { summarizeCampaign, toStorable } from '#insights/verdict/from-campaign.ts'
import type { ShownVerdict, FederationVerdict } from '#insights/verdict/verdict.ts'
import { getErrorMessage } from '#util/errors.ts'
import { formatList } from '#util/text/shorten.ts'
import type { KeptCampaign, KeptRun } from '#local/runs/format.ts'
import { closeCampaign } from '#local/runs/kept-campaign.ts'
import { getRunsDir, MAX_KEPT_RUNS, saveRun } from '#local/runs/store.ts'
import { isWithheld } from '#local/withheld.ts'
import { toKey } from '#operator/kube/types.ts'
import { printNote } from '../output/print.ts'
import { listResultWarnings } from '../output/results.ts'

export interface EndedCampaign extends Pick<KeptCampaign, 'record' | 'findings' | 'notice'> {
  readonly campaign: NonNullable<CampaignSource['campaign']>
}

interface KeeperOptions {
  readonly folder: string
  readonly command: KeptRun['command']
  readonly signal: AbortSignal
  readonly listCampaigns: () => Promise<readonly EndedCampaign[]>
}

/** Disposal keeps the run if nothing else has, as after an error or Ctrl-C. */
export class RunKeeper implements AsyncDisposable {
  readonly #options: KeeperOptions
  readonly #verdicts = new Map<string, ShownVerdict>()
  #keeping: Promise<boolean> | undefined

  constructor(options: KeeperOptions) {
    this.#options = options
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.keep()
  }

  setVerdict(campaign: Metadata, verdict: ShownVerdict): void {
    this.#verdicts.set(toKey(campaign), verdict)
  }

  /** What a record or a page may show of the campaign's verdict. */
  readonly findVerdict = (source: CampaignSource): FederationVerdict | undefined => {
    const verdict = source.campaign && this.#verdicts.get(toKey(source.campaign.metadata))
    if (verdict) return toStorable(verdict, source)
    if (source.campaign && isWithheld(source.campaign)) return undefined
    const isCutShort = this.#options.signal.aborted && source.campaign?.status?.phase === 'Completed'
    return summarizeCampaign(source, isCutShort ? 'Interrupted' : 'Unfinished')
  }

  /** Returns whether the run was kept. Only the first call writes. */
  keep(): Promise<boolean> {
    return (this.#keeping ??= this.#save().catch((error: unknown) => {
      printNote(`this run was not kept: ${getErrorMessage(error)}`)
      return false
    }))
  }

  async #save(): Promise<boolean> {
    const { folder, command, signal, listCampaigns } = this.#options
    const campaigns = (await listCampaigns()).map(({ campaign, ...ended }) => {
      const { namespace = '' } = campaign.metadata
      const verdict = this.findVerdict({
        campaign,
        record: { metadata: campaign.metadata, spec: ended.record },
      })
      const { status = {} } = campaign
      const skipped = formatCounts(status.data?.skipped ?? {})
      const warnings = [...listResultWarnings(status), ...(skipped ? [`the nodes skipped: ${skipped}`] : [])]
      return closeCampaign({ namespace, ...ended, verdict }, signal.aborted, warnings)
    })
    if (campaigns.length === 0) return false
    const { number, pruned } = await saveRun(folder, { command, campaigns })
    const removed = `; only ${MAX_KEPT_RUNS} runs are kept, so run ${formatList(pruned.map(String), 3)} was removed`
    // An interrupted run has just said that it saved nothing, which means its model.
    const subject = signal.aborted ? 'a record of the progress, without a model, is ' : ''
    printNote(`${subject}kept as run ${number} in ${getRunsDir(folder)}${pruned.length > 0 ? removed : ''}`)
    return true
  }
}
