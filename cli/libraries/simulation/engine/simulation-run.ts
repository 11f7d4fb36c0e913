// Drives one FederatedRound to completion in virtual time, coordinating the operator, the hub and the virtual devices.
import { toRoundSummary, type ReportedRound } from '#crds/round-summary/summary.ts'
import { RELEASE } from '#federation/releases.ts'
import { getPlanType } from '#federation/campaign-types.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { ParticipantHandler } from '#federation/coordinator/nodes/participant-handler.ts'
import type { WithCryptography } from '#federation/privacy/masking/cryptography.ts'
import { getProgressKey } from '#hub/campaigns/progress-key.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import type { ObjectStore } from '#local/kube/store.ts'
import type { EventQueue } from './event-queue.ts'
import type { Device } from './device.ts'
import type { Traffic } from './device-link.ts'
import { stretchPause } from './pauses.ts'
import { NO_OUTAGE, type Outage, type OutageSchedule } from '../fleet/speeds-and-outages.ts'
import type { SimulatedHub } from './hub.ts'
import type { SimulatedOperator } from './operator.ts'

export interface FinishedRound extends Omit<ReportedRound, 'late' | 'cutOff'> {
  /** Metrics of the merged model on the test set, if there is one. Empty if the model has diverged. */
  readonly test?: Readonly<Record<string, number>> | undefined
  /** Virtual time since the campaign started. `sentBytes`, `late` and `dropped` are also cumulative. */
  readonly seconds: number
  readonly sentBytes: number
  readonly fetchedBytes: number
  /** Number of updates that missed their own round and were aggregated in a later round. */
  readonly late: number
  readonly dropped: number
  /** Cumulative. Absent until a round has closed without some of its participants because it had enough updates. */
  readonly cutOff?: number | undefined
  /** How many different devices have been asked so far, and how many have had an update merged. */
  readonly devices?: { readonly asked: number; readonly merged: number }
  /** Digest of the merged parameters. */
  readonly parameters: string
}

export interface SimulationRunParts extends WithCryptography {
  readonly eventQueue: EventQueue
  readonly store: ObjectStore
  readonly hub: SimulatedHub
  readonly operator: SimulatedOperator
  readonly devices: ReadonlyMap<string, Device>
  readonly absences: ReadonlyMap<string, OutageSchedule>
  readonly traffic: Traffic
  /** How many upcoming events are computed in advance. */
  readonly lookahead: number
  readonly evaluateOnTestSet: (parameters: string, round: number) => Promise<FinishedRound['test']>
  readonly onRound: (round: FinishedRound) => void
  /** Called whenever the operator has nothing left to do. */
  readonly onStatus?: ((campaign: FederatedRoundResource) => Promise<void>) | undefined
  readonly signal: AbortSignal
}

export class SimulationRun {
  readonly #parts: SimulationRunParts
  readonly #startedMs: number
  #progressKey = ''
  #groupStates = ''
  #round: FederatedRoundResource | undefined
  #cancelRequeue = (): void => undefined
  #isReconcileDue = true
  #late = 0
  #cutOff = 0
  readonly #asked = new Set<string>()
  readonly #merged = new Set<string>()
  #lastReportedRound = 0

  constructor(parts: SimulationRunParts) {
    this.#parts = parts
    this.#startedMs = parts.eventQueue.now()
  }

  /** Resolves with the FederatedRound once it has completed or failed. */
  async run(): Promise<FederatedRoundResource> {
    const { eventQueue, lookahead, signal, devices } = this.#parts
    for (const device of devices.values()) this.#scheduleOutage(device)
    await this.settle()
    for (;;) {
      if (this.#round && ['Completed', 'Failed'].includes(this.#round.status?.phase ?? '')) return this.#round
      signal.throwIfAborted()
      for (const event of eventQueue.peek(lookahead)) event.prepare?.()
      const event = await eventQueue.step()
      if (!event) throw new Error('simulation deadlocked: the event queue is empty')
      if (!devices.has(event.name)) await this.settle()
    }
  }

  /** Runs all pending hub and operator work, then sends new assignments to the devices. */
  async settle(changed?: Device): Promise<void> {
    const { hub, devices } = this.#parts
    await hub.settle()
    const campaign = hub.campaign()
    const blocker = campaign?.blockers.current
    // Fail now. A blocker may clear on a real cluster, but in a simulation the hub would retry forever.
    if (blocker) throw new Error(`simulation cannot continue: ${blocker.message}`)
    if (this.#isReconcileDue || (campaign && getProgressKey(campaign) !== this.#progressKey)) {
      await this.#reconcile()
      return
    }
    for (const device of this.#affectsAll() ? devices.values() : changed ? [changed] : [])
      await sendAssignment(device)
  }

  /** One device's update can change the others' assignments with buffered aggregation, or if it advances a group. */
  #affectsAll(): boolean {
    const campaign = this.#parts.hub.campaign()
    const before = this.#groupStates
    this.#groupStates =
      campaign?.current?.groups
        .all()
        .map(({ id, record }) => id + record.state)
        .join() ?? ''
    return campaign?.lateRule?.bufferSize !== undefined || this.#groupStates !== before
  }

  async #reconcile(): Promise<void> {
    const { eventQueue, operator, hub, devices } = this.#parts
    let before: string
    let requeueAfterMs: number | undefined
    for (const device of devices.values()) device.reportPower()
    do {
      before = this.#snapshotState()
      requeueAfterMs = await operator.reconcileOnce()
      await hub.settle()
      for (const device of devices.values()) await this.#connect(device)
      for (const device of devices.values()) await sendAssignment(device)
      await hub.settle()
      await this.#reportRounds()
    } while (before !== this.#snapshotState())
    this.#round = await operator.round()
    await this.#parts.onStatus?.(this.#round)
    this.#cancelRequeue()
    this.#isReconcileDue = false
    if (requeueAfterMs === undefined) return
    this.#cancelRequeue = eventQueue.after(stretchPause(this.#round, requeueAfterMs), () => {
      this.#isReconcileDue = true
    })
  }

  /** Serializes all state that a reconcile could act on. Equal snapshots mean that nothing has changed. */
  #snapshotState(): string {
    const { hub, store } = this.#parts
    const campaign = hub.campaign()
    this.#progressKey = campaign ? getProgressKey(campaign) : ''
    return JSON.stringify([this.#progressKey, store.history.version, campaign?.presence.streams])
  }

  /** Connects a device to the hub if the device is online and its training pod is running. */
  async #connect(device: Device): Promise<void> {
    const { hub, eventQueue, cryptography } = this.#parts
    const campaign = hub.campaign()
    if (device.connection || !campaign?.getPod(device.name)) return
    if (this.#getOutage(device).from <= eventQueue.now()) return
    const hello = { campaign: campaign.uid, softwareVersion: RELEASE, ...device.greet() }
    const attending = { campaign, node: device.name, clock: eventQueue, cryptography }
    device.connection = new ParticipantHandler(attending, { ...hello, kept: undefined, left: undefined })
    await device.connection.recordIfLate()
  }

  /** Schedules the device's next disconnect or reconnect. */
  #scheduleOutage(device: Device): void {
    const { eventQueue } = this.#parts
    const { from, until } = this.#getOutage(device)
    if (from === Infinity) return
    const isOffline = from <= eventQueue.now()
    const run = async (): Promise<void> => {
      if (isOffline) await this.#connect(device)
      else {
        device.connection?.end()
        device.connection = undefined
      }
      this.#scheduleOutage(device)
      await this.settle(device)
    }
    eventQueue.add({ atMs: isOffline ? until : from, name: device.name, run })
  }

  #getOutage({ name }: Device): Outage {
    return this.#parts.absences.get(name)?.(this.#parts.eventQueue.now()) ?? NO_OUTAGE
  }

  #recordDevices(round: Round | undefined): void {
    const { participants = [], askedBefore = [] } = round?.attempt ?? {}
    for (const node of [...participants, ...askedBefore]) this.#asked.add(node)
    for (const { participant } of round?.commit?.updates ?? []) this.#merged.add(participant)
    // A device does not learn whether its masked update was summed.
    for (const node of round?.groups.trainedMs.keys() ?? [])
      if (!round?.updates.has(node) && !round?.isCutOff(node)) this.#parts.traffic.dropped += 1
  }

  async #reportRounds(): Promise<void> {
    const { hub, traffic, evaluateOnTestSet, onRound } = this.#parts
    const campaign = hub.campaign()
    // The state describes every node in every retained round, so build it only if there is a round to report.
    const isNew = ({ closed, number }: Round): boolean =>
      closed !== undefined && number > this.#lastReportedRound
    if (!campaign || ![...campaign.rounds.values()].some(isNew)) return
    const { history } = await hub.client.getCampaign(campaign.uid)
    for (const round of history.filter(({ round }) => round > this.#lastReportedRound).reverse()) {
      this.#lastReportedRound = round.round
      this.#late += round.late?.counted ?? 0
      this.#cutOff += round.cutOff ?? 0
      this.#recordDevices(campaign.rounds.get(round.round))
      onRound({
        ...toRoundSummary(round, getPlanType(campaign.plan)),
        cutOff: this.#cutOff > 0 ? this.#cutOff : undefined,
        devices: { asked: this.#asked.size, merged: this.#merged.size },
        late: this.#late,
        seconds: (round.closedUnixMs - this.#startedMs) / 1000,
        ...traffic,
        parameters: round.parametersDigest,
        test: await evaluateOnTestSet(round.parametersDigest, round.round),
      })
    }
  }
}

async function sendAssignment(device: Device): Promise<void> {
  const assignment = device.connection?.nextAssignment()
  if (assignment) await device.handleAssignment(assignment)
}
