// The hub's side of one edge controller's stream. The controller sends a hello and then forwards its training pods'
// reports. The hub sends the controller's assignment immediately, and again on every change.
import type { ServerDuplexStream } from '@grpc/grpc-js'
import { X509Certificate } from 'node:crypto'
import type {
  AggregatorHello,
  AggregatorMessage,
  TierAssignment,
  TokenKeys,
} from '#federation/wire/generated/tributary.ts'
import { checkRelease, type ReleaseProblem } from '#federation/releases.ts'
import { hasControllers } from '#federation/coordinator/plan/plan.ts'
import { requireController } from '#federation/coordinator/campaign/authorization.ts'
import type { Campaign, CampaignsByUid } from '#federation/coordinator/campaign/campaign.ts'
import { zoneKey } from '#federation/coordinator/campaign/observers.ts'
import { recordForwarded } from '#federation/coordinator/nodes/node-reports.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { endWithError, isCancelled, type CallContext } from '#federation/coordinator/server/grpc.ts'
import type { ReviewedIdentity } from '#federation/coordinator/server/identity.ts'
import type { HubMetrics } from '#federation/coordinator/server/metrics.ts'
import { watchSilence } from '#federation/coordinator/server/sessions.ts'
import type { Listener } from '#federation/coordinator/server/streams.ts'
import { sanitizeReport, type ControllerEndpoint } from '#federation/coordinator/presence/edge-controllers.ts'
import type { NodeLedger } from '../../fleet/node-ledger.ts'
import { buildZonePlan } from './zone-plan.ts'
import type { PlannedZone } from '#federation/coordinator/plan/zones.ts'
import { getZoneMap } from '#federation/coordinator/plan/zone-map.ts'
import type { WallClock } from '#util/clock.ts'

export interface AggregationContext extends CallContext {
  readonly campaigns: CampaignsByUid
  readonly clock: WallClock
  readonly metrics: HubMetrics
  /** Returns the public keys for service account tokens. Rejects if they are currently unavailable. */
  readonly tokenKeys: () => Promise<TokenKeys>
  /** The user that may fetch models from edge controllers. */
  readonly agentUsername: string
  readonly ledger: Pick<NodeLedger, 'addBytes'>
}

export interface SessionParts {
  readonly context: AggregationContext
  readonly call: ServerDuplexStream<AggregatorMessage, TierAssignment>
  readonly identity: ReviewedIdentity
  readonly campaign: Campaign
}

/** Keys rotate rarely, and an old key stays valid until the tokens that it signed have expired. */
const KEYS_REFRESH_MS = 10 * 60_000
const KEYS_RETRY_MS = 10_000
const MAX_ADDRESS_LENGTH = 300
const MAX_CERTIFICATE_LENGTH = 16 * 1024

export class ControllerSession implements Listener<AggregatorMessage> {
  readonly #parts: SessionParts
  readonly #name: string
  readonly #release: string
  /** Set if the controller was too old for the campaign when it connected. It then gets no plan. */
  readonly #outdated: ReleaseProblem | undefined
  readonly #getSilentMs: () => number
  #stopObserving: () => void = () => undefined
  #keys: TokenKeys | undefined
  #keysTimer: NodeJS.Timeout | undefined
  #sent = ''
  /** The fraction of the attempt's time that is left. It is fixed once sent, as the controller has its own timer. */
  #timeLeft = { attempt: '', share: 1 }
  #closed = false

  static async open(parts: SessionParts, hello: AggregatorHello): Promise<ControllerSession> {
    const { campaign, identity } = parts
    const endpoint = parseEndpoint(hello)
    const session = new ControllerSession(parts, hello)
    await campaign.locked(async () => {
      const zone = requireController(identity, campaign, hello.tier)
      const connection = { session, sinceMs: parts.context.clock.now(), release: hello.softwareVersion }
      if (session.#outdated)
        campaign.presence.controllers.connectOutdated(zone, connection, session.#outdated)
      else await campaign.presence.controllers.connect(zone, endpoint, connection)
    })
    session.#begin()
    return session
  }

  private constructor(parts: SessionParts, hello: AggregatorHello) {
    this.#parts = parts
    this.#name = hello.tier
    this.#getSilentMs = watchSilence(parts.call)
    this.#release = hello.softwareVersion
    this.#outdated = this.#checkRelease()
  }

  #checkRelease(): ReleaseProblem | undefined {
    return checkRelease('edge controller', this.#release, this.#parts.campaign.plan.need)
  }

  async receive({ kind }: AggregatorMessage): Promise<void> {
    const { campaign, context } = this.#parts
    const zone = this.#requireZone()
    const members = getZoneMap(campaign.plan).members(zone.name)
    this.#markSeen()
    switch (kind?.$case) {
      case 'report':
        campaign.presence.controllers.report(
          this.#name,
          sanitizeReport(kind.value, members, context.clock.now()),
        )
        // Pods on the controller's own node do not use a link to reach it.
        for (const [node, bytes] of Object.entries(kind.value.transferred?.bytes ?? {}))
          if (members.has(node) && node !== zone.node) context.ledger.addBytes(node, bytes)
        campaign.changedFor(...members)
        break
      case 'evaluation':
      case 'failure':
      case 'dropped':
      case 'conflict':
      case 'rejection':
        if (members.has(kind.value.node)) await recordForwarded(campaign, kind, context.clock.now())
        break
      case 'hello':
      case undefined:
    }
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    clearTimeout(this.#keysTimer)
    this.#stopObserving()
    const { campaign, context } = this.#parts
    context.metrics.streams.dec({ service: 'Aggregation' })
    campaign.presence.controllers.disconnect(this.#name, this, context.clock.now(), this.#getSilentMs())
  }

  #begin(): void {
    const { campaign, call, context } = this.#parts
    context.metrics.streams.inc({ service: 'Aggregation' })
    this.#markSeen()
    this.#stopObserving = campaign.observe(() => this.#sendIfChanged(), zoneKey(this.#name))
    call.once('close', () => this.close())
    campaign.changed()
    this.#sendIfChanged()
    this.#refreshKeys()
  }

  #requireZone(): PlannedZone {
    return requireController(this.#parts.identity, this.#parts.campaign, this.#name)
  }

  #markSeen(): void {
    this.#parts.campaign.presence.controllers.markSeen(this.#name, this.#parts.context.clock.now())
  }

  #refreshKeys(): void {
    const { tokenKeys, logger } = this.#parts.context
    const scheduleRefresh = (afterMs: number): void => {
      if (!this.#closed) this.#keysTimer = setTimeout(() => this.#refreshKeys(), afterMs).unref()
    }
    tokenKeys()
      .then((keys) => {
        this.#keys = keys
        this.#sendIfChanged()
        scheduleRefresh(KEYS_REFRESH_MS)
      })
      .catch((error: unknown) => {
        logger.warn({ err: error, zone: this.#name }, 'failed to fetch token keys; retrying')
        scheduleRefresh(KEYS_RETRY_MS)
      })
  }

  #sendIfChanged(): void {
    const { call, campaign } = this.#parts
    if (this.#closed || isCancelled(call)) return
    try {
      // A controller that is no longer needed gets the final plan instead of an error, and then exits.
      if (campaign.signal.aborted && hasControllers(campaign.plan)) {
        throw new RequestError('unavailable', 'CampaignGone', 'the campaign or the hub is shutting down')
      }
      const zone = this.#requireZone()
      // The controller reconnects, and its new session applies the change.
      if (this.#checkRelease()?.message !== this.#outdated?.message)
        throw new RequestError('unavailable', 'NeedChanged', 'the campaign now needs another release')
      if (this.#outdated) return
      const assignment = this.#buildAssignment(zone)
      const text = JSON.stringify(assignment)
      if (text === this.#sent) return
      this.#sent = text
      call.write(assignment)
    } catch (error) {
      endWithError(call, error, this.#parts.context.self)
    }
  }

  #buildAssignment(zone: PlannedZone): TierAssignment {
    const { campaign, context } = this.#parts
    const { agentUsername } = context
    const value = {
      ...buildZonePlan(campaign, zone, this.#getTimeLeftFraction()),
      tokenKeys: this.#keys,
      agentUsername,
    }
    return { kind: { $case: 'plan', value } }
  }

  #getTimeLeftFraction(): number {
    const { context, campaign } = this.#parts
    const { current } = campaign
    if (!current) return 1
    const { round, attempt: number, openedMs } = current.attempt
    const attempt = `${round}/${number}`
    if (this.#timeLeft.attempt !== attempt) {
      const deadlineMs = campaign.getDeadline(current)
      const share = (deadlineMs - context.clock.now()) / Math.max(1, deadlineMs - openedMs)
      this.#timeLeft = { attempt, share: Math.min(1, Math.max(0, share)) }
    }
    return this.#timeLeft.share
  }
}

function parseEndpoint({ address, certificate }: AggregatorHello): ControllerEndpoint {
  if (
    address.length > MAX_ADDRESS_LENGTH ||
    !/^(\[[0-9a-fA-F:.]+\]|[^\s:/[\]]+):[1-9][0-9]{0,4}$/.test(address)
  ) {
    throw invalidHelloError('address', address, '<host>:<port>')
  }
  if (certificate.length > MAX_CERTIFICATE_LENGTH || !isCertificate(certificate)) {
    throw invalidHelloError('certificate', certificate, 'one PEM certificate')
  }
  return { address, certificate }
}

function isCertificate(pem: string): boolean {
  try {
    new X509Certificate(pem)
    return true
  } catch {
    return false
  }
}

function invalidHelloError(field: string, value: string, expected: string): RequestError {
  const detail = `the hello's ${field} is "${value.slice(0, 100)}"; expected ${expected}`
  return new RequestError('invalid', 'HelloInvalid', detail)
}
