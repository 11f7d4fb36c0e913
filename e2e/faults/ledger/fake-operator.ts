/* Fake operator that sends plans, polls the campaign and reads merged parameters. Retries while the hub is down. */
import { setTimeout as sleep } from 'node:timers/promises'
import { createClients, http, type Endpoint } from '#hub/testing/clients.ts'
import { applyCampaign, applyModel, getCampaign } from '#hub/testing/control.ts'
import { operatorToken, podToken } from '#hub/testing/fakes.ts'
import { modelPlan } from '#hub/testing/scenario.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import {
  RoundState_Phase,
  type CampaignState,
  type RoundState,
  type TierNode,
} from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { blobPath } from '#federation/wire/protocol.ts'

type Clients = ReturnType<typeof createClients>

export interface PlannedRound {
  readonly round: number
  readonly rounds: number
  readonly nodes: readonly string[]
  readonly minimumUpdates: number
  readonly zones?: readonly TierNode[]
}

const PAUSE_MS = 25
/** Longer than any run, even with a sped-up hub clock. */
const DEADLINE_SECONDS = 20_000

export class FakeOperator {
  readonly #endpoint: () => Endpoint
  readonly #campaign: string
  readonly #signal: AbortSignal
  #clients: Clients | undefined
  /** The participant whose token is used to download parameters. */
  #reader = ''

  /** @param signal aborts polling and retries */
  constructor(endpoint: () => Endpoint, campaign: string, signal: AbortSignal) {
    this.#endpoint = endpoint
    this.#campaign = campaign
    this.#signal = signal
  }

  /** Sends the round's plan and waits until the hub opens the round. */
  async plan({ round, rounds, nodes, minimumUpdates, zones = [] }: PlannedRound): Promise<void> {
    this.#reader = nodes[0] ?? ''
    const participants = nodes.map((node) => ({ node, pod: `pod-${node}` }))
    const attempt = { round, attempt: 1, participants: [...nodes], minimumUpdates }
    const plan = campaignPlan({
      uid: this.#campaign,
      participants,
      round: { ...attempt, deadlineSeconds: DEADLINE_SECONDS, rounds, population: nodes.length },
      evaluationDeadlineSeconds: 1,
      tiers: [...zones],
    })
    await this.#withRetry(async ({ control }) => {
      await applyModel(control, modelPlan(), operatorToken)
      await applyCampaign(control, plan, operatorToken)
    })
    await this.waitForState(({ current }) => current?.round === round)
  }

  async state(): Promise<CampaignState> {
    const request = { uid: this.#campaign }
    return this.#withRetry(({ control }) => getCampaign(control, request, operatorToken))
  }

  async waitForState(reached: (state: CampaignState) => boolean): Promise<CampaignState> {
    let state: CampaignState | undefined
    try {
      for (;;) {
        state = await this.state()
        if (state.failureReason !== '') throw new Error(`${state.failureReason}: ${state.failureMessage}`)
        if (reached(state)) return state
        await this.#pause()
      }
    } catch (error) {
      throw this.#signal.aborted && state ? new Error(describeStuckRound(state)) : error
    }
  }

  async waitForMerge(round: number): Promise<RoundState> {
    const state = await this.waitForState(
      ({ current }) => current?.round === round && current.parametersDigest !== '',
    )
    return state.current as RoundState
  }

  async waitForClose(round: number): Promise<void> {
    await this.waitForState(
      ({ current }) => current?.round === round && current.phase === RoundState_Phase.DONE,
    )
  }

  async fetchParameters(digest: string): Promise<Float32Array> {
    const { body } = await this.#withRetry(async () => {
      const answer = await http(this.#endpoint(), { path: blobPath(digest), token: podToken(this.#reader) })
      if (answer.status !== 200)
        throw new Error(`failed to download ${digest}: hub returned ${answer.status}`)
      return answer
    })
    if (computeDigest(body) !== digest)
      throw new Error(`digest mismatch: hub sent ${computeDigest(body)}, expected ${digest}`)
    return new Float32Array(body.buffer.slice(body.byteOffset, body.byteOffset + body.byteLength))
  }

  close(): void {
    this.#clients?.close()
    this.#clients = undefined
  }

  async #withRetry<T>(work: (clients: Clients) => Promise<T>): Promise<T> {
    for (;;) {
      const clients = (this.#clients ??= createClients(this.#endpoint()))
      try {
        return await work(clients)
      } catch (error) {
        this.#signal.throwIfAborted()
        // Reconnect to skip the old channel's backoff. A concurrent call may already have reconnected.
        if (this.#clients === clients) this.close()
        if (!isRetryable(error)) throw error
        await this.#pause()
      }
    }
  }

  async #pause(): Promise<void> {
    await sleep(PAUSE_MS, undefined, { signal: this.#signal })
  }
}

function describeStuckRound({ current, participants, tiers }: CampaignState): string {
  const silent = participants.filter(
    ({ updateAccepted, failureReason }) => !updateAccepted && failureReason === '',
  )
  const nodes = silent.map(({ node }) => node).join(', ')
  const zones = tiers.filter(({ delivered }) => !delivered).map(({ name }) => name)
  return `round ${current?.round} is stuck; missing updates: ${nodes}; missing zone sums: ${zones.join(', ')}`
}

/** Retryable gRPC codes. Others, such as INVALID_ARGUMENT or NOT_FOUND, indicate a bug in the test. */
const RETRYABLE_CODES = [1, 4, 8, 10, 13, 14]

function isRetryable(error: unknown): boolean {
  const { code } = error as { code?: number | string }
  return typeof code === 'string' || code === undefined || RETRYABLE_CODES.includes(code)
}
