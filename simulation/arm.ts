// Drives one FederatedRound to completion in virtual time, coordinating the operator, the hub and the virtual devices.
import { Attendance } from '#federation/coordinator/nodes/attendance.ts'
import { stageOf } from '#federation/coordinator/hub/stage.ts'
import type { FederatedRoundResource } from '#operator/resources.ts'
import type { ObjectStore } from '#local/kube/store.ts'
import type { Agenda } from './agenda.ts'
import type { Device, Traffic } from './device.ts'
import { NEVER, type Absence, type Absences } from './devices.ts'
import type { SimulatedHub } from './hub.ts'
import type { SimulatedOperator } from './operator.ts'

export interface FinishedRound {
  readonly round: number
  /** The participants' metrics, as reported in the campaign's status. */
  readonly metrics: Readonly<Record<string, number>>
  /** Metrics of the merged model on the test set, if there is one. */
  readonly test?: Readonly<Record<string, number>> | undefined
  /** Virtual time since the campaign started. The byte, late and dropped counts are also cumulative. */
  readonly seconds: number
  readonly sentBytes: number
  readonly fetchedBytes: number
  readonly updates: number
  /** Updates that counted in a later round than the one they were trained for. */
  readonly late: number
  readonly dropped: number
  /** Digest of the merged parameters. */
  readonly parameters: string
}

export interface ArmParts {
  readonly agenda: Agenda
  readonly store: ObjectStore
  readonly hub: SimulatedHub
  readonly operator: SimulatedOperator
  readonly devices: ReadonlyMap<string, Device>
  readonly absences: ReadonlyMap<string, Absences>
  readonly traffic: Traffic
  /** Number of upcoming events whose computation is started early. */
  readonly ahead: number
  /** Evaluates merged parameters on the test set. */
  readonly judge: (parameters: string) => Promise<FinishedRound['test']>
  readonly onRound: (round: FinishedRound) => void
  readonly signal: AbortSignal
}

export class Arm {
  readonly #parts: ArmParts
  readonly #beganMs: number
  #stage = ''
  #round: FederatedRoundResource | undefined
  #cancelPass = (): void => undefined
  #isPassDue = true
  #late = 0
  #reported = 0

  constructor(parts: ArmParts) {
    this.#parts = parts
    this.#beganMs = parts.agenda.now()
  }

  /** Resolves with the FederatedRound once it has completed or failed. */
  async run(): Promise<FederatedRoundResource> {
    const { agenda, ahead, signal, devices } = this.#parts
    for (const device of devices.values()) this.#follow(device)
    await this.settle()
    for (;;) {
      if (this.#round && ['Completed', 'Failed'].includes(this.#round.status?.phase ?? '')) return this.#round
      signal.throwIfAborted()
      for (const event of agenda.next(ahead)) event.prepare?.()
      const event = await agenda.proceed()
      if (!event) throw new Error('simulation deadlocked: the event queue is empty')
      if (!devices.has(event.name)) await this.settle()
    }
  }

  /** Runs all pending hub and operator work, then sends new assignments to the devices. */
  async settle(changed?: Device): Promise<void> {
    const { hub, devices } = this.#parts
    await hub.settle()
    const campaign = hub.campaign()
    const trouble = campaign?.hindrances.worst
    // On a cluster a blocker may clear over time. In virtual time it would be retried forever, so fail instead.
    if (trouble) throw new Error(`simulation cannot continue: ${trouble.message}`)
    if (this.#isPassDue || (campaign && stageOf(campaign) !== this.#stage)) {
      await this.#reconcile()
      return
    }
    // With buffered aggregation, one device's update can change the assignments of all the others.
    const isShared = campaign?.lateRule?.bufferSize !== undefined
    for (const device of isShared ? devices.values() : changed ? [changed] : []) await tell(device)
  }

  async #reconcile(): Promise<void> {
    const { agenda, operator, hub, devices } = this.#parts
    let before: string
    let requeueAfterMs: number | undefined
    do {
      before = this.#sight()
      requeueAfterMs = await operator.pass()
      await hub.settle()
      for (const device of devices.values()) await this.#connect(device)
      for (const device of devices.values()) await tell(device)
      await hub.settle()
      await this.#report()
    } while (before !== this.#sight())
    this.#round = await operator.round()
    this.#cancelPass()
    this.#isPassDue = false
    if (requeueAfterMs === undefined) return
    this.#cancelPass = agenda.after(requeueAfterMs, () => {
      this.#isPassDue = true
    })
  }

  /** Serializes all state that another reconcile could act on, to detect when it has stopped changing. */
  #sight(): string {
    const { hub, store } = this.#parts
    const campaign = hub.campaign()
    this.#stage = campaign ? stageOf(campaign) : ''
    return JSON.stringify([this.#stage, store.history.version, campaign?.presence.streams])
  }

  /** Connects a device to the hub if its training pod is running and it is online. */
  async #connect(device: Device): Promise<void> {
    const { hub, agenda } = this.#parts
    const campaign = hub.campaign()
    if (device.attendance || !campaign?.podOf(device.name)) return
    if (this.#absenceOf(device).from <= agenda.now()) return
    const hello = { campaign: campaign.uid, softwareVersion: '', round: device.round }
    const attending = { campaign, node: device.name, clock: agenda }
    device.attendance = new Attendance(attending, { ...hello, kept: undefined, left: undefined })
    await device.attendance.noteLate()
  }

  /** Schedules the device's next disconnect or reconnect. */
  #follow(device: Device): void {
    const { agenda } = this.#parts
    const { from, until } = this.#absenceOf(device)
    if (from === Infinity) return
    const isAway = from <= agenda.now()
    const happen = async (): Promise<void> => {
      if (isAway) await this.#connect(device)
      else {
        device.attendance?.end()
        device.attendance = undefined
      }
      this.#follow(device)
      await this.settle(device)
    }
    agenda.add({ atMs: isAway ? until : from, name: device.name, happen })
  }

  #absenceOf({ name }: Device): Absence {
    return this.#parts.absences.get(name)?.(this.#parts.agenda.now()) ?? NEVER
  }

  async #report(): Promise<void> {
    const { hub, traffic, judge, onRound } = this.#parts
    const campaign = hub.campaign()
    if (!campaign) return
    const { history } = await hub.client.getCampaign(campaign.uid)
    for (const round of history.filter(({ round }) => round > this.#reported).reverse()) {
      this.#reported = round.round
      this.#late += round.late?.counted ?? 0
      onRound({
        round: round.round,
        metrics: round.metrics,
        updates: round.received,
        late: this.#late,
        seconds: (round.closedUnixMs - this.#beganMs) / 1000,
        ...traffic,
        parameters: round.parametersDigest,
        test: await judge(round.parametersDigest),
      })
    }
  }
}

async function tell(device: Device): Promise<void> {
  const assignment = device.attendance?.news()
  if (assignment) await device.hear(assignment)
}
