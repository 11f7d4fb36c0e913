// gRPC service for training pods. A pod receives its assignment on connecting and on every change. Its reports are
// accepted only if its identity and the round allow them.
import type { ServerDuplexStream } from '@grpc/grpc-js'
import type {
  Assignment,
  ParticipantHello,
  ParticipantMessage,
  ParticipationServer,
} from '#federation/wire/generated/tributary.ts'
import type { WallClock } from '#util/clock.ts'
import { requireParticipant } from '../campaign/authorization.ts'
import type { Campaign, CampaignsByUid } from '../campaign/campaign.ts'
import { HUB, RequestError } from '../errors.ts'
import { endWithError, isCancelled, type CallContext } from '../server/grpc.ts'
import type { ReviewedIdentity } from '../server/identity.ts'
import type { HubMetrics } from '../server/metrics.ts'
import { watchSilence } from '../server/sessions.ts'
import { afterHello, handleStream, type Listener } from '../server/streams.ts'
import { ParticipantHandler } from './participant-handler.ts'

export interface ParticipationContext extends CallContext {
  readonly campaigns: CampaignsByUid
  readonly clock: WallClock
  readonly metrics: HubMetrics
}

export function participationService(context: ParticipationContext): ParticipationServer {
  return {
    participate: handleStream(context, (call: Call, identity) =>
      afterHello<ParticipantMessage>(call, async (hello) => {
        const campaign = context.campaigns.get(hello.campaign)
        if (!campaign) {
          const detail = `campaign ${hello.campaign.slice(0, 64)} not found`
          throw new RequestError('missing', 'CampaignUnknown', detail)
        }
        const session = new ParticipantSession({ context, call, identity, campaign }, hello)
        try {
          await session.recordIfLate()
        } catch (error) {
          session.close()
          throw error
        }
        return session
      }),
    ),
  }
}

type Call = ServerDuplexStream<ParticipantMessage, Assignment>

interface SessionParts {
  readonly context: ParticipationContext
  readonly call: Call
  readonly identity: ReviewedIdentity
  readonly campaign: Campaign
}

class ParticipantSession implements Listener<ParticipantMessage> {
  readonly #parts: SessionParts
  readonly #handler: ParticipantHandler
  readonly #stopObserving: () => void
  readonly #getSilentMs: () => number
  #closed = false

  constructor(parts: SessionParts, hello: ParticipantHello) {
    const { context, call, identity, campaign } = parts
    this.#parts = parts
    this.#getSilentMs = watchSilence(call)
    const node = requireParticipant(identity, campaign)
    this.#handler = new ParticipantHandler({ campaign, node, clock: context.clock }, hello)
    context.metrics.streams.inc({ service: 'Participation' })
    this.#stopObserving = campaign.observe(() => this.#send(), node)
    call.once('close', () => this.close())
    campaign.changedFor(node)
    this.#send()
  }

  async recordIfLate(): Promise<void> {
    await this.#handler.recordIfLate()
  }

  async receive(message: ParticipantMessage): Promise<void> {
    requireParticipant(this.#parts.identity, this.#parts.campaign)
    await this.#handler.receive(message)
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#stopObserving()
    this.#parts.context.metrics.streams.dec({ service: 'Participation' })
    this.#handler.end(this.#getSilentMs())
  }

  #send(): void {
    const { context, call, identity, campaign } = this.#parts
    if (this.#closed || isCancelled(call)) return
    try {
      // A finished campaign is not an error: the pod exits when it receives the `finished` assignment.
      if (campaign.signal.aborted && !campaign.plan.finished) {
        const detail = `the campaign or ${context.self ?? HUB} is shutting down`
        throw new RequestError('unavailable', 'CampaignGone', detail)
      }
      requireParticipant(identity, campaign)
      const assignment = this.#handler.nextAssignment()
      if (assignment) call.write(assignment)
    } catch (error) {
      endWithError(call, error, context.self)
    }
  }
}
