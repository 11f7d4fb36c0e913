// Runs masked rounds with a real hub and real pods. In each round links are cut, and the hub or a process of pods is
// killed at a random disk operation and restarted. The quorum needs every node that stays, so none may be left out.
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { certifyNodes } from '#e2e/loopback/testing/synthetic-pod.ts'
import { KillableProcess } from '#federation/coordinator/testing/killable-process.ts'
import { RoundState_Phase as Phase, type RoundState } from '#federation/wire/generated/tributary.ts'
import { tinyModel } from '#hub/testing/fakes.ts'
import { KillableHub } from '#hub/testing/killable-hub.ts'
import { MaskedCampaign } from '#hub/testing/masked-campaign.ts'
import { crashHookUrl, type CrashPoint } from '../kills/testing/crash-hook.ts'
import { FaultyLink, NetworkFaults } from '../ledger/faulty-link.ts'
import { Rng } from '../ledger/rng.ts'
import { checkRound, type Finding } from './oracle.ts'
import { nodeName, PARAMETERS, PROTECTION, type Scenario } from './scenario.ts'
import type { PodsSettings } from './testing/pods-process.ts'

export interface RunResult {
  readonly findings: Finding[]
  readonly counts: Record<'updates' | 'hubKills' | 'podKills' | 'cuts' | 'dissolved' | 'attempts', number>
}

/** About how many disk operations a node causes from the opening of a round to its merge. */
const OPERATIONS_PER_NODE = { hub: 36, pod: 45 }
const POLL_MS = 200
/** A round that needs more attempts is stuck. */
const MAX_ATTEMPTS = 20

class Pods extends KillableProcess {
  readonly settings: PodsSettings

  constructor(settings: PodsSettings, orders: string) {
    super({ entry: new URL('testing/pods-process.ts', import.meta.url), preloads: [crashHookUrl(orders)] })
    this.settings = settings
  }

  async start(): Promise<void> {
    await this.launch(this.settings, (line) => line)
  }
}

interface Victim {
  readonly process: KillableHub | Pods
  /** The file that orders the process to crash. */
  readonly orders: string
  readonly operations: number
}

interface Testbed {
  readonly scenario: Scenario
  readonly folder: string
  readonly campaign: MaskedCampaign
  readonly victims: readonly Victim[]
  readonly counts: RunResult['counts']
}

/** @param onRound may end the run early */
export async function runScenario(
  scenario: Scenario,
  onRound: (round: number, counts: RunResult['counts']) => 'continue' | 'stop',
): Promise<RunResult> {
  await using stack = new AsyncDisposableStack()
  const rng = new Rng(scenario.seed)
  const faults = new NetworkFaults(rng.fork('network'), 4 * PARAMETERS)
  const { link, ...testbed } = await startTestbed(scenario, faults, stack)
  const { campaign, victims, counts } = testbed
  const findings: Finding[] = []
  let before: Float32Array = new Float32Array(PARAMETERS)
  for (let round = 1; round <= scenario.rounds; round++) {
    faults.begin(Math.ceil(scenario.nodes / 2))
    // The hub is first, and is the victim of every other round.
    const { orders, operations } = victims[round % 2 === 1 ? 0 : rng.integer(1, victims.length - 1)] as Victim
    const point: CrashPoint = {
      operation: rng.integer(1, operations),
      when: rng.pick({ before: 1, after: 1 }),
    }
    await replaceFile(orders, JSON.stringify(point))
    const { parametersDigest, received, masking } = await finishRound(testbed, round)
    const after = await campaign.readParameters(parametersDigest)
    findings.push(
      ...checkRound(
        scenario,
        round,
        Array.from(after, (value, at) => value - (before[at] ?? 0)),
      ),
    )
    before = after
    counts.updates += received
    counts.dissolved += masking?.groups.filter(({ state }) => state === 'Dissolved').length ?? 0
    counts.cuts = link.counts.reset + link.counts.mute
    if (onRound(round, counts) === 'stop') break
  }
  return { findings, counts }
}

async function startTestbed(scenario: Scenario, faults: NetworkFaults, stack: AsyncDisposableStack) {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-masks-'))
  stack.defer(async () => rm(folder, { recursive: true, force: true }))
  const all = Array.from({ length: scenario.nodes }, (_, index) => index)
  const { operatorKey, certificates } = await certifyNodes(all.map(nodeName), (node) => join(folder, node))
  await replaceFile(join(folder, 'round'), '0')
  const hubOrders = join(folder, 'hub.crash')
  const model = tinyModel(new Float32Array(PARAMETERS))
  const hub = await KillableHub.create(model, { preloads: [crashHookUrl(hubOrders)] })
  stack.defer(async () => hub.remove())
  const link = await FaultyLink.open(
    () => hub.endpoint.port,
    () => faults.draw(),
  )
  stack.defer(async () => link.close())
  const options = { directory: hub.directory, protection: PROTECTION, certificates }
  const campaign = new MaskedCampaign({ ...options, endpoint: () => hub.endpoint })
  stack.defer(() => campaign.close())
  await campaign.apply({}, { round: undefined })
  const victims: Victim[] = [
    { process: hub, orders: hubOrders, operations: all.length * OPERATIONS_PER_NODE.hub },
  ]
  for (const half of [0, 1]) {
    const indexes = all.filter((index) => index % 2 === half)
    const orders = join(folder, `pods-${half}.crash`)
    const pods = new Pods(
      { scenario, indexes, folder, operatorKey, ...hub.endpoint, port: link.port },
      orders,
    )
    stack.defer(async () => pods.kill())
    await pods.start()
    victims.push({ process: pods, orders, operations: indexes.length * OPERATIONS_PER_NODE.pod })
  }
  const counts = { updates: 0, hubKills: 0, podKills: 0, cuts: 0, dissolved: 0, attempts: 0 }
  return { scenario, folder, campaign, victims, counts, link }
}

/** Acts as the operator and the kubelets: plans attempts, and restarts what was killed. */
async function finishRound(testbed: Testbed, round: number): Promise<RoundState> {
  const { scenario, folder, campaign, counts } = testbed
  const { nodes, dropouts, deadlineSeconds } = scenario
  await replaceFile(join(folder, 'round'), String(round))
  for (let attempt = 1; ;) {
    await sleep(POLL_MS)
    await restartKilled(testbed)
    const state = await campaign.state().catch(() => undefined)
    const current = state?.current
    if (current?.round !== round || current.attempt < attempt) {
      const plan = { round, attempt, minimumUpdates: nodes - dropouts, deadlineSeconds }
      // The hub may be killed during the call; the next poll repeats it.
      await campaign.apply(plan, { evaluationDeadlineSeconds: 1 }).catch(() => undefined)
    } else if (current.phase === Phase.DONE) {
      counts.attempts += attempt
      return current
    } else if (current.phase === Phase.SHORT && ++attempt > MAX_ATTEMPTS) {
      throw new Error(`round ${round} is stuck: ${JSON.stringify(state)}`)
    }
  }
}

async function restartKilled({ victims, counts }: Testbed): Promise<void> {
  for (const { process } of victims.filter((victim) => !victim.process.isRunning)) {
    if (process.exitCode !== undefined) throw new Error(`a process exited with code ${process.exitCode}`)
    counts[process instanceof Pods ? 'podKills' : 'hubKills'] += 1
    // An order that arrived after the kill may end the process again while it starts. The next poll sees that.
    await process.start().catch(() => undefined)
  }
}

/** Other processes read these files at any time. */
async function replaceFile(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text)
  await rename(`${path}.new`, path)
}
