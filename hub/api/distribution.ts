// The gRPC Distribution service: agents report their loaded models and receive their desired models. The hub sends
// nothing before an agent's first report. Otherwise the agent could drop a version that the hub has lost. An agent
// that is too old gets no message at all, because an empty list would make it remove its models.
import type { ServerDuplexStream } from '@grpc/grpc-js'
import { checkRelease } from '#federation/releases.ts'
import type { AgentReport, DesiredModels, DistributionServer } from '#federation/wire/generated/tributary.ts'
import { validateAgentReport } from '../fleet/agent-report.ts'
import type { AgentStream, AgentStreams } from '../fleet/agent-streams.ts'
import type { Desired, Fleet, NodeReport } from '../fleet/fleet.ts'
import type { NodeLedger } from '../fleet/node-ledger.ts'
import type { NodeTrust } from '../fleet/node-trust.ts'
import { NodeView, type NodeViewContext } from '../recovery/node-view.ts'
import { toSwitchRules } from '../rollout/target.ts'
import { isCancelled, type CallContext } from '#federation/coordinator/server/grpc.ts'
import {
  requireNode,
  requireUser,
  type ReviewedIdentity,
  mayReach,
} from '#federation/coordinator/server/identity.ts'
import type { HubMetrics } from '#federation/coordinator/server/metrics.ts'
import { pingClient } from '#federation/coordinator/server/sessions.ts'
import { handleRecheckedStream, type Listener } from '#federation/coordinator/server/streams.ts'
import type { WallClock } from '#util/clock.ts'
import type { ModelFilter } from '../recovery/inventory.ts'

export interface DistributionContext extends CallContext, NodeViewContext {
  readonly fleet: Fleet
  readonly ledger: Pick<NodeLedger, 'setPower'>
  readonly trust: NodeTrust
  readonly metrics: HubMetrics
  readonly agentUsername: string
  readonly agents: AgentStreams
  readonly clock: WallClock
}

type Call = ServerDuplexStream<AgentReport, DesiredModels>

export function createDistributionService(context: DistributionContext): DistributionServer {
  return {
    follow: handleRecheckedStream(context, (call: Call, identity) => {
      requireUser(identity, context.agentUsername)
      return new AgentSession(context, call, identity)
    }),
  }
}

class AgentSession implements Listener<AgentReport>, AgentStream {
  readonly #context: DistributionContext
  readonly #call: Call
  readonly #node: string
  readonly #view: NodeView
  readonly #mayReach: ModelFilter
  /** The agent's latest report; undefined before the first. */
  #report: NodeReport | undefined
  #reportedMs = 0
  #lastSent = ''
  #offered: readonly unknown[] = []
  #hadCandidates = false
  #closed = false

  constructor(context: DistributionContext, call: Call, identity: ReviewedIdentity) {
    const node = requireNode(identity)
    this.#mayReach = (model) => mayReach(identity, model)
    this.#context = context
    this.#call = call
    this.#node = node
    this.#view = new NodeView(context, node, this.#mayReach)
    context.agents.add(node, this)
    context.metrics.streams.inc({ service: 'Distribution' })
    call.once('close', () => this.close())
    context.fleet.setConnected(node, true)
  }

  receive(report: AgentReport): Promise<void> {
    const { models, power, softwareVersion: release } = validateAgentReport(report)
    const previous = this.#report
    this.#report = { release, served: models.filter(this.#mayReach) }
    this.#reportedMs = this.#context.clock.now()
    // A report that arrives late on a closed stream must not replace what a newer stream reported.
    if (this.#closed) return Promise.resolve()
    this.#context.ledger.setPower(this.#node, power)
    this.#context.trust.set(this.#node, report.trust)
    const hasOtherVersions = this.#view.report(this.#report.served, report.stored?.envelopes)
    // The release changes within a stream when the server is upgraded after its fetcher.
    if (hasOtherVersions || release !== previous?.release) this.update()
    else this.#context.fleet.report(this.#node, this.#report)
    return Promise.resolve()
  }

  /** Sends the node's desired models if they differ from the last message. */
  update(): boolean {
    if (this.#closed || isCancelled(this.#call)) return false
    const { fleet } = this.#context
    // Reapply the connection state and last report, in case a model was assigned to the node in the meantime.
    fleet.setConnected(this.#node, true)
    if (!this.#report) return false
    fleet.report(this.#node, this.#report, this.#reportedMs)
    const release = fleet.getRelease(this.#node, this.#report.release)
    const tooOld = checkRelease('agent', release)
    if (tooOld) {
      // An upload request travels with the list, so fail it. That asks the next node, so it must not happen in this call.
      if (this.#view.upload)
        queueMicrotask(() => this.#context.recovery.finishUpload(this.#node, tooOld.message))
      return false
    }
    const models = this.#view.guard(fleet.getDesired(this.#node).filter(this.#mayReach), release)
    if (!models) return false
    const { upload } = this.#view
    const text = JSON.stringify([models, upload], (key, value: unknown) =>
      key === 'deltas' ? undefined : value,
    )
    const offered = models.flatMap(({ deltas }) => deltas.map(({ blob }) => blob?.digest))
    // Do not send a message just to withdraw a delta offer: the node already has the target version.
    if (text === this.#lastSent && offered.every((digest) => this.#offered.includes(digest))) return false
    this.#lastSent = text
    this.#offered = offered
    const nowMs = this.#context.clock.now()
    this.#call.write({
      models: models.map(({ handling, ...model }) => ({
        ...model,
        rules: handling && toSwitchRules(handling, nowMs),
      })),
      upload,
    })
    this.#confirmReceipt(models.filter(({ handling }) => handling?.candidate))
    return true
  }

  /**
   * Records that the candidates have reached the node, so that a later disconnect can be blamed on them. Waits for the
   * node to answer a ping first, because sending on a dead connection also appears to succeed.
   */
  #confirmReceipt(candidates: readonly Desired[]): void {
    const message = this.#lastSent
    const record = (): void => {
      if (this.#lastSent === message) this.#context.fleet.setReceived(this.#node, candidates)
    }
    if (candidates.length > 0 || this.#hadCandidates) pingClient(this.#call, record)
    else record()
    this.#hadCandidates = candidates.length > 0
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#context.metrics.streams.dec({ service: 'Distribution' })
    if (!this.#context.agents.remove(this.#node, this)) return
    this.#view.close()
    this.#context.fleet.setConnected(this.#node, false)
  }
}
