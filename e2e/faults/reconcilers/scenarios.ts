// The scenarios that fault plans run against. Steps wait for conditions, never for a fixed time.
import { ModelState_Phase, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { AgentState } from '#federation/wire/generated/tributary.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { setReady } from './test-env.ts'
import type { Fixture } from './fixture.ts'
import {
  applyAll,
  edit,
  waitForEnd,
  modelManifest,
  getModel,
  NAME,
  PROFILE,
  profileManifest,
  remove,
  removeAll,
  roundManifest,
  getRound,
  waitForTraining,
} from './steps.ts'
import { getObjectKey } from './world.ts'

export interface Scenario {
  name: string
  play: (fixture: Fixture) => Promise<void>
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

export function getScenario(name: string): Scenario {
  const found = SCENARIOS.find((scenario) => scenario.name === name)
  if (!found)
    throw new Error(
      `unknown scenario ${name}; expected one of ${SCENARIOS.map((each) => each.name).join(', ')}`,
    )
  return found
}

/** Trains two rounds, publishes a version, and deletes everything. */
async function campaign(fixture: Fixture): Promise<void> {
  await applyAll(fixture, { rounds: 2 })
  await waitForTraining(fixture, 1)
  fixture.hub.endRound(fixture.namespace)
  await waitForTraining(fixture, 2)
  fixture.hub.endRound(fixture.namespace)
  await waitForEnd(fixture, 'Completed')
  await fixture.until('the EdgeModel reports v2', () => getModel(fixture)?.status?.latestVersion === 'v2')
  await fixture.checkpoint('completed')
  await removeAll(fixture)
}

/** The round misses its quorum twice, so the campaign fails. */
async function short(fixture: Fixture): Promise<void> {
  await applyAll(fixture, { completion: { minUpdates: 2, maxAttempts: 2 } })
  for (const attempt of [1, 2]) {
    await waitForTraining(fixture, 1, { attempt })
    // A failed campaign keeps describing its pods as the operator last saw them, so the operator must have caught up.
    await fixture.until('the status shows three running pods', () => {
      const { participants = [] } = getRound(fixture)?.status ?? {}
      return participants.filter(({ reason }) => reason === 'NotConnected').length === 3
    })
    fixture.hub.endRound(fixture.namespace, { phase: RoundState_Phase.SHORT, received: 1 })
  }
  await waitForEnd(fixture, 'Failed')
  await fixture.checkpoint('failed')
  await removeAll(fixture)
}

/** The campaign is suspended in its first round, then resumed and completed. */
async function suspended(fixture: Fixture): Promise<void> {
  await applyAll(fixture, { rounds: 2 })
  await waitForTraining(fixture, 1)
  await edit(fixture, federatedRounds, NAME, { suspend: true })
  fixture.hub.endRound(fixture.namespace)
  await waitForEnd(fixture, 'Suspended')
  await fixture.checkpoint('suspended')
  await edit(fixture, federatedRounds, NAME, { suspend: false })
  await waitForTraining(fixture, 2)
  fixture.hub.endRound(fixture.namespace)
  await waitForEnd(fixture, 'Completed')
  await removeAll(fixture)
}

/** A training pod fails and is recreated; then a node is temporarily unreachable. */
async function repaired(fixture: Fixture): Promise<void> {
  await applyAll(fixture, {})
  await waitForTraining(fixture, 1)
  const failing = fixture.node(0)
  await fixture.world.fail(`Pod of ${failing}`)
  await fixture.until('the pod is recreated', () => fixture.world.made.get(`Pod of ${failing}`)?.size === 2)
  await waitForTraining(fixture, 1)
  await setReady(fixture.direct, fixture.node(1), 'Unknown')
  const isReported = (): boolean =>
    getRound(fixture)?.status?.participants?.some(({ reason }) => reason === 'NodeUnreachable') ?? false
  await fixture.until('the status reports NodeUnreachable', isReported)
  await setReady(fixture.direct, fixture.node(1), 'True')
  await fixture.until('the status no longer reports NodeUnreachable', () => !isReported())
  await waitForTraining(fixture, 1)
  fixture.hub.endRound(fixture.namespace)
  await waitForEnd(fixture, 'Completed')
  await fixture.checkpoint('completed')
  await removeAll(fixture)
}

/** The campaign is deleted mid-round and recreated with the same name. */
async function replaced(fixture: Fixture): Promise<void> {
  await applyAll(fixture, { rounds: 2 })
  await waitForTraining(fixture, 1)
  await remove(fixture, federatedRounds, NAME)
  await fixture.until('the pods are deleted', () => fixture.world.truth.pods.size === 0)
  await fixture.checkpoint('deleted')
  await fixture.direct.create(federatedRounds, roundManifest(fixture, {}))
  await waitForTraining(fixture, 1)
  fixture.hub.endRound(fixture.namespace)
  await waitForEnd(fixture, 'Completed')
  await fixture.checkpoint('completed')
  await removeAll(fixture)
}

/** A node drops out of the DeviceProfile mid-campaign. Every round is published. */
async function narrowed(fixture: Fixture): Promise<void> {
  await applyAll(fixture, { rounds: 2, publish: 'EveryRound' })
  await waitForTraining(fixture, 1)
  const places = [fixture.node(0), fixture.node(1)]
  const nodeSelector = {
    matchLabels: { tier: 'edge' },
    matchExpressions: [{ key: 'place', operator: 'In', values: places }],
  }
  await edit(fixture, deviceProfiles, PROFILE, { nodeSelector })
  await fixture.until('the pod is deleted', () => fixture.world.truth.pods.size === 2)
  fixture.hub.endRound(fixture.namespace)
  await waitForTraining(fixture, 2, { pods: 2 })
  fixture.hub.endRound(fixture.namespace)
  await waitForEnd(fixture, 'Completed')
  await fixture.until('the EdgeModel reports v3', () => getModel(fixture)?.status?.latestVersion === 'v3')
  await fixture.checkpoint('completed')
  await removeAll(fixture)
}

/** The campaign is created before its dependencies, and stops early when its metric reaches the target. */
async function awaited(fixture: Fixture): Promise<void> {
  const until = { metric: 'accuracy', atLeast: 0.8 }
  const waitUntilBlockedOn = (reason: string): Promise<void> =>
    fixture.until(
      `the campaign waits for its ${reason}`,
      () =>
        getRound(fixture)?.status?.conditions?.some(
          ({ type, message }) => type === 'Progressing' && message.includes(reason),
        ) ?? false,
    )
  await fixture.direct.create(federatedRounds, roundManifest(fixture, { rounds: 5, until }))
  await waitUntilBlockedOn('EdgeModel')
  await fixture.direct.create(edgeModels, modelManifest(fixture))
  await waitUntilBlockedOn('DeviceProfile')
  await fixture.checkpoint('waiting')
  await fixture.direct.create(deviceProfiles, profileManifest(fixture))
  await waitForTraining(fixture, 1)
  fixture.hub.endRound(fixture.namespace)
  await waitForEnd(fixture, 'Completed')
  await fixture.checkpoint('completed')
  await removeAll(fixture)
}

/** A zone loses its controller's node, then the replacement pod. Controllers must run until the rollout ends. */
async function zones(fixture: Fixture): Promise<void> {
  const placedOn = (place: string): object => ({
    type: 'Zones',
    zones: {
      controller: {
        nodeSelector: {
          matchExpressions: [{ key: 'place', operator: 'In', values: [place, fixture.node(2)] }],
        },
      },
    },
  })
  const serve = (version: number): void => {
    const agents = fixture.lane.nodes.map((node) =>
      AgentState.fromPartial({ node, version, digest: `sha256:${version}`, connected: true }),
    )
    fixture.hub.report(fixture.namespace, { agents })
  }
  const waitForController = async (zone: string, epoch: number): Promise<void> => {
    const runs = (): boolean =>
      fixture.world.running().some((pod) => getObjectKey(pod) === `Controller of ${zone}, epoch ${epoch}`)
    const isPlanned = (): boolean =>
      fixture.hub
        .requireCampaign(fixture.namespace)
        .plan.tiers.some((tier) => tier.name === zone && tier.epoch === epoch)
    await fixture.until(`zone ${zone} has a controller of epoch ${epoch}`, () => runs() && isPlanned())
  }
  await applyAll(fixture, { rounds: 2, hierarchy: placedOn(fixture.node(0)) })
  await waitForTraining(fixture, 1, { pods: 5 })
  fixture.hub.connectControllers(fixture.namespace)
  await fixture.checkpoint('in zones')
  await edit(fixture, federatedRounds, NAME, { hierarchy: placedOn(fixture.node(1)) })
  fixture.hub.connectControllers(fixture.namespace, { silent: ['east'] })
  await setReady(fixture.direct, fixture.node(0), 'False')
  await waitForController('east', 2)
  fixture.hub.connectControllers(fixture.namespace)
  await setReady(fixture.direct, fixture.node(0), 'True')
  await waitForTraining(fixture, 1, { pods: 5 })
  await fixture.checkpoint('taken over')
  await fixture.world.fail('Controller of east, epoch 2')
  await waitForController('east', 3)
  await waitForTraining(fixture, 1, { pods: 5 })
  fixture.hub.connectControllers(fixture.namespace)
  serve(1)
  fixture.hub.endRound(fixture.namespace)
  await waitForTraining(fixture, 2, { pods: 5 })
  fixture.hub.endRound(fixture.namespace)
  await fixture.until('the campaign is Completed', () => getRound(fixture)?.status?.phase === 'Completed')
  await fixture.until('only the edge controller pods remain', () => fixture.world.truth.pods.size === 2)
  serve(2)
  await waitForEnd(fixture, 'Completed')
  await fixture.checkpoint('completed')
  await removeAll(fixture)
}

/** An EdgeModel is admitted, served, later rejected, and deleted. */
async function model(fixture: Fixture): Promise<void> {
  const serving = { nodeSelector: { matchLabels: { tier: 'edge' } } }
  await fixture.direct.create(edgeModels, modelManifest(fixture, { serving }))
  const waitForPhase = (phase: string): Promise<void> =>
    fixture.until(`the model is ${phase}`, () => getModel(fixture)?.status?.phase === phase)
  await waitForPhase('RollingOut')
  await fixture.checkpoint('rolling out')
  const agents = fixture.lane.nodes.map((node) =>
    AgentState.fromPartial({ node, version: 1, digest: 'sha256:1' }),
  )
  fixture.hub.report(fixture.namespace, { agents })
  await waitForPhase('Ready')
  await fixture.checkpoint('served')
  fixture.hub.report(fixture.namespace, { agents: agents.slice(1) })
  await setReady(fixture.direct, fixture.node(0), 'Unknown')
  await fixture.until(
    'the status reports NodeUnreachable',
    () => getModel(fixture)?.status?.agents?.[0]?.reason === 'NodeUnreachable',
  )
  await setReady(fixture.direct, fixture.node(0), 'True')
  fixture.hub.report(fixture.namespace, { agents })
  await waitForPhase('Ready')
  fixture.hub.report(fixture.namespace, {
    phase: ModelState_Phase.REFUSED,
    reason: 'Unsupported',
    message: 'an operator without a gradient',
  })
  await waitForPhase('Refused')
  await fixture.checkpoint('refused')
  await remove(fixture, edgeModels, NAME)
  await fixture.checkpoint('removed')
}

/** A DeviceProfile's status tracks node readiness and selector changes. */
async function profile(fixture: Fixture): Promise<void> {
  await fixture.direct.create(deviceProfiles, profileManifest(fixture))
  const waitForNodeCounts = (matched: number, ready: number): Promise<void> =>
    fixture.until(`${ready} of ${matched} nodes are Ready`, () => {
      const status = fixture.world.truth.profiles.get({ namespace: fixture.namespace, name: PROFILE })?.status
      return status?.matchedNodes === matched && status.readyNodes === ready
    })
  await waitForNodeCounts(3, 3)
  await setReady(fixture.direct, fixture.node(2), 'False')
  await waitForNodeCounts(3, 2)
  await fixture.checkpoint('a node not ready')
  await setReady(fixture.direct, fixture.node(2), 'True')
  await waitForNodeCounts(3, 3)
  await edit(fixture, deviceProfiles, PROFILE, { nodeSelector: { matchLabels: { tier: 'none' } } })
  await waitForNodeCounts(0, 0)
  await fixture.checkpoint('no node')
  await edit(fixture, deviceProfiles, PROFILE, { nodeSelector: { matchLabels: { tier: 'edge' } } })
  await waitForNodeCounts(3, 3)
  await fixture.checkpoint('all nodes')
  await remove(fixture, deviceProfiles, PROFILE)
  await fixture.checkpoint('removed')
}
