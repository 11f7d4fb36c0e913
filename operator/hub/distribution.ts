// The agents' streams. The hub says what each node should serve, at once and after each change; the agent says what it
// has loaded. The agent's token names the node.
import type { ServerDuplexStream } from '@grpc/grpc-js'
import type {
  AgentReport,
  DesiredModels,
  DistributionServer,
  ServedModel,
} from '#federation/wire/generated/tributary.ts'
import { checkReport } from './agent-report.ts'
import type { AgentStream, Agents } from './agents.ts'
import type { Fleet } from './fleet.ts'
import type { FleetHold } from './fleet-hold.ts'
import { switchRules } from './rollout/wish.ts'
import type { Clock } from '#federation/coordinator/clock.ts'
import { isCancelled, type CallContext } from '#federation/coordinator/server/grpc.ts'
import { requireNode, requireUser } from '#federation/coordinator/server/identity.ts'
import type { HubMetrics } from '#federation/coordinator/server/metrics.ts'
import { answerStream, type Listener } from '#federation/coordinator/server/streams.ts'

export interface DistributionContext extends CallContext {
  readonly fleet: Fleet
  readonly metrics: HubMetrics
  readonly agentUsername: string
  readonly agents: Agents
  readonly hold: FleetHold
  readonly clock: Clock
}

type Call = ServerDuplexStream<AgentReport, DesiredModels>

export function distributionService(context: DistributionContext): DistributionServer {
  return {
    follow: answerStream(context, (call: Call, identity) => {
      requireUser(identity, context.agentUsername)
      return new Conversation(context, call, requireNode(identity))
    }),
  }
}

class Conversation implements Listener<AgentReport>, AgentStream {
  readonly #context: DistributionContext
  readonly #call: Call
  readonly #node: string
  /** What the agent said last; undefined before the first report. */
  #loaded: readonly ServedModel[] | undefined
  #sent = ''
  #offered: readonly unknown[] = []
  #closed = false

  constructor(context: DistributionContext, call: Call, node: string) {
    this.#context = context
    this.#call = call
    this.#node = node
    context.agents.add(node, this)
    context.metrics.streams.inc({ service: 'Distribution' })
    call.once('close', () => this.close())
    this.update()
  }

  receive(report: AgentReport): Promise<void> {
    this.#loaded = checkReport(report).models
    this.#context.fleet.report(this.#node, this.#loaded)
    // Otherwise what an agent has is no reason to tell it anything else.
    if (this.#context.hold.held) this.update()
    return Promise.resolve()
  }

  /** Sends what the node should serve unless it is what was sent last. */
  update(): boolean {
    if (this.#closed || isCancelled(this.#call)) return false
    const { fleet, hold } = this.#context
    // The node may have begun to serve a model after its agent said that it has it.
    fleet.setConnected(this.#node, true)
    if (this.#loaded) fleet.report(this.#node, this.#loaded)
    const models = fleet.desired(this.#node)
    if (hold.held && !this.#keepsAll(models)) return false
    const text = JSON.stringify(models, (key, value: unknown) => (key === 'deltas' ? undefined : value))
    const offered = models.flatMap(({ deltas }) => deltas.map(({ blob }) => blob?.digest))
    // An offer that has gone is no news: the node has what it was for.
    if (text === this.#sent && offered.every((digest) => this.#offered.includes(digest))) return false
    this.#sent = text
    this.#offered = offered
    const nowMs = this.#context.clock.now()
    this.#call.write({
      models: models.map(({ handling, ...model }) => ({
        ...model,
        rules: handling && switchRules(handling, nowMs),
      })),
    })
    return true
  }

  /** Whether the agent would keep every model that it has. */
  #keepsAll(models: readonly { readonly namespace: string; readonly name: string }[]): boolean {
    const wanted = new Set(models.map(keyOf))
    return this.#loaded?.every((model) => wanted.has(keyOf(model))) ?? false
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#context.metrics.streams.dec({ service: 'Distribution' })
    if (this.#context.agents.remove(this.#node, this)) this.#context.fleet.setConnected(this.#node, false)
  }
}

/** A slash is in neither part. */
function keyOf({ namespace, name }: { namespace: string; name: string }): string {
  return `${namespace}/${name}`
}
