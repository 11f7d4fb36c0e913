// The gRPC service for sites. It relays the operator's documents, and adds the model of each assigned campaign.
import { isDeepStrictEqual } from 'node:util'
import type { ServerDuplexStream } from '@grpc/grpc-js'
import { RequestError } from '#federation/coordinator/errors.ts'
import { recordFailure } from '#federation/coordinator/nodes/node-reports.ts'
import { type CallContext, endWithError } from '#federation/coordinator/server/grpc.ts'
import { type Exchange, requireMethod } from '#federation/coordinator/server/http.ts'
import { requireNode } from '#federation/coordinator/server/identity.ts'
import { type Listener, handleStream } from '#federation/coordinator/server/streams.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { StartRecord } from '#federation/coordinator/store/records.ts'
import { type SiteAnswer, type SiteAssignment, peekDocument } from '#federation/sites/documents.ts'
import {
  Change_Kind,
  type SiteCampaign,
  type SiteMessage,
  type SiteUpdate,
  type SitesServer,
} from '#federation/wire/generated/tributary.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
import type { WallClock } from '#util/clock.ts'
import { getFileSize } from '#util/files/records.ts'
import { memoize } from '#util/memoize.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import type { ChangeNotifier } from '../api/change-notifier.ts'
import type { Campaigns } from '../campaigns/campaigns.ts'
import type { Models } from '../models/models.ts'
import type { AdmittedSite, SiteRegistry } from './registry.ts'
import { awaitsScore, getEvaluators } from '#federation/coordinator/campaign/awaited-scores.ts'
import { recordScoreFailure } from '#federation/coordinator/nodes/evaluators.ts'
import { getScoredModel } from '../campaigns/scored-base.ts'

/** Polling is cheaper than following every change of a busy campaign. */
const POLL_MS = 500
const MIN_REPORT_MS = 400
const MAX_REPORT_LENGTH = 256 * 1024

interface SitesContext extends CallContext {
  readonly sites: SiteRegistry
  readonly campaigns: Campaigns
  readonly models: Models
  readonly blobs: BlobStore
  readonly changes: ChangeNotifier
  readonly clock: WallClock
}

type Call = ServerDuplexStream<SiteMessage, SiteUpdate>

export function createSitesService(context: SitesContext): SitesServer {
  return {
    attend: handleStream(context, (call: Call, identity) => {
      const site = identity.site && context.sites.get(requireNode(identity))
      if (!site) throw new RequestError('forbidden', 'NotAllowed', 'only a site may call this method')
      return new SiteSession(context, call, site)
    }),
  }
}

export function serveSiteTrust(sites: SiteRegistry, exchange: Exchange): void {
  const { trust } = sites
  requireMethod(exchange, ['GET'])
  if (trust === '') throw new RequestError('unavailable', 'SiteUnknown', sites.explainUnknown('Site yet'))
  exchange.response.writeHead(200, { 'content-type': 'text/plain' }).end(trust)
}

class SiteSession implements Listener<SiteMessage> {
  readonly #context: SitesContext
  readonly #call: Call
  readonly #site: AdmittedSite
  readonly #closed = new AbortController()
  #answers: readonly SiteAnswer[] = []

  constructor(context: SitesContext, call: Call, site: AdmittedSite) {
    this.#context = context
    this.#call = call
    this.#site = site
    site.session = this
    call.once('close', () => this.close())
    this.#poll().catch((error: unknown) => endWithError(call, error))
  }

  async receive({ report }: SiteMessage): Promise<void> {
    if (report.length > MAX_REPORT_LENGTH)
      throw new RequestError(
        'tooLarge',
        'ReportInvalid',
        `a report has at most ${MAX_REPORT_LENGTH} characters`,
      )
    this.#site.report = report
    this.#answers = peekDocument('report', report)?.answers ?? []
    this.#notify()
    // Each report can cause a write to the API server.
    await sleepUnlessAborted(MIN_REPORT_MS, this.#closed.signal)
  }

  close(): void {
    this.#closed.abort()
    if (this.#site.session !== this) return
    this.#site.session = undefined
    this.#site.silentSinceMs = this.#context.clock.now()
    this.#notify()
  }

  #notify(): void {
    const { name } = this.#site.plan
    this.#context.changes.notify({ kind: Change_Kind.SITE, namespace: '', name, uid: name }, '')
  }

  async #poll(): Promise<void> {
    const { signal } = this.#closed
    let sent: SiteUpdate | undefined
    while (!signal.aborted) {
      const { plan, assignments, session } = this.#site
      if (session !== this)
        throw new RequestError(
          'conflict',
          'SiteReplaced',
          "another process has connected with this site's key",
        )
      const campaigns = await Promise.all(assignments.map((each) => this.#describe(each)))
      const update = { orders: plan.orders, trust: plan.trust, campaigns }
      if (!isDeepStrictEqual(update, sent) && this.#call.writable) this.#call.write(update)
      sent = update
      for (const answer of this.#answers) await this.#leaveRound(answer)
      await sleepUnlessAborted(POLL_MS, signal)
    }
  }

  async #describe({ uid, base }: SiteAssignment): Promise<SiteCampaign> {
    const { campaigns, models } = this.#context
    const campaign = campaigns.get(uid)
    const isParticipant = campaign?.getPod(this.#site.plan.name) !== undefined
    if (campaign?.start) {
      const model = getEvaluators(campaign.plan).has(this.#site.plan.name) && getScoredModel(campaign.start)
      return { uid, isParticipant, ...(await this.#describeStart(campaign.start)), ...(model && { model }) }
    }
    const version = base && models.baseVersion(base.modelUid, base.version)
    return {
      uid,
      isParticipant,
      model: version && { digest: version.digest, size: version.size },
      classes: [],
    }
  }

  readonly #describeStart = memoize(async ({ model, baseDigest: digest, graphs, survey }: StartRecord) => ({
    model: model ?? { digest, size: (await getFileSize(this.#context.blobs.path(digest))) ?? 0 },
    graphs: toCompiledGraphs(graphs),
    classes: [...(survey?.classes ?? [])],
  }))

  /** Otherwise a round would wait until its deadline for a site that has withdrawn its consent. */
  async #leaveRound({
    uid,
    state,
    message = "the site's owner has not approved the campaign",
  }: SiteAnswer): Promise<void> {
    const { name, namespaces } = this.#site.plan
    const campaign = this.#context.campaigns.get(uid)
    if (state === 'Accepted' || !campaign?.current || !namespaces.includes(campaign.plan.namespace)) return
    const reason = state === 'Refused' ? 'SiteRefused' : state
    if (campaign.current.awaits(name)) await recordFailure(campaign, name, { round: 0, reason, message })
    else if (awaitsScore(campaign, campaign.current, name))
      await recordScoreFailure(campaign, name, { round: campaign.current.number, reason, message })
  }
}
