// Handles the Control calls whose messages grow with the fleet. States are sent as diffs. A plan is streamed in chunks
// and is applied when its last chunk arrives.
import { computeDigest } from '#util/digest.ts'
import { getErrorMessage } from '#util/errors.ts'
import {
  Change_Kind,
  Plan,
  type AgentState,
  type CampaignState,
  type ParticipantState,
  type Piece,
  type StateChanges,
  type StateRequest,
} from '#federation/wire/generated/tributary.ts'
import { joinPieces } from '#federation/wire/pieces.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import type { Campaigns } from '../campaigns/campaigns.ts'
import { unknownCampaign } from '../campaigns/campaign-state.ts'
import { validateCompletionPlan } from '#federation/coordinator/plan/completion.ts'
import { validateCampaignPlan, validateModelPlan } from '#federation/coordinator/plan/plan.ts'
import { buildModelState, unknownModel } from '../models/model-state.ts'
import type { Model } from '../models/stored-model.ts'
import type { Models } from '../models/models.ts'
import { buildPlanningState } from '../campaigns/planning/planning-state.ts'
import type { NodeLedger } from '../fleet/node-ledger.ts'
import { StateDiffer } from './state-differ.ts'

interface Context {
  readonly models: Models
  readonly campaigns: Campaigns
  readonly ledger: Pick<NodeLedger, 'nodes'>
  readonly instance: string
  readonly getState: (campaign: Campaign) => CampaignState
}

const UNKNOWN = { version: '', whole: true, gone: [], plan: '', model: undefined, campaign: undefined }

/** Snapshots of planning states are kept for this many campaigns. Any others get all nodes in each response. */
const MAX_PLANNED_CAMPAIGNS = 32

export class StateSync {
  readonly #context: Context
  readonly #differ: StateDiffer
  /** Digest of each object's last applied plan, so that the operator can skip resending it. */
  readonly #plans = new WeakMap<Model | Campaign, string>()
  /** The differ's subjects by campaign UID, least recently read first. The hub may not know these campaigns. */
  readonly #planned = new Map<string, object>()

  constructor(context: Context) {
    this.#context = context
    this.#differ = new StateDiffer(context.instance)
  }

  getChanges({ kind, uid, version, identity, planning }: StateRequest): StateChanges {
    switch (kind) {
      case Change_Kind.MODEL:
        return this.#diffModel(uid, version)
      case Change_Kind.CAMPAIGN: {
        if (planning) return this.#diffPlanning(uid, version)
        const changes = this.#diffCampaign(uid, version)
        if (!identity || !changes.campaign) return changes
        const completion = this.#context.campaigns.completions.find(identity)
        return { ...changes, campaign: { ...changes.campaign, completion } }
      }
      default:
        throw new RequestError('invalid', 'KindUnknown', `kind ${kind} is neither MODEL nor CAMPAIGN`)
    }
  }

  async applyPlan(pieces: AsyncIterable<Piece>): Promise<void> {
    const bytes = await joinPieces(pieces).catch((error: unknown) => {
      throw new RequestError('invalid', 'PlanIncomplete', getErrorMessage(error))
    })
    const { kind } = Plan.decode(bytes)
    if (!kind)
      throw new RequestError('invalid', 'PlanMissing', 'the plan is for neither a model nor a campaign')
    const { models, campaigns } = this.#context
    if (kind.$case === 'campaign' && kind.value.completion !== undefined)
      return campaigns.completions.save(validateCompletionPlan(kind.value))
    // Clear the digest first: if applying fails halfway, neither the old nor the new plan is known to be in effect.
    const known = (kind.$case === 'model' ? models : campaigns).get(kind.value.uid)
    if (known) this.#plans.delete(known)
    const planned =
      kind.$case === 'model'
        ? await models.apply(validateModelPlan(kind.value))
        : await campaigns.applyAndOpen(validateCampaignPlan(kind.value))
    this.#plans.set(planned, computeDigest(bytes))
  }

  #diffPlanning(uid: string, version: string): StateChanges {
    const subject = this.#planned.get(uid) ?? {}
    this.#planned.delete(uid)
    this.#planned.set(uid, subject)
    for (const old of [...this.#planned.keys()].slice(0, -MAX_PLANNED_CAMPAIGNS)) this.#planned.delete(old)
    const { nodes, sizes } = buildPlanningState(this.#context.ledger, this.#context.campaigns.get(uid))
    const { changed, asked: _, ...changes } = this.#differ.diff(subject, version, { states: nodes })
    return { ...UNKNOWN, ...changes, planning: { nodes: changed, sizes } }
  }

  #diffModel(uid: string, version: string): StateChanges {
    const model = this.#context.models.get(uid)
    if (!model) return { ...UNKNOWN, model: unknownModel(uid) }
    const state = buildModelState(model)
    const {
      changed,
      asked: _,
      ...changes
    } = this.#differ.diff(model, version, { states: state.agents.map(stripReportTime) })
    const plan = this.#plans.get(model) ?? ''
    return { ...changes, plan, model: { ...state, agents: changed }, campaign: undefined }
  }

  #diffCampaign(uid: string, version: string): StateChanges {
    const campaign = this.#context.campaigns.get(uid)
    if (!campaign) return { ...UNKNOWN, campaign: unknownCampaign(uid) }
    const { participants, current, ...state } = this.#context.getState(campaign)
    const all = { states: participants.map(stripProgress), asked: current?.participants }
    const { changed, asked, ...changes } = this.#differ.diff(campaign, version, all)
    const currentRound = current && { ...current, participants: [...asked] }
    const response = {
      ...changes,
      plan: this.#plans.get(campaign) ?? '',
      model: undefined,
      campaign: { ...state, participants: changed, current: currentRound },
    }
    if (!campaign.plan.finished) return response
    // Finished campaigns are rarely read again, so neither side caches their node states.
    this.#differ.forget(campaign)
    return { ...response, version: '' }
  }
}

/** Clears the report time. Agents resend their report every 30 s, and a resend must not count as a change. */
function stripReportTime(state: AgentState): AgentState {
  return { ...state, lastReportUnixMs: 0 }
}

/** Clears the fields that change constantly during training. The operator does not use them. */
function stripProgress(state: ParticipantState): ParticipantState {
  return { ...state, lastSeenUnixMs: 0, steps: 0, totalSteps: 0 }
}
