// Checks the six promises of the rollouts guide against the nodes and the status. Shares no code with the planner.
import type { RolloutState } from '#federation/wire/generated/tributary.ts'
import { isWindowOpen, type Findings, type SimulatedNode, type Transition, type World } from './world.ts'

/** After this long, the hub no longer waits for a disconnected node to return. */
const SETTLED_MS = 240_000
const ORDERED_REASONS = ['Paused', 'WaitingForWindow', 'AwaitingConfirmation', 'AwaitingPin']

const isBlocked = ({ message }: RolloutState): boolean => message.includes('the step is blocked because')

export class PromiseOracle {
  readonly #world: World
  readonly #findings: Findings
  /** The history of stable versions, oldest first, without those that were rolled back. */
  #served = [1]
  /** Versions that a rollback has skipped. They may roll out only if the user pins or retries them. */
  readonly #barred = new Set<number>()
  /** Versions that the user has just pinned or retried. No other version may leave the list of rejected versions. */
  readonly #pardoned = new Set<number>()
  #step = { uptimeMs: 0, isOrdered: false, stalledMs: 0, soakingMs: 0, measuringMs: 0 }

  constructor(world: World, findings: Findings) {
    this.#world = world
    this.#findings = findings
  }

  /** The user pins or retries the version. */
  pardon(version: number): void {
    this.#barred.delete(version)
    this.#pardoned.add(version)
  }

  checkDecision(transition: Transition): void {
    this.#checkVersions(transition)
    this.#checkRollback(transition.after)
    this.#checkOffline(transition.after)
    this.#checkDeadline(transition)
    this.#checkStatus(transition.after)
    this.#checkRejections(transition)
  }

  /** Call when a node switches to a version. */
  checkSwitch(node: SimulatedNode, version: number, { refused }: RolloutState): void {
    const { spec } = this.#world
    const check = (situation: string, holds: boolean): void =>
      this.#findings.check('orders', situation, holds)
    check('no node switches to a rejected version', !refused.includes(version))
    check('a held node does not switch', !node.isHeld)
    if (spec.version !== undefined) check('nodes switch only to the pinned version', version === spec.version)
    const isRollback = version < node.version || refused.includes(node.version)
    if (spec.paused) check('only rollbacks continue during a pause', isRollback)
    if (!isWindowOpen(this.#world)) check('only rollbacks ignore a window', isRollback)
    if (spec.requireConfirmation)
      check('only rollbacks need no confirmation', isRollback || node.confirmedVersion === version)
  }

  #checkVersions({ before, after }: Transition): void {
    const isNewlyRejected = (version: number): boolean =>
      after.refused.includes(version) && !before.refused.includes(version)
    const isReplaced = this.#world.spec.version !== undefined || after.stable === before.candidate
    if (isNewlyRejected(before.stable) && !isReplaced) {
      const expected = this.#served.findLast((version) => !after.refused.includes(version))
      this.#findings.check('return', 'an undo returns to what was served before', after.stable === expected)
    }
    if (isNewlyRejected(before.candidate) && !isNewlyRejected(before.stable)) {
      const expected = this.#world.spec.version ?? before.stable
      this.#findings.check(
        'return',
        'a failed candidate leaves the stable version',
        after.stable === expected,
      )
    }
    this.#served = [...this.#served.filter((version) => version < after.stable), after.stable]
    for (const failed of [before.stable, before.candidate].filter(isNewlyRejected))
      for (let version = after.stable + 1; version < failed; version++) this.#barred.add(version)
    if (after.candidate > 0 && after.candidate !== before.candidate)
      this.#findings.check(
        'noOldVersion',
        'no old version starts by itself',
        !this.#barred.has(after.candidate),
      )
  }

  #checkRollback({ stable, refused }: RolloutState): void {
    const { nodes, spec, qualities } = this.#world
    if ((!spec.windows && !spec.requireConfirmation) || qualities.get(stable) === 'unloadable') return
    for (const { version, sentVersion, isConnected, isHeld } of nodes)
      if (refused.includes(version) && isConnected && !isHeld)
        this.#findings.check('return', 'no node waits on a rejected version', sentVersion === stable)
  }

  #checkOffline(state: RolloutState): void {
    const { candidate, step, stepNodes } = state
    const { nodes, spec, calmMs } = this.#world
    if (candidate === 0) return
    const offline = nodes.filter((node) => !node.isConnected && !node.isHeld)
    const gone = offline.filter((node) =>
      [node.sentVersion, node.preparedVersion, node.version].includes(candidate),
    )
    const mayBeToBlame =
      offline.some(({ suspectVersion }) => suspectVersion === candidate) ||
      gone.length > (spec.steps[step - 1]?.nodes ?? 0)
    if (isBlocked(state))
      this.#findings.check('offline', 'only a node that the version may have killed blocks', mayBeToBlame)
    const healthy = nodes.filter((node) => node.isConnected && !node.isHeld)
    if (spec.paused || mayBeToBlame || calmMs < SETTLED_MS || healthy.length % nodes.length === 0) return
    const isStaffed = stepNodes.some(({ name }) => healthy.some((node) => node.name === name))
    this.#findings.check('offline', 'a healthy node takes the place of an absent one', isStaffed)
  }

  #checkDeadline({ before, after }: Transition): void {
    const { spec, uptime, nodes } = this.#world
    const passedMs = uptime.totalMs - this.#step.uptimeMs
    const isSameStep =
      after.candidate === before.candidate && after.stepSinceUnixMs === before.stepSinceUnixMs
    const wasMeasuring = before.reason === 'Measuring' && uptime.currentMs >= passedMs
    const wasSoaking = before.reason === 'Soaking'
    const add = (totalMs: number, counts: boolean): number =>
      isSameStep ? totalMs + (counts ? passedMs : 0) : 0
    const stalledMs = add(this.#step.stalledMs, !this.#step.isOrdered && !wasSoaking)
    const soakingMs = add(this.#step.soakingMs, wasSoaking)
    const overdueMs = Math.max(0, soakingMs - (spec.steps[after.step - 1]?.minReadySeconds ?? 0) * 1000)
    const measuringMs = wasMeasuring ? add(this.#step.measuringMs, true) : 0
    // While an agent is restarting or lost, the step may stall even if its reason is, say, WaitingForWindow.
    const isDisturbed = nodes.some((node) => node.isRestarting) || isBlocked(after)
    const isOrdered = ORDERED_REASONS.includes(after.reason) && !isDisturbed
    this.#step = { uptimeMs: uptime.totalMs, isOrdered, stalledMs, soakingMs, measuringMs }
    const deadlineMs = spec.progressDeadlineSeconds * 1000
    if (after.reason === 'ProgressDeadlineExceeded')
      this.#findings.check(
        'deadline',
        'only unordered waiting is a stall',
        stalledMs + overdueMs >= deadlineMs,
      )
    if (measuringMs >= deadlineMs)
      this.#findings.check(
        'deadline',
        'a step that measures too long is stalled',
        after.reason !== 'Measuring',
      )
  }

  #checkStatus({ reason, message, stable, candidate, refused }: RolloutState): void {
    const { nodes } = this.#world
    const check = (situation: string, holds: boolean): void =>
      this.#findings.check('status', situation, holds)
    const present = nodes.filter((node) => node.isConnected && !node.isHeld)
    if (['Soaking', 'Measuring'].includes(reason))
      check(
        'a soaking candidate is served',
        present.some(({ version }) => version === candidate),
      )
    if (['AllAgentsUpdated', 'Pinned'].includes(reason))
      check(
        'all connected nodes are updated',
        present.every(({ version }) => version === stable),
      )
    const stranded = nodes.filter(({ version }) => version > stable && refused.includes(version))
    if (reason !== 'RolledBack' || stranded.length === 0) return
    const hasMoved = nodes.some(({ version }) => version === stable)
    check('a finished rollback has moved nodes', hasMoved && !present.some((node) => stranded.includes(node)))
    const [, count = 0] = /(\d+) nodes? (?:was|were) last seen on/.exec(message) ?? []
    const above = nodes.filter(({ version }) => version > stable)
    check('a rollback counts the nodes that it left behind', Number(count) === above.length)
  }

  #checkRejections({ before, after }: Transition): void {
    for (const version of before.refused) {
      const holds = after.refused.includes(version) || this.#pardoned.has(version)
      this.#findings.check('orders', 'a rejection holds', holds)
    }
    for (const version of this.#pardoned) if (!after.refused.includes(version)) this.#pardoned.delete(version)
    const { version: pin } = this.#world.spec
    if (pin !== undefined)
      this.#findings.check('orders', 'a pin holds', after.stable === pin && !after.candidate)
  }
}
