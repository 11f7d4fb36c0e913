// One random history of campaigns under budgets. The oracle counts what the hub released, not what the account says:
//
//   1. Every release is in every account before it happens.
//   2. All releases together never exceed the highest limit that a budget has had.
//   3. No round is charged while that would exceed the current limit.
//   4. In the end every entry is closed. Without faults of the hub, exactly the unused rounds were returned.
import type { PrivacyBudgetSpec } from '#crds/privacy-budget/privacy-budget.ts'
import { compose, epsilonOf } from '#federation/privacy/accountant.ts'
import { campaignCurve, type Mechanism } from '#federation/privacy/mechanism.ts'
import { getGuaranteeMechanism } from '#operator/privacy-budget/mechanism.ts'
import {
  federatedRounds,
  privacyBudgets,
  type FederatedRoundResource,
  type PrivacyBudgetResource,
} from '#operator/runtime/custom-resources.ts'
import type { HubBackup } from '#operator/testing/permit-hub.ts'
import { Random } from '#training/random.ts'
import { createBudget, createCampaign, createWorld, toRef } from './fixture.ts'
import { NO_FAULTS, type World } from './world.ts'

export interface Outcome {
  violations: string[]
  counts: Record<'campaigns' | 'releases' | 'crashes' | 'restores' | 'denied' | 'repeated', number>
}

const STEPS = 70
const MAX_ROUNDS = 6
const MAX_LIVE_CAMPAIGNS = 3

export async function runHistory(seed: number): Promise<Outcome> {
  return new History(await createWorld(), new Random(seed)).run()
}

class History {
  readonly #world: World
  readonly #random: Random
  readonly #outcome: Outcome = {
    violations: [],
    counts: { campaigns: 0, releases: 0, crashes: 0, restores: 0, denied: 0, repeated: 0 },
  }
  readonly #released = new Map<string, { mechanism: Mechanism | undefined; rounds: number }>()
  readonly #highestLimits = new Map<string, number>()
  readonly #denied = new Set<string>()
  /** Whether the hub fails too, and campaigns lose their finalizer. */
  readonly #isHarsh: boolean
  #backup: HubBackup

  constructor(world: World, random: Random) {
    this.#world = world
    this.#random = random
    this.#isHarsh = random.below(3) > 0
    this.#backup = world.hub.backUp()
    world.hub.onRelease = (uid) => this.#checkRelease(uid)
  }

  async run(): Promise<Outcome> {
    for (const name of ['a', 'b'].slice(this.#random.below(2))) {
      const spec = {
        protects: this.#pick(['Nodes', 'Rows', 'Rows'] as const),
        epsilon: this.#pick([4, 6, 8, 10]),
      }
      await createBudget(this.#world, spec, name)
      this.#highestLimits.set(name, spec.epsilon)
    }
    await this.#create()
    for (let step = 0; step < STEPS; step++) await this.#step()
    await this.#drain()
    this.#checkClosed()
    this.#outcome.violations.push(...this.#world.errors)
    this.#outcome.counts.denied = this.#denied.size
    return this.#outcome
  }

  async #step(): Promise<void> {
    const world = this.#world
    if (this.#chance(25)) await this.#pick(this.#listUserEvents())()
    if (this.#isHarsh && this.#chance(14)) await this.#pick(this.#listFaults())()
    if (world.hub.silent && this.#chance(40)) world.hub.recover()
    for (const uid of world.hub.campaigns.keys())
      for (let left = this.#random.below(4); left > 0; left--) world.hub.advance(uid)
    await world.removeDeletedPods()
    world.sync(() => this.#chance(80))
    const before = world.list(privacyBudgets)
    const faults = { crashes: () => this.#random.below(400) === 0, delay: () => this.#random.below(12) }
    if (await world.reconcile(faults, () => this.#chance(85))) this.#outcome.counts.crashes += 1
    for (const [index, budget] of world.list(privacyBudgets).entries())
      this.#checkCharges(before[index], budget)
    this.#noteDenied()
  }

  #noteDenied(): void {
    for (const { metadata, status } of this.#world.list(federatedRounds))
      if (status?.conditions?.some(({ type, status }) => type === 'BudgetAvailable' && status === 'False'))
        this.#denied.add(metadata.uid ?? '')
  }

  #listUserEvents(): (() => Promise<unknown>)[] {
    const { client } = this.#world
    const patch = (spec: object) => () =>
      this.#withCampaign((ref) => client.mergePatch(federatedRounds, ref, { spec }))
    return [
      ...Array.from({ length: 3 }, () => () => this.#create()),
      patch({ rounds: 1 + this.#random.below(MAX_ROUNDS) }),
      patch({ suspend: this.#chance(40) }),
      () => this.#withCampaign((ref) => client.delete(federatedRounds, ref)),
      () => this.#changeLimit(),
    ]
  }

  #listFaults(): (() => unknown)[] {
    const { hub } = this.#world
    const restore = (): void => {
      hub.restore(this.#backup)
      this.#outcome.counts.restores += 1
    }
    const backUp = (): void => {
      this.#backup = hub.backUp()
    }
    return [
      backUp,
      backUp,
      restore,
      () => hub.restart(),
      () => hub.restart(),
      () => (hub.silent = true),
      () => this.#withCampaign((ref) => this.#forceDelete(ref)),
      () => this.#withCampaign((ref, campaign) => this.#giveNewUid(ref, campaign)),
    ]
  }

  async #create(): Promise<void> {
    const all = this.#world.list(federatedRounds)
    const over = all.find(({ status }) => ['Completed', 'Failed'].includes(status?.phase ?? ''))
    if (over) await this.#world.client.delete(federatedRounds, over.metadata)
    else if (all.length >= MAX_LIVE_CAMPAIGNS) return
    const campaign = await createCampaign(this.#world, `c${++this.#outcome.counts.campaigns}`, {
      type: this.#pick(['Nodes', 'Nodes', 'Nodes', 'Nodes', 'Rows', 'Rows', undefined] as const),
      epsilon: this.#pick([1, 2, 4]),
      maxRounds: MAX_ROUNDS,
      rounds: 1 + this.#random.below(MAX_ROUNDS),
    })
    this.#track(campaign)
  }

  #track({ metadata, spec }: FederatedRoundResource): void {
    this.#released.set(metadata.uid ?? '', { mechanism: getGuaranteeMechanism(spec), rounds: 0 })
  }

  async #withCampaign(
    change: (ref: ReturnType<typeof toRef>, campaign: FederatedRoundResource) => Promise<unknown>,
  ): Promise<void> {
    const all = this.#world.list(federatedRounds)
    if (all.length === 0) return
    const campaign = this.#pick(all)
    await change(toRef(campaign.metadata.name), campaign)
  }

  async #forceDelete(ref: ReturnType<typeof toRef>): Promise<void> {
    await this.#world.client.mergePatch(federatedRounds, ref, { metadata: { finalizers: null } })
    await this.#world.client.delete(federatedRounds, ref)
  }

  /** As a restore of the objects does. */
  async #giveNewUid(ref: ReturnType<typeof toRef>, { spec }: FederatedRoundResource): Promise<void> {
    await this.#forceDelete(ref)
    this.#track(await this.#world.create(federatedRounds, { metadata: ref, spec }))
    this.#outcome.counts.restores += 1
  }

  async #changeLimit(): Promise<void> {
    const { metadata, spec } = this.#pick(this.#world.list(privacyBudgets))
    const epsilon = spec.epsilon * this.#pick([0.6, 0.8, 1.25])
    await this.#world.client.mergePatch(privacyBudgets, metadata, { spec: { epsilon } })
    this.#highestLimits.set(metadata.name, Math.max(epsilon, this.#highestLimits.get(metadata.name) ?? 0))
  }

  #checkRelease(uid: string): void {
    const released = this.#released.get(uid)
    if (!released) throw new Error(`unknown campaign ${uid}`)
    released.rounds += 1
    this.#outcome.counts.releases += 1
    for (const { metadata, spec, account } of this.#world.list(privacyBudgets)) {
      const spent = account?.entries.find((entry) => entry.uid === uid)?.spent ?? 0
      if (released.rounds > spent)
        this.#fail(`${uid} released ${released.rounds} rounds, and paid for ${spent}`)
      const epsilon = computeEpsilon(spec, [...this.#released.values()])
      if (epsilon > (this.#highestLimits.get(metadata.name) ?? 0) + 1e-9)
        this.#fail(`epsilon ${epsilon} was released`)
    }
  }

  #checkCharges(before: PrivacyBudgetResource | undefined, { spec, account }: PrivacyBudgetResource): void {
    const charged = (account?.entries ?? []).filter(({ uid, spent, closed }) => {
      const earlier = before?.account?.entries.find((entry) => entry.uid === uid)
      if (spent < (earlier?.spent ?? 0)) this.#fail(`${uid} was refunded a spent round`)
      const isCharged = closed === undefined && spent > (earlier?.spent ?? 0)
      if (isCharged && spent > (earlier?.reserved ?? 0))
        this.#fail(`${uid} spent a round that it had not reserved`)
      return isCharged
    })
    if (charged.length === 0) return
    const uses = (account?.entries ?? []).map(({ uid, spent }) => ({
      ...this.#released.get(uid),
      rounds: spent,
    }))
    const epsilon = computeEpsilon(spec, uses)
    if (epsilon > spec.epsilon + 1e-9)
      this.#fail(`a charge raised epsilon to ${epsilon}, above ${spec.epsilon}`)
  }

  /** Deletes every campaign and lets the operator finish undisturbed. */
  async #drain(): Promise<void> {
    const world = this.#world
    world.hub.recover()
    for (const { metadata } of world.list(federatedRounds))
      await world.client.delete(federatedRounds, metadata)
    for (let pass = 0; pass < 5; pass++) {
      await world.removeDeletedPods()
      world.sync()
      await world.reconcile(NO_FAULTS)
    }
    if (world.list(federatedRounds).length > 0) this.#fail('a campaign cannot be deleted')
  }

  #checkClosed(): void {
    const entries = this.#world.list(privacyBudgets).flatMap(({ account }) => account?.entries ?? [])
    for (const { uid, spent, lastRound, closed } of entries) {
      const rounds = this.#released.get(uid)?.rounds ?? 0
      if (closed === undefined || spent < rounds)
        this.#fail(`${uid} ended as ${closed} with ${spent} of ${rounds} rounds`)
      // The last charge may have been made for a round that the deletion prevented.
      if (!this.#isHarsh && closed === 'Settled' && spent > rounds + 1)
        this.#fail(`${uid} kept ${spent} for ${rounds} rounds`)
      if (closed === 'Settled' && spent > lastRound) this.#outcome.counts.repeated += 1
    }
  }

  #fail(message: string): void {
    this.#outcome.violations.push(message)
  }

  #chance(percent: number): boolean {
    return this.#random.below(100) < percent
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)] as T
  }
}

function computeEpsilon(
  { protects, delta }: PrivacyBudgetSpec,
  uses: readonly { mechanism?: Mechanism | undefined; rounds: number }[],
): number {
  const used = uses.filter(({ rounds }) => rounds > 0)
  if (used.some(({ mechanism }) => !mechanism || (mechanism.type === 'Rows' && protects === 'Nodes')))
    return Infinity
  const curves = used.flatMap(({ mechanism, rounds }) =>
    mechanism ? [campaignCurve(mechanism, rounds, protects === 'Nodes' ? 'Nodes' : 'Rows')] : [],
  )
  return epsilonOf(compose(curves), delta)
}
