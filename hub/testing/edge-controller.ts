// A minimal fake edge controller: it sends a hello, records its assignments and uploads the sums that a test gives it.
import type { Metadata, ServiceError } from '@grpc/grpc-js'
import type {
  AggregatorMessage,
  IntermediateOffer,
  Member,
  OfferAnswer,
  TierAssignment,
  TierPlan,
} from '#federation/wire/generated/tributary.ts'
import { RELEASE } from '#federation/releases.ts'
import { UPLOAD_HEADERS, updatePath } from '#federation/wire/protocol.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import { bearer, call, http, sha256, type HttpResponse } from './clients.ts'
import { edgeControllerToken } from './fakes.ts'
import type { Scenario } from './scenario.ts'

export interface Sum {
  readonly members: readonly Member[]
  readonly bytes: Buffer
}

export interface SentUpdate {
  readonly node: string
  readonly samples: number
  readonly values: readonly number[]
}

export function encodeValues({ values }: Pick<SentUpdate, 'values'>): Buffer {
  return Buffer.from(Float32Array.from(values).buffer)
}

/** Computes Σ samples · update over the nodes, in float64. */
export function sumUpdates(updates: readonly SentUpdate[]): Sum {
  const sorted = updates.toSorted((a, b) => (a.node < b.node ? -1 : 1))
  const members = sorted.map(({ node, samples, values }) => {
    return { node, digest: sha256(encodeValues({ values })), samples, steps: 3, loss: 0.5 }
  })
  const length = sorted[0]?.values.length ?? 0
  const sums = Array.from({ length }, (_, i) =>
    sorted.reduce((sum, { samples, values }) => sum + samples * Math.fround(values[i] ?? NaN), 0),
  )
  return { members, bytes: encodeValues({ values: sums }) }
}

export class TestEdgeController {
  readonly zone: string
  readonly token: string
  readonly assignments: TierAssignment[] = []
  readonly ended: Promise<ServiceError | undefined>
  readonly #scenario: Scenario
  readonly #campaign: string
  readonly #stream
  #waiting: (() => void)[] = []

  constructor(
    scenario: Scenario,
    zone: string,
    { epoch = 1, campaign = CAMPAIGN, certificate = scenario.test.authority, softwareVersion = RELEASE } = {},
  ) {
    this.zone = zone
    this.token = edgeControllerToken(zone, epoch)
    this.#scenario = scenario
    this.#campaign = campaign
    this.#stream = scenario.clients.aggregation.aggregate(bearer(this.token))
    this.ended = new Promise((resolve) => {
      this.#stream.on('error', (error: ServiceError) => resolve(error))
      this.#stream.on('end', () => resolve(undefined))
    })
    this.#stream.on('data', (assignment: TierAssignment) => {
      this.assignments.push(assignment)
      for (const wake of this.#waiting.splice(0)) wake()
    })
    const address = `${zone}.invalid:7443`
    const hello = {
      campaign,
      tier: zone,
      softwareVersion,
      address,
      certificate,
    }
    this.send({ kind: { $case: 'hello', value: hello } })
  }

  send(message: AggregatorMessage): void {
    this.#stream.write(message)
  }

  /** Waits until the latest plan satisfies the predicate, and returns it. */
  async waitFor(predicate: (plan: TierPlan) => boolean): Promise<TierPlan> {
    for (;;) {
      const newest = this.assignments.at(-1)?.kind
      if (newest?.$case === 'plan' && predicate(newest.value)) return newest.value
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    }
  }

  /** Waits for the digest of a round's initial parameters. The hub sends this digest while the round is open. */
  async #waitForBasis(round: number): Promise<string> {
    for (;;) {
      for (const { kind } of this.assignments) {
        const basis = kind?.$case === 'plan' ? kind.value.basis : undefined
        if (basis?.round === round) return basis.parameters?.digest ?? ''
      }
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    }
  }

  async offer(members: readonly Member[], round = 1): Promise<OfferAnswer> {
    const { aggregation } = this.#scenario.clients
    const offer = { campaign: this.#campaign, tier: this.zone, round, members: [...members] }
    return call<IntermediateOffer, OfferAnswer>(aggregation.offer.bind(aggregation), offer, this.token)
  }

  /** Uploads bytes [from, to) of a sum that this controller has already offered to the hub. */
  async patch(
    sum: Sum,
    offer: string,
    { round = 1, from = 0, to = sum.bytes.length } = {},
  ): Promise<HttpResponse> {
    const body = sum.bytes.subarray(from, to)
    const parameters = await this.#waitForBasis(round)
    const headers = {
      ...this.#digestHeaders(sum, offer),
      [UPLOAD_HEADERS.offset]: String(from),
      [UPLOAD_HEADERS.length]: String(sum.bytes.length),
      [UPLOAD_HEADERS.parameters]: parameters,
      'content-length': String(body.length),
    }
    return this.#http('PATCH', round, headers, body)
  }

  async head(sum: Sum, offer: string, round = 1): Promise<HttpResponse> {
    return this.#http('HEAD', round, this.#digestHeaders(sum, offer))
  }

  /** Offers and sends a sum, as an edge controller does in a round. */
  async deliver(updates: readonly SentUpdate[], round = 1): Promise<HttpResponse> {
    await this.waitFor(({ basis }) => basis?.round === round)
    const sum = sumUpdates(updates)
    const { offerDigest } = await this.offer(sum.members, round)
    return this.patch(sum, offerDigest, { round })
  }

  cancel(): void {
    this.#stream.cancel()
  }

  #digestHeaders(sum: Sum, offer: string): Record<string, string> {
    return { [UPLOAD_HEADERS.digest]: sha256(sum.bytes), [UPLOAD_HEADERS.members]: offer }
  }

  async #http(
    method: string,
    round: number,
    headers: Record<string, string>,
    body?: Uint8Array,
  ): Promise<HttpResponse> {
    const path = updatePath(this.#campaign, round, this.zone)
    return http(this.#scenario.endpoint, { method, path, token: this.token, headers }, body)
  }
}

/** Returns the machine-readable reason of a gRPC error. */
export function getReason(error: { readonly metadata?: Metadata } | undefined): string {
  return String(error?.metadata?.get('tributary-reason')[0] ?? '')
}
