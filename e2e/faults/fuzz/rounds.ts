// Fuzz targets that run a round on a real hub. Node a is honest, and its update must be merged whatever the others send.
import { ok } from 'node:assert'
import { RELEASE } from '#federation/releases.ts'
import { CAMPAIGN, campaignPlan, containerTraining, tierNode } from '#federation/coordinator/testing/plans.ts'
import {
  adaptiveClipping,
  NODES_GUARANTEE,
  protectedTraining,
  ROWS_GUARANTEE,
} from '#federation/coordinator/testing/protection.ts'
import { serializeProtection, type Protection } from '#federation/privacy/settings.ts'
import {
  AggregationService,
  AggregatorMessage,
  IntermediateOffer,
  ParticipantMessage,
  ParticipationService,
  TierReport,
  type CampaignPlan,
  type EvaluationResult,
  type OfferAnswer,
  type TrainingPlan,
} from '#federation/wire/generated/tributary.ts'
import { UPLOAD_HEADERS, updatePath } from '#federation/wire/protocol.ts'
import { call, floats, patch, TestParticipant, uploadHeaders, type TestUpdate } from '#hub/testing/clients.ts'
import { edgeControllerToken, podToken } from '#hub/testing/fakes.ts'
import type { FuzzedHub } from './hub.ts'
import type { MessageType, Mutator } from './mutator.ts'
import { COLUMN_STATISTICS, DIGEST, EVALUATIONS, REQUEST, SETTINGS, SUMMARY } from './samples.ts'

type Kind<Message extends { kind?: unknown }> = NonNullable<Message['kind']>

const NODES = ['a', 'b', 'c']
const { training: BASE, round: ROUND } = campaignPlan() as Required<CampaignPlan>
const LOCAL = BASE?.local && { ...BASE.local, evaluation: JSON.stringify(SETTINGS) }
const FAILURE = { round: 1, reason: 'TrainingDiverged', message: 'the loss is NaN' }
const KEPT = { updates: [{ round: 1, acceptedBy: { tier: 'east', epoch: 1 } }] }
const PROTECTIONS: readonly Protection[] = [
  { ...adaptiveClipping(1), maxSamples: 10 },
  { ...adaptiveClipping(1), guarantee: NODES_GUARANTEE },
  { guarantee: ROWS_GUARANTEE },
]

function buildPlan(changes: Partial<CampaignPlan>): Partial<CampaignPlan> {
  const round = ROUND && { ...ROUND, participants: NODES, minimumUpdates: 1, population: NODES.length }
  const participants = NODES.map((node) => ({ node, pod: `pod-${node}` }))
  return { participants, round, tracksNodes: true, ...changes }
}

function chooseTraining(mutator: Mutator): { training: TrainingPlan | undefined; protection?: string } {
  const protection = mutator.pick(PROTECTIONS)
  return mutator.pick([
    { training: BASE && { ...BASE, local: LOCAL } },
    { training: containerTraining() },
    {
      training: protectedTraining(protection, { local: LOCAL }),
      protection: serializeProtection(protection),
    },
  ])
}

/** A hello, which is damaged now and then, and the damaged messages. */
function script<Message extends object>(
  mutator: Mutator,
  type: MessageType<Message>,
  kinds: readonly unknown[],
) {
  return kinds.map((kind, index) => {
    const message = { kind } as Message
    return index > 0 || mutator.below(4) === 0
      ? mutator.encoded(type, message)
      : type.encode(message).finish()
  })
}

function createPods(hub: FuzzedHub, mutator: Mutator, protection?: string) {
  const hello = {
    campaign: CAMPAIGN,
    softwareVersion: RELEASE,
    round: 0,
    kept: KEPT,
    left: { tier: 'west', epoch: 1 },
    runsTasks: true,
    hasTrainer: true,
    protection,
  }
  return {
    connect: (node: string) =>
      new TestParticipant(hub.scenario.clients.participation, podToken(node), CAMPAIGN, hello),
    send: async (node: string, ...kinds: Kind<ParticipantMessage>[]) => {
      const messages = script(mutator, ParticipantMessage, [{ $case: 'hello', value: hello }, ...kinds])
      return hub.stream(ParticipationService.participate.path, podToken(node), messages)
    },
  }
}

async function uploadAs(hub: FuzzedHub, update: TestUpdate, participant: string): Promise<void> {
  await patch(hub.scenario.endpoint, { ...update, participant }, { token: podToken(participant) })
}

async function expectMerged(hub: FuzzedHub): Promise<void> {
  const { current, participants } = await hub.finish()
  const { body } = await hub.scenario.blob(current?.parametersDigest ?? '')
  ok(
    participants.some(({ node, updateAccepted }) => node === 'a' && updateAccepted) && body.length > 0,
    'not merged',
  )
  ok(new Float32Array(Uint8Array.from(body).buffer).every(Number.isFinite), 'the parameters are not finite')
}

export async function fuzzPods(hub: FuzzedHub, mutator: Mutator): Promise<boolean> {
  const { training, protection } = chooseTraining(mutator)
  await hub.begin(buildPlan({ training }))
  const pods = createPods(hub, mutator, protection)
  const valid = mutator.pick(EVALUATIONS)
  const early: Kind<ParticipantMessage>[] = [
    { $case: 'progress', value: { round: 1, steps: 1, totalSteps: 2, loss: 1 } },
    { $case: 'kept', value: KEPT },
    { $case: 'summary', value: SUMMARY },
    { $case: 'evaluation', value: valid },
    { $case: 'failure', value: FAILURE },
  ]
  await pods.send('c', ...Array.from({ length: 4 }, () => mutator.pick(early)))
  const connected = NODES.map(pods.connect)
  const update = await hub.scenario.buildUpdate(connected[0] as TestParticipant, 'a', floats(1, 2, 3, 4))
  const bytes = mutator.bytes(update.bytes)
  const request = { path: updatePath(CAMPAIGN, 1, 'b'), token: podToken('b') }
  const isAccepted = await hub.upload(
    mutator,
    { ...request, headers: uploadHeaders({ ...update, bytes }) },
    bytes,
  )
  await uploadAs(hub, { ...update, bytes }, 'c')
  for (const node of NODES.toReversed()) await uploadAs(hub, update, node)
  const { current } = await hub.waitFor((state) => state.current?.parametersDigest !== '')
  const value: EvaluationResult = { ...valid, parametersDigest: current?.parametersDigest ?? '' }
  await Promise.all(NODES.map(async (node) => pods.send(node, { $case: 'evaluation', value })))
  await expectMerged(hub)
  for (const pod of connected) pod.cancel()
  return isAccepted
}

export async function fuzzStatisticsTask(hub: FuzzedHub, mutator: Mutator): Promise<boolean> {
  const task = { kind: { $case: 'statistics', value: { request: JSON.stringify(REQUEST) } } } as const
  await hub.begin(buildPlan({ modelUid: '', training: undefined, task }))
  const pods = createPods(hub, mutator)
  await Promise.all(
    NODES.map(async (node) => pods.send(node, { $case: 'evaluation', value: COLUMN_STATISTICS })),
  )
  return (await hub.finish()).statistics !== undefined
}

function listControllerMessages(evaluation: EvaluationResult): Kind<AggregatorMessage>[] {
  const state = { node: 'b', connected: true, round: 1, steps: 1, totalSteps: 2, lastSeenUnixMs: 1 }
  const report = TierReport.fromPartial({
    round: 1,
    attempt: 1,
    givenUp: ['c'],
    transferred: { bytes: { c: 100 } },
    participants: [state, { ...state, node: 'c', failureReason: 'TrainingDiverged', failureMessage: 'NaN' }],
  })
  return [
    { $case: 'report', value: report },
    { $case: 'evaluation', value: { node: 'b', result: evaluation } },
    { $case: 'failure', value: { node: 'c', failure: FAILURE, attempt: 1 } },
    { $case: 'dropped', value: { node: 'c', round: 1 } },
    { $case: 'conflict', value: { node: 'b', round: 1, acceptedDigest: DIGEST, refusedDigest: DIGEST } },
    { $case: 'rejection', value: { node: 'c', ...FAILURE, digest: DIGEST, reason: 'UpdateRefused' } },
  ]
}

export async function fuzzEdgeController(hub: FuzzedHub, mutator: Mutator): Promise<boolean> {
  const { training, protection } = chooseTraining(mutator)
  await hub.begin(buildPlan({ training, tiers: [tierNode('east', ['b', 'c'])] }))
  const { clients, test } = hub.scenario
  const token = edgeControllerToken('east')
  const hello = {
    campaign: CAMPAIGN,
    tier: 'east',
    softwareVersion: RELEASE,
    address: 'east.invalid:7443',
    certificate: test.authority,
    supportsTrainers: true,
    supportsProtection: true,
    supportsSamplingRate: true,
  }
  const kinds = listControllerMessages(mutator.pick(EVALUATIONS))
  const chosen = [{ $case: 'hello', value: hello }, ...Array.from({ length: 8 }, () => mutator.pick(kinds))]
  await hub.stream(AggregationService.aggregate.path, token, script(mutator, AggregatorMessage, chosen))
  const honest = createPods(hub, mutator, protection).connect('a')
  const update = await hub.scenario.buildUpdate(honest, 'a', floats(1, 2, 3, 4))
  const member = { digest: DIGEST, samples: 10, steps: 3, loss: 0.5, norm: 1, seconds: 2 }
  const valid = {
    campaign: CAMPAIGN,
    tier: 'east',
    round: 1,
    members: ['b', 'c'].map((node) => ({ node, ...member })),
  }
  let isAccepted = false
  for (let left = 4; left > 0 && !isAccepted; left--) {
    const offer = mutator.message(IntermediateOffer, valid)
    const send = clients.aggregation.offer.bind(clients.aggregation)
    // An internal error shows in the hub's log.
    const answer = await call<IntermediateOffer, OfferAnswer>(send, offer, token).catch(() => undefined)
    if (!answer) continue
    const bytes = mutator.pick([update.bytes, mutator.bytes(update.bytes)])
    const headers = { ...uploadHeaders({ ...update, bytes }), [UPLOAD_HEADERS.members]: answer.offerDigest }
    isAccepted = await hub.upload(mutator, { path: updatePath(CAMPAIGN, 1, 'east'), token, headers }, bytes)
  }
  await uploadAs(hub, update, 'a')
  await expectMerged(hub)
  honest.cancel()
  return isAccepted
}
