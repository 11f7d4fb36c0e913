// Decides about one assignment: by the policy's rules, the budget, the compiled model and the owner's decision. It is
// asked again and again, so a change of any of them takes effect at once.
import { join } from 'node:path'
import { existsSync } from 'node:fs'
import type { Logger } from 'pino'
import { ensureIdentityKey } from '#edge-agent/state-dir/identity.ts'
import { getPlanType } from '#federation/campaign-types.ts'
import { getMasking } from '#federation/privacy/settings.ts'
import { type SiteAnswer, type SiteAssignment, digestValue } from '#federation/sites/documents.ts'
import type { SiteCampaign } from '#federation/wire/generated/tributary.ts'
import { getErrorMessage } from '#util/errors.ts'
import { makeDirectory, writeFileDurably } from '#util/files/records.ts'
import { memoize } from '#util/memoize.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import type { SitePolicy } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import type { SiteAccount } from './account.ts'
import { getDecisionId, readDecision, getDenialMark } from './decisions.ts'
import { describeCampaign } from './describe.ts'
import type { ReviewFacts } from './facts.ts'
import { openDatasets } from './label-log.ts'
import { type ReviewContext, type ReviewedModel, reviewModel } from './model.ts'
import { getUnit } from './own-settings.ts'
import { type Proposal, readProposal } from './proposal.ts'
import { checkRules } from './rules.ts'
import { summarizeCampaign } from './summary.ts'
import type { LocalStatus } from '../state.ts'

/** After a failure of the machine, such as a full disk. */
const RETRY_MS = 60_000

export interface JudgeContext extends ReviewContext {
  readonly account: SiteAccount
  readonly log: Logger
  readonly now: () => number
}

export interface SiteVerdict extends Pick<
  LocalStatus['campaigns'][number],
  'id' | 'review' | 'summary' | 'alone' | 'message'
> {
  readonly state: SiteAnswer['state'] | 'Checking'
  /** Set if the campaign is accepted. */
  readonly facts?: ReviewFacts
  readonly identityKey?: string | undefined
}

interface Compilation {
  readonly key: string
  readonly cancel: AbortController
  model?: ReviewedModel
  failure?: { error: unknown; retryAtMs: number }
}

const getProposal = memoize(readProposal)

export class CampaignJudge {
  readonly #context: JudgeContext
  readonly #queue = new SerialQueue()
  #compilation: Compilation | undefined
  #lastError = ''

  constructor(context: JudgeContext) {
    this.#context = context
  }

  /** Never rejects. `policy` is undefined while its file is invalid. */
  async judge(
    assignment: SiteAssignment,
    offer: SiteCampaign | undefined,
    policy: SitePolicy | undefined,
  ): Promise<SiteVerdict> {
    try {
      if (!policy) throw new Refusal("the site's policy file is invalid")
      return await this.#judge(assignment, offer, policy)
    } catch (error) {
      const message = getErrorMessage(error)
      if (error instanceof Refusal) return { state: 'Refused', message }
      if (message !== this.#lastError)
        this.#context.log.error({ campaign: assignment.name, error: message }, 'failed to check the campaign')
      this.#lastError = message
      return {
        state: 'Refused',
        message:
          'the site failed to check the campaign, and will retry; the log of tributary join has the cause',
      }
    }
  }

  async close(): Promise<void> {
    this.#compilation?.cancel.abort()
    await this.#queue.idle()
  }

  async #judge(
    assignment: SiteAssignment,
    offer: SiteCampaign | undefined,
    policy: SitePolicy,
  ): Promise<SiteVerdict> {
    const { account } = this.#context
    const asked = getProposal(assignment)
    const { trainer } = checkRules(policy, asked)
    const admit = (name: string) => checkRules(policy, { ...asked, dataset: name }).dataset
    const { dataset, log, files } = await openDatasets(asked, admit)
    const unit = getUnit(dataset, asked.rows?.groupBy)
    const proposal = { ...asked, data: { ...asked.data, ...files.own }, unit }
    account.check(proposal, dataset)
    const { needsModel } = getPlanType(proposal.plan)
    const model = needsModel ? this.#getModel(proposal, offer) : undefined
    if (!offer || (needsModel && !model)) return { state: 'Checking' }
    const budget = account.describe(proposal.dataset, dataset, proposal)
    const facts = { proposal, policy, dataset, files, log, model, trainer, budget }
    const question = await this.#ask(assignment, facts)
    return { ...question, ...(await this.#decide(question.id, facts)) }
  }

  /** A decision about this campaign alone outranks one that also covers others. */
  async #ask(
    assignment: SiteAssignment,
    facts: ReviewFacts,
  ): Promise<Pick<SiteVerdict, 'review' | 'alone'> & { id: string }> {
    const { policy, model, dataset, log } = facts
    const isDecided = async (id: string) => (await readDecision(this.#context.paths, id)) !== undefined
    const toQuestion = async (approval: SitePolicy['approval']) => {
      const getId = (purpose: string | undefined, digest: string | undefined): string =>
        getDecisionId({ ...assignment, purpose }, { model: digest, dataset, log: log?.policy }, { approval })
      // An owner who has decided without a purpose, as under release 0.4.0, has not relied on one.
      const ids = [assignment.purpose, undefined].flatMap((purpose) =>
        listDigests(model).map((digest) => getId(purpose, digest)),
      )
      const decided = await Promise.all(ids.map(isDecided))
      return {
        id: ids.find((_, at) => decided[at]) ?? getId(assignment.purpose, model?.digest),
        review: describeCampaign({ ...facts, policy: { ...policy, approval } }),
      }
    }
    const alone = await toQuestion('EachCampaign')
    if (policy.approval === 'EachCampaign' || (await isDecided(alone.id))) return alone
    return { ...(await toQuestion(policy.approval)), alone }
  }

  async #decide(id: string, facts: ReviewFacts): Promise<SiteVerdict> {
    const { paths, account } = this.#context
    const { plan, protection } = facts.proposal
    const decision = await readDecision(paths, id)
    if (decision?.isApproved === false) {
      if (!existsSync(getDenialMark(paths, plan.uid)))
        await writeFileDurably(getDenialMark(paths, plan.uid), '')
      return {
        state: 'Refused',
        message: ["the site's owner has denied the campaign", decision.reason ?? []].flat().join(': '),
      }
    }
    if (!decision && (needsApproval(facts) || existsSync(getDenialMark(paths, plan.uid))))
      return { state: 'AwaitingApproval', summary: summarizeCampaign(facts) }
    await account.reserve(facts.proposal)
    const workDir = join(paths.campaigns, plan.uid)
    await makeDirectory(workDir)
    return {
      state: 'Accepted',
      facts,
      identityKey: getMasking(protection) && (await ensureIdentityKey(workDir)),
    }
  }

  /** Returns undefined while the model is being downloaded or compiled. */
  #getModel(proposal: Proposal, offer: SiteCampaign | undefined): ReviewedModel | undefined {
    if (!offer?.model) return undefined
    const key = digestValue([proposal.plan, offer.model, offer.graphs, offer.classes])
    const { key: known, model, failure } = this.#compilation ?? {}
    const isDue = failure !== undefined && failure.retryAtMs <= this.#context.now()
    if (key === known && !isDue) {
      if (failure) throw failure.error
      return model
    }
    this.#compile(key, proposal, { ...offer, model: offer.model })
    return undefined
  }

  #compile(key: string, proposal: Proposal, offer: Parameters<typeof reviewModel>[2]): void {
    this.#compilation?.cancel.abort()
    const compilation: Compilation = { key, cancel: new AbortController() }
    this.#compilation = compilation
    this.#queue.add(async () => {
      try {
        compilation.model = await reviewModel(this.#context, proposal, offer, compilation.cancel.signal)
      } catch (error) {
        compilation.failure = {
          error,
          retryAtMs: error instanceof Refusal ? Infinity : this.#context.now() + RETRY_MS,
        }
      }
    })
  }
}

/** A trainer's config can make its command do anything, so no policy waives its approval. */
function needsApproval({ policy, model, trainer }: ReviewFacts): boolean {
  const isPinned = listDigests(model).some((digest = '') => policy.models.includes(digest))
  return trainer !== undefined || !(policy.approval === 'Automatic' || isPinned)
}

const listDigests = (model: ReviewFacts['model']): (string | undefined)[] =>
  model?.formerDigest ? [model.digest, model.formerDigest] : [model?.digest]
