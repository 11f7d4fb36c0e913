// The scenarios that fault plans run against. Each applies manifests and drives the scripted hub and the fake kubelet.
// Steps wait for conditions, never for a fixed time.
import { ModelState_Phase, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { AgentState } from '#federation/wire/generated/tributary.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/resources.ts'
import { setReady } from './laboratory.ts'
import type { Stage } from './stage.ts'
import {
  applyAll,
  edit,
  ends,
  modelManifest,
  modelOf,
  NAME,
  PROFILE,
  profileManifest,
  remove,
  removeAll,
  roundManifest,
  roundOf,
  trains,
} from './steps.ts'
import { placeOf } from './world.ts'

export interface Scenario {
  name: string
  play: (stage: Stage) => Promise<void>
}

export const SCENARIOS: readonly Scenario[] = [
  { name: 'campaign', play: campaign },
  { name: 'short', play: short },
  { name: 'suspended', play: suspended },
  { name: 'repaired', play: repaired },
  { name: 'replaced', play: replaced },
  { name: 'narrowed', play: narrowed },
  { name: 'awaited', play: awaited },
  { name: 'zones', play: zones },
  { name: 'model', play: model },
  { name: 'profile', play: profile },
]

export function scenarioOf(name: string): Scenario {
  const found = SCENARIOS.find((scenario) => scenario.name === name)
  if (!found)
    throw new Error(
      `unknown scenario ${name}; expected one of ${SCENARIOS.map((each) => each.name).join(', ')}`,
    )
  return found
}

/** Trains two rounds, publishes a version, and deletes everything. */
async function campaign(stage: Stage): Promise<void> {
  await applyAll(stage, { rounds: 2 })
  await trains(stage, 1)
  stage.hub.endRound(stage.namespace)
  await trains(stage, 2)
  stage.hub.endRound(stage.namespace)
  await ends(stage, 'Completed')
  await stage.until('the EdgeModel reports v2', () => modelOf(stage)?.status?.latestVersion === 'v2')
  await stage.checkpoint('completed')
  await removeAll(stage)
}

/** The round misses its quorum twice, so the campaign fails. */
async function short(stage: Stage): Promise<void> {
  await applyAll(stage, { completion: { minUpdates: 2, maxAttempts: 2 } })
  for (const attempt of [1, 2]) {
    await trains(stage, 1, { attempt })
    stage.hub.endRound(stage.namespace, { phase: RoundState_Phase.SHORT, received: 1 })
  }
  await ends(stage, 'Failed')
  await stage.checkpoint('failed')
  await removeAll(stage)
}

/** The campaign is suspended in its first round, then resumed and completed. */
async function suspended(stage: Stage): Promise<void> {
  await applyAll(stage, { rounds: 2 })
  await trains(stage, 1)
  await edit(stage, federatedRounds, NAME, { suspend: true })
  stage.hub.endRound(stage.namespace)
  await ends(stage, 'Suspended')
  await stage.checkpoint('suspended')
  await edit(stage, federatedRounds, NAME, { suspend: false })
  await trains(stage, 2)
  stage.hub.endRound(stage.namespace)
  await ends(stage, 'Completed')
  await removeAll(stage)
}

/** A training pod fails and is recreated; then a node is temporarily unreachable. */
async function repaired(stage: Stage): Promise<void> {
  await applyAll(stage, {})
  await trains(stage, 1)
  const failing = stage.node(0)
  await stage.world.fail(`Pod of ${failing}`)
  await stage.until('the pod is recreated', () => stage.world.made.get(`Pod of ${failing}`)?.size === 2)
  await trains(stage, 1)
  await setReady(stage.direct, stage.node(1), 'Unknown')
  const isNamed = (): boolean =>
    roundOf(stage)?.status?.participants?.some(({ reason }) => reason === 'NodeUnreachable') ?? false
  await stage.until('the status reports NodeUnreachable', isNamed)
  await setReady(stage.direct, stage.node(1), 'True')
  await stage.until('the status no longer reports NodeUnreachable', () => !isNamed())
  await trains(stage, 1)
  stage.hub.endRound(stage.namespace)
  await ends(stage, 'Completed')
  await stage.checkpoint('completed')
  await removeAll(stage)
}

/** The campaign is deleted mid-round and recreated with the same name. */
async function replaced(stage: Stage): Promise<void> {
  await applyAll(stage, { rounds: 2 })
  await trains(stage, 1)
  await remove(stage, federatedRounds, NAME)
  await stage.until('the pods are deleted', () => stage.world.truth.pods.size === 0)
  await stage.checkpoint('deleted')
  await stage.direct.create(federatedRounds, roundManifest(stage, {}))
  await trains(stage, 1)
  stage.hub.endRound(stage.namespace)
  await ends(stage, 'Completed')
  await stage.checkpoint('completed')
  await removeAll(stage)
}

/** A node drops out of the DeviceProfile mid-campaign. Every round is published. */
async function narrowed(stage: Stage): Promise<void> {
  await applyAll(stage, { rounds: 2, publish: 'EveryRound' })
  await trains(stage, 1)
  const places = [stage.node(0), stage.node(1)]
  const nodeSelector = {
    matchLabels: { tier: 'edge' },
    matchExpressions: [{ key: 'place', operator: 'In', values: places }],
  }
  await edit(stage, deviceProfiles, PROFILE, { nodeSelector })
  await stage.until('the pod is deleted', () => stage.world.truth.pods.size === 2)
  stage.hub.endRound(stage.namespace)
  await trains(stage, 2, { pods: 2 })
  stage.hub.endRound(stage.namespace)
  await ends(stage, 'Completed')
  await stage.until('the EdgeModel reports v3', () => modelOf(stage)?.status?.latestVersion === 'v3')
  await stage.checkpoint('completed')
  await removeAll(stage)
}

/** The campaign is created before its dependencies, and stops early when its metric reaches the target. */
async function awaited(stage: Stage): Promise<void> {
  const until = { metric: 'accuracy', atLeast: 0.8 }
  const waitsFor = (reason: string): Promise<void> =>
    stage.until(
      `the campaign waits for its ${reason}`,
      () =>
        roundOf(stage)?.status?.conditions?.some(
          ({ type, message }) => type === 'Progressing' && message.includes(reason),
        ) ?? false,
    )
  await stage.direct.create(federatedRounds, roundManifest(stage, { rounds: 5, until }))
  await waitsFor('EdgeModel')
  await stage.direct.create(edgeModels, modelManifest(stage))
  await waitsFor('DeviceProfile')
  await stage.checkpoint('waiting')
  await stage.direct.create(deviceProfiles, profileManifest(stage))
  await trains(stage, 1)
  stage.hub.endRound(stage.namespace)
  await ends(stage, 'Completed')
  await stage.checkpoint('completed')
  await removeAll(stage)
}

/**
 * Two zones. An edge controller's node is lost and the replacement's pod then fails. Controllers keep running until
 * their zones' agents serve the campaign's version.
 */
async function zones(stage: Stage): Promise<void> {
  const placedOn = (place: string): object => ({
    type: 'Zones',
    zones: {
      controller: {
        nodeSelector: {
          matchExpressions: [{ key: 'place', operator: 'In', values: [place, stage.node(2)] }],
        },
      },
    },
  })
  const serve = (version: number): void => {
    const agents = stage.lane.nodes.map((node) =>
      AgentState.fromPartial({ node, version, digest: `sha256:${version}`, connected: true }),
    )
    stage.hub.report(stage.namespace, { agents })
  }
  const isPlaced = async (zone: string, epoch: number): Promise<void> => {
    const runs = (): boolean =>
      stage.world.running().some((pod) => placeOf(pod) === `Controller of ${zone}, epoch ${epoch}`)
    const isPlanned = (): boolean =>
      stage.hub
        .campaignOf(stage.namespace)
        .plan.tiers.some((tier) => tier.name === zone && tier.epoch === epoch)
    await stage.until(`zone ${zone} has a controller of epoch ${epoch}`, () => runs() && isPlanned())
  }
  await applyAll(stage, { rounds: 2, hierarchy: placedOn(stage.node(0)) })
  await trains(stage, 1, { pods: 5 })
  stage.hub.hear(stage.namespace)
  await stage.checkpoint('in zones')
  await edit(stage, federatedRounds, NAME, { hierarchy: placedOn(stage.node(1)) })
  stage.hub.hear(stage.namespace, { silent: ['east'] })
  await setReady(stage.direct, stage.node(0), 'False')
  await isPlaced('east', 2)
  stage.hub.hear(stage.namespace)
  await setReady(stage.direct, stage.node(0), 'True')
  await trains(stage, 1, { pods: 5 })
  await stage.checkpoint('taken over')
  await stage.world.fail('Controller of east, epoch 2')
  await isPlaced('east', 3)
  await trains(stage, 1, { pods: 5 })
  stage.hub.hear(stage.namespace)
  serve(1)
  stage.hub.endRound(stage.namespace)
  await trains(stage, 2, { pods: 5 })
  stage.hub.endRound(stage.namespace)
  await stage.until('the campaign is Completed', () => roundOf(stage)?.status?.phase === 'Completed')
  await stage.until('only the edge controller pods remain', () => stage.world.truth.pods.size === 2)
  serve(2)
  await ends(stage, 'Completed')
  await stage.checkpoint('completed')
  await removeAll(stage)
}

/** An EdgeModel is admitted, served, later rejected, and deleted. */
async function model(stage: Stage): Promise<void> {
  const serving = { nodeSelector: { matchLabels: { tier: 'edge' } } }
  await stage.direct.create(edgeModels, modelManifest(stage, { serving }))
  const phaseIs = (phase: string): Promise<void> =>
    stage.until(`the model is ${phase}`, () => modelOf(stage)?.status?.phase === phase)
  await phaseIs('RollingOut')
  await stage.checkpoint('rolling out')
  const agents = stage.lane.nodes.map((node) =>
    AgentState.fromPartial({ node, version: 1, digest: 'sha256:1' }),
  )
  stage.hub.report(stage.namespace, { agents })
  await phaseIs('Ready')
  await stage.checkpoint('served')
  stage.hub.report(stage.namespace, { agents: agents.slice(1) })
  await setReady(stage.direct, stage.node(0), 'Unknown')
  await stage.until(
    'the status reports NodeUnreachable',
    () => modelOf(stage)?.status?.agents?.[0]?.reason === 'NodeUnreachable',
  )
  await setReady(stage.direct, stage.node(0), 'True')
  stage.hub.report(stage.namespace, { agents })
  await phaseIs('Ready')
  stage.hub.report(stage.namespace, {
    phase: ModelState_Phase.REFUSED,
    reason: 'Unsupported',
    message: 'an operator without a gradient',
  })
  await phaseIs('Refused')
  await stage.checkpoint('refused')
  await remove(stage, edgeModels, NAME)
  await stage.checkpoint('removed')
}

/** A DeviceProfile's status tracks node readiness and selector changes. */
async function profile(stage: Stage): Promise<void> {
  await stage.direct.create(deviceProfiles, profileManifest(stage))
  const shows = (matched: number, ready: number): Promise<void> =>
    stage.until(`${ready} of ${matched} nodes are Ready`, () => {
      const status = stage.world.truth.profiles.get({ namespace: stage.namespace, name: PROFILE })?.status
      return status?.matchedNodes === matched && status.readyNodes === ready
    })
  await shows(3, 3)
  await setReady(stage.direct, stage.node(2), 'False')
  await shows(3, 2)
  await stage.checkpoint('a node not ready')
  await setReady(stage.direct, stage.node(2), 'True')
  await shows(3, 3)
  await edit(stage, deviceProfiles, PROFILE, { nodeSelector: { matchLabels: { tier: 'none' } } })
  await shows(0, 0)
  await stage.checkpoint('no node')
  await edit(stage, deviceProfiles, PROFILE, { nodeSelector: { matchLabels: { tier: 'edge' } } })
  await shows(3, 3)
  await stage.checkpoint('all nodes')
  await remove(stage, deviceProfiles, PROFILE)
  await stage.checkpoint('removed')
}
