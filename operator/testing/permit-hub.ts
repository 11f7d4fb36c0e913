// A fake hub whose rounds advance one phase at a time. It asks for permits as hub/campaigns/permits.ts does, can be
// restarted and restored, and reports every release, so that tests need not trust the account.
import { NEWEST_REVISION } from '#federation/revision.ts'
import {
  RoundState_Phase as Phase,
  type CampaignPlan,
  type CampaignState,
} from '#federation/wire/generated/tributary.ts'
import { ScriptedHub } from './scripted-hub.ts'

export interface HubBackup {
  readonly campaigns: ScriptedHub['campaigns']
  readonly completions: ScriptedHub['completions']
}

export class PermitHub extends ScriptedHub {
  /** Called with the campaign's UID for each merge with new noise (Nodes), or else for each newly assigned round. */
  onRelease: (uid: string) => void = () => undefined
  #run = 1
  readonly #granted = new Map<string, number>()
  /** The nodes remember these, whatever happens to the hub. */
  readonly #assigned = new Set<string>()

  override async applyCampaign(plan: CampaignPlan): Promise<void> {
    const { uid, round, permit } = plan
    const { round: current = 0, phase = Phase.DONE } = this.campaigns.get(uid)?.state.current ?? {}
    if (round && round.round !== current && (round.round !== current + 1 || phase !== Phase.DONE))
      throw new Error(`round ${round.round} cannot open`)
    await super.applyCampaign(plan)
    if (permit?.run === String(this.#run)) this.#granted.set(uid, permit.round)
    if (permit || !round || this.#assigned.has(`${uid}/${round.round}`)) return
    this.#assigned.add(`${uid}/${round.round}`)
    this.onRelease(uid)
  }

  override async getCampaign(uid: string): Promise<CampaignState> {
    const { awaitedPermit, ...state } = await super.getCampaign(uid)
    const isAwaited = awaitedPermit && this.#granted.get(uid) !== awaitedPermit.round
    const support = {
      revision: NEWEST_REVISION,
    }
    return { ...state, ...support, ...(isAwaited && { awaitedPermit }) }
  }

  /** Moves the campaign's round to its next phase, or asks for a permit. */
  advance(uid: string): void {
    const campaign = this.campaigns.get(uid)
    const current = campaign?.state.current
    if (!current || current.phase === Phase.DONE || this.silent) return
    const { plan, state } = campaign
    const { round, phase } = current
    if (phase !== Phase.COLLECTING && plan.permit && this.#granted.get(uid) !== round) {
      const awaitedPermit = { run: String(this.#run), round, drawsNoise: phase === Phase.MERGING }
      campaign.state = { ...state, awaitedPermit }
    } else {
      if (phase === Phase.MERGING && plan.permit) this.onRelease(uid)
      const next =
        phase === Phase.COLLECTING ? Phase.MERGING : phase === Phase.MERGING ? Phase.EVALUATING : Phase.DONE
      campaign.state = { ...state, current: { ...current, phase: next, received: current.wanted } }
    }
    this.notify(uid)
  }

  restart(): void {
    this.#run += 1
    this.#granted.clear()
    for (const campaign of this.campaigns.values())
      campaign.state = { ...campaign.state, awaitedPermit: undefined }
  }

  backUp(): HubBackup {
    return structuredClone({ campaigns: this.campaigns, completions: this.completions })
  }

  restore(backup: HubBackup): void {
    const { campaigns, completions } = structuredClone(backup)
    this.campaigns.clear()
    this.completions.clear()
    for (const [uid, campaign] of campaigns) this.campaigns.set(uid, campaign)
    for (const [key, plan] of completions) this.completions.set(key, plan)
    this.restart()
  }
}
