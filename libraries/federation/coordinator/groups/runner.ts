// Executes the decisions of `decideMasking` and sums the groups. It runs inside a campaign's reconcile pass, so a round
// never commits while one of its groups is being summed.
import type { Logger } from 'pino'
import { getGroupId, getThreshold } from '#federation/privacy/masking/group.ts'
import { wakeAfter } from '#util/clock.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { getPlannedMasking } from '../plan/protection.ts'
import type { StoredGroup } from '../store/groups.ts'
import { decideMasking, type MaskingDecision } from './decide.ts'
import { getMaskingFacts } from './facts.ts'
import { findMaskedRound } from './tasks.ts'
import { mayUnmask, unmaskGroup, type GroupEnd, type GroupInRound, type UnmaskContext } from './unmask.ts'

export interface GroupRunnerContext extends UnmaskContext {
  readonly logger: Logger
}

interface Timing {
  /** The round is paused or the disk is full, so members cannot respond. */
  isBlocked: boolean
  availableMs: number
  cancelTimer: () => void
}

const MAX_SLEEP_MS = 60_000

const FAILURE_REASONS: Partial<Record<GroupEnd['state'], string>> = {
  NotOpened: 'GroupNotOpened',
  Rejected: 'GroupSumImplausible',
}

export class GroupRunner {
  readonly #context: GroupRunnerContext
  readonly #timings = new WeakMap<Campaign, Timing>()

  constructor(context: GroupRunnerContext) {
    this.#context = context
  }

  /** Does all work that is due. Call it in every reconcile pass, and between a commit and its merge. */
  async reconcile(campaign: Campaign): Promise<void> {
    const { minMembers } = getPlannedMasking(campaign.plan) ?? {}
    const round = campaign.current
    if (minMembers === undefined || !round || round.result) return
    if (findMaskedRound(campaign)) await this.#advance(campaign, round, minMembers)
    else await this.#close(campaign, round)
    await failLostMembers(campaign, round)
  }

  async #advance(campaign: Campaign, round: Round, minMembers: number): Promise<void> {
    const { clock } = this.#context
    const timing = this.#getTiming(campaign, round)
    const decide = (): MaskingDecision => {
      if (!round.isCollecting() || round.attempt.pausedMs !== undefined)
        return { act: 'wait', wakeAtMs: Infinity }
      const { availableMs } = timing
      return decideMasking(getMaskingFacts(campaign, round, { minMembers, availableMs }), clock.now())
    }
    for (;;) {
      const decision = decide()
      const group = round.groups.all().find(mayUnmask)
      // Decide again under the lock, so that no response arrives between the decision and its record.
      if (decision.act !== 'wait') await campaign.locked(async () => this.#act(campaign, round, decide()))
      else if (group) await this.#unmask({ campaign, round, group })
      else {
        this.#sleep(campaign, timing, decision.wakeAtMs)
        return
      }
    }
  }

  #getTiming(campaign: Campaign, round: Round): Timing {
    const known = this.#timings.get(campaign)
    const timing = known ?? {
      isBlocked: false,
      availableMs: campaign.startedMs,
      cancelTimer: () => undefined,
    }
    if (!known) campaign.signal.addEventListener('abort', () => timing.cancelTimer(), { once: true })
    this.#timings.set(campaign, timing)
    const isBlocked = round.attempt.pausedMs !== undefined || campaign.blockers.current?.reason === 'DiskFull'
    if (isBlocked || timing.isBlocked) timing.availableMs = this.#context.clock.now()
    timing.isBlocked = isBlocked
    return timing
  }

  #sleep(campaign: Campaign, timing: Timing, wakeAtMs: number): void {
    const { clock } = this.#context
    timing.cancelTimer()
    if (wakeAtMs === Infinity || campaign.signal.aborted) return
    const delayMs = Math.min(Math.max(1, wakeAtMs - clock.now()), MAX_SLEEP_MS)
    timing.cancelTimer = wakeAfter(clock, delayMs, () => campaign.changedFor())
  }

  async #act(campaign: Campaign, round: Round, decision: MaskingDecision): Promise<void> {
    const changedMs = this.#context.clock.now()
    if (decision.act === 'wait') return
    if (decision.act === 'form') {
      for (const nodes of decision.groups) await formGroup(campaign, round, nodes, changedMs)
      return
    }
    const group = round.groups.get(decision.id)
    if (!group) throw new Error(`unreachable: round ${round.number} has no group ${decision.id}`)
    if (decision.act === 'dissolve') return this.#dissolve({ campaign, round, group }, decision.stalled)
    const before = group.nodes
    const nodes = [...decision.nodes]
    const step =
      decision.act === 'send'
        ? ({ state: 'Sending', sharers: nodes } as const)
        : ({ state: 'Unmasking', survivors: nodes } as const)
    await group.save({ ...step, changedMs })
    campaign.changedFor(...before)
  }

  /** A stalled member sits out the attempt. Otherwise it could make every new group fail in the same way. */
  async #dissolve(target: GroupInRound, stalled: readonly string[]): Promise<void> {
    const awaited = target.group.record.state === 'Sharing' ? 'its shares' : 'its masked update'
    const message = `the pod was connected, but did not send ${awaited} in time; its group was dissolved`
    for (const node of stalled) await addFailure(target.round, node, { reason: 'MaskingStalled', message })
    await this.#end(target, { state: 'Dissolved', problem: 'too few members remained' })
  }

  async #unmask(target: GroupInRound): Promise<void> {
    const end = await unmaskGroup(target, this.#context)
    if (end) await target.campaign.locked(async () => this.#end(target, end))
  }

  async #end({ campaign, round, group }: GroupInRound, end: GroupEnd): Promise<void> {
    const { clock, logger } = this.#context
    const { nodes } = group
    await group.save({ ...end, changedMs: clock.now() })
    campaign.changedFor(...nodes)
    if (end.problem !== undefined) {
      const { state, problem } = end
      const details = { campaign: campaign.uid, round: round.number, group: group.id, nodes, state, problem }
      logger.warn(details, 'a group ended without a sum')
    }
    await group.dropResponses()
  }

  /** The round or the campaign is over: ends the open groups and records the updates that will never count. */
  async #close(campaign: Campaign, round: Round): Promise<void> {
    await campaign.locked(async () => {
      for (const group of round.groups.all()) {
        if (group.isOpen) await this.#end({ campaign, round, group }, describeLateEnd(group))
        else await group.dropResponses()
      }
      const members = round.groups.all().flatMap(({ record }) => record.group.members.map(({ node }) => node))
      for (const participant of new Set([...members, ...round.groups.trainedMs.keys()])) {
        const isKnown = round.updates.has(participant) || round.dropped.has(participant)
        if (!isKnown && !round.isCutOff(participant)) await round.addDropped({ participant })
      }
      round.groups.ready.clear()
    })
  }
}

async function formGroup(campaign: Campaign, round: Round, nodes: readonly string[], changedMs: number) {
  const { groups, attempt } = round
  const members = nodes.flatMap((node) => groups.ready.get(node)?.member ?? [])
  const group = { campaign: campaign.uid, round: round.number, parameters: attempt.base.digest, members }
  // The wait for the other members says nothing about a node, and neither does a restart of the hub.
  const times = nodes.map(
    (node) => [node, ((groups.trainedMs.get(node) ?? 0) - attempt.openedMs) / 1000] as const,
  )
  const isTimed = campaign.plan.tracksNodes === true && campaign.startedMs <= attempt.openedMs
  const seconds = isTimed
    ? Object.fromEntries(times.map(([node, time]) => [node, Math.max(0, time)]))
    : undefined
  await groups.add(getGroupId(group), { group, state: 'Sharing', changedMs, seconds })
  campaign.changedFor(...nodes)
}

function describeLateEnd({ record, responses }: StoredGroup): GroupEnd {
  if (record.state !== 'Unmasking') return { state: 'Dissolved', problem: 'the round ended' }
  const responded = responses.unmasking.size
  const threshold = getThreshold(record.group.members.length)
  const problem =
    responded < threshold
      ? `the round ended with shares from ${responded} members; unmasking needs ${threshold}`
      : `the round ended with shares from ${responded} members, some of which are wrong`
  return { state: 'NotOpened', problem }
}

/** These nodes have been asked to reveal shares, so they can join no other group. They fail in every attempt. */
async function failLostMembers(campaign: Campaign, round: Round): Promise<void> {
  for (const { record, nodes, id } of round.groups.all()) {
    const reason = FAILURE_REASONS[record.state]
    const unmarked = nodes.filter((node) => round.getFailure(node)?.reason !== reason)
    if (reason === undefined || unmarked.length === 0) continue
    const message = `the ${nodes.length} updates of group ${id.slice(0, 12)} are dropped: ${record.problem ?? ''}`
    await campaign.locked(async () => {
      for (const node of unmarked) await addFailure(round, node, { reason, message })
    })
    campaign.changedFor(...unmarked)
  }
}

async function addFailure(round: Round, participant: string, cause: { reason: string; message: string }) {
  await round.addFailure({ participant, attempt: round.attempt.attempt, during: 'training', ...cause })
}
