// Decides a FederatedRound's actions and status as a pure function of one observation. Every action is idempotent, so
// the next reconcile recovers from a crash between any two actions.
import { needsFinalizer } from '../runtime/needs-finalizer.ts'
import { isPauseReason } from '#crds/federated-round/participants.ts'
import type { PodView } from '../runtime/types.ts'
import type { RoundPlan } from '#federation/wire/generated/tributary.ts'
import { deleteAllPods, deletePods, decideDeletion, decideTermination } from './deletion.ts'
import type { Action, Decision, Observation } from './types.ts'
import type { Candidate } from './participants/participants.ts'
import { getPodName } from './participants/participants.ts'
import { findIdlePods } from './training-pod/idle-pods.ts'
import { findRetainedPods } from './training-pod/retained-logs.ts'
import { findHungPods, findTrainersToStop, getHungAttempt } from './training-pod/stopped-trainers.ts'
import { findSettingsConflict } from './privacy-conflicts.ts'
import { buildCampaignPlan, rebuildRoundPlan, hasRequiredModel } from './plan.ts'
import { listStillTraining } from './next-round.ts'
import { needsNewRanking } from './progress.ts'
import { awaitsSizes } from './planner/round-cost.ts'
import {
  findPodCandidate,
  getEvaluators,
  findNode,
  getPoolByName,
  getPool,
  isOutdated,
} from './participants/pool.ts'
import { getBlockerFinder } from './participants/availability.ts'
import { updateRecord } from './restore/update-record.ts'
import { describeRejection, getReportedRejection } from './training-pod/rejected-pods.ts'
import { discardRestoredProgress, findLostProgress } from './restore/restore.ts'
import { withBudgets, withReturn } from './budget/actions.ts'
import { planLatePublication, withPublishAnyway } from './publish-anyway.ts'
import { getRequeueDelay } from './requeue.ts'
import type { Situation } from './situation.ts'
import type { Waiting } from './waiting.ts'
import { assessSituation } from './situation.ts'
import { findRepairablePods, withIgnoredEdits } from './status/edits.ts'
import { buildStatus } from './status/status.ts'
import { getRetentionDeadline } from './edge-controllers/retention.ts'
import { buildZonePlans } from './edge-controllers/plan.ts'
import { createEdgeControllers, findSupersededPods } from './edge-controllers/pods.ts'
import { placeControllers } from './edge-controllers/placement.ts'
import type { Placement } from './edge-controllers/placement.ts'

/** Training pods are deleted if the next window or allowance is further off. */
const LONG_PAUSE_MS = 600_000

const REJECTED_POD_RETRY_MS = 60_000

export function decide(rawObservation: Observation): Decision {
  if (rawObservation.campaign.deleting) return withReturn(rawObservation, decideDeletion(rawObservation))
  const observation = discardRestoredProgress(rawObservation)
  const situation = assessSituation(observation)
  if (observation.isNamespaceTerminating && situation.kind !== 'ended') return decideTermination(observation)
  const finalizer: Action[] = needsFinalizer(observation.campaign) ? [{ kind: 'addFinalizer' }] : []
  const placed = placeControllers(observation, getPlacementMode(situation))
  const retainUntil = getRetentionDeadline(observation, situation, placed)
  const zoneState = { placed, controllersStay: retainUntil !== undefined }
  const planned = planActions(observation, situation, zoneState)
  const actions = [...finalizer, ...planned]
  // No pods are created between attempts or rounds, so keep any PodsRejected message from the status.
  const isBetweenRounds = situation.kind === 'backingOff' || situation.kind === 'publishing'
  const rejection = isBetweenRounds
    ? getReportedRejection(observation)
    : describeRejection(observation, actions)
  const built = withPublishAnyway(observation, buildStatus(observation, situation, placed, rejection))
  const status = situation.kind === 'ended' ? withIgnoredEdits(observation, built) : built
  const retained = findRetainedPods(observation, status)
  const requeueMs = getRequeueDelay(observation, situation, retainUntil ?? retained.until)
  const isRetained = (action: Action): boolean =>
    action.kind === 'deletePod' && retained.names.has(action.name)
  return withBudgets(observation, situation, {
    actions: [
      ...actions.filter((action) => !isRetained(action)),
      ...updateRecord(observation, status),
      ...planLatePublication(observation, status),
    ],
    status,
    ...(requeueMs === undefined ? {} : { requeueAfterMs: requeueMs }),
  })
}

function getPlacementMode(situation: Situation): Parameters<typeof placeControllers>[1] {
  const { kind } = situation
  if (kind === 'running' || kind === 'planning') return 'Place'
  return kind === 'suspended' || (kind === 'ended' && situation.outcome === 'Complete') ? 'None' : 'Keep'
}

interface ZoneState {
  placed: Placement[]
  /** Whether edge controllers keep running after the campaign has finished. */
  controllersStay: boolean
}

function planActions(observation: Observation, situation: Situation, zoneState: ZoneState): Action[] {
  const { placed } = zoneState
  switch (situation.kind) {
    case 'running':
      return planRoundActions(
        observation,
        placed,
        rebuildRoundPlan(observation, situation.round, getPool(observation).length),
      )
    case 'planning':
      return planRoundActions(observation, placed, situation.plan, findHungPods(observation))
    case 'publishing':
      return [
        ...deletePods(findTrainersToStop(observation)),
        planPublishing(observation, placed, situation.publishedRound),
      ]
    case 'suspended':
      return [...withdrawFirstRound(observation, placed), ...deleteAllPods(observation)]
    case 'ended':
      return planShutdown(observation, situation.reason, zoneState)
    case 'backingOff':
      return deletePods([...new Set([...findTrainersToStop(observation), ...findHungPods(observation)])])
    case 'waiting':
      return planWaiting(observation, placed, situation)
    case 'hubUnreachable':
      return deletePods(findTrainersToStop(observation))
  }
}

function planWaiting(observation: Observation, placed: Placement[], waiting: Waiting): Action[] {
  const { reason, nextStart = 0 } = waiting
  // A plan without a round makes the hub compile the model, and only then are its sizes exact.
  const compiles = awaitsSizes(observation) && (reason === 'ModelCompiling' || isPauseReason(reason))
  const withdrawal = isPauseReason(reason) ? withdrawFirstRound(observation, placed) : []
  const freesPods = isPauseReason(reason) && nextStart - observation.now > LONG_PAUSE_MS
  const stopping = new Set([...findTrainersToStop(observation), ...findRepairablePods(observation)])
  // A straggler has already spent the bytes, and its update counts in the next round.
  const stragglers = new Set(
    freesPods && reason === 'DataAllowanceUsed' ? listStillTraining(observation) : [],
  )
  // A node that is not Ready can train only with the pod that it has.
  const isFreed = (pod: PodView): boolean =>
    freesPods && !stragglers.has(pod.node) && findNode(observation, pod.node)?.ready === 'True'
  return [
    ...(compiles ? [applyPlanWithoutRound(observation, placed)] : withdrawal),
    ...deletePods(observation.pods, (pod) => stopping.has(pod) || isFreed(pod)),
  ]
}

function planPublishing(observation: Observation, placed: Placement[], round: number): Action {
  if (needsNewRanking(observation)) return applyPlanWithoutRound(observation, placed)
  const request = { modelUid: observation.model?.uid ?? '', campaign: observation.campaign.uid, round }
  return { kind: 'publishVersion', request }
}

/** Cancels the planned first round. Otherwise the hub would open that round after compiling the model. */
function withdrawFirstRound(observation: Observation, placed: Placement[]): Action[] {
  const { hub } = observation
  if (!hasRequiredModel(observation) || hub.kind !== 'known' || !hub.state.known || hub.state.current)
    return []
  return [applyPlanWithoutRound(observation, placed)]
}

function applyPlanWithoutRound(observation: Observation, placed: Placement[]): Action {
  const nodes = observation.pods.map((pod) => pod.node).sort()
  const plan = buildCampaignPlan(observation, {
    round: undefined,
    nodes,
    tiers: buildZonePlans(observation, placed, []),
  })
  return { kind: 'applyCampaign', plan }
}

/**
 * Normally sends the plan first, so that running pods start training at once. If no participant has a running pod,
 * creates the pods first, because sending the plan starts the round's timer.
 */
function planRoundActions(
  observation: Observation,
  placed: Placement[],
  round: RoundPlan,
  hung: readonly PodView[] = [],
): Action[] {
  const matching = getPoolByName(observation)
  const selected = new Set(round.participants)
  // A profile is briefly missing while it is being replaced. Its nodes must keep training during that gap.
  const isEligible = (node: string): boolean =>
    findPodCandidate(observation, node) !== undefined || observation.missingProfiles.length > 0
  const wanted = round.participants.flatMap((node) => matching.get(node) ?? [])
  const podNodes = observation.pods.filter((pod) => isEligible(pod.node)).map((pod) => pod.node)
  const nodes = [...new Set([...selected, ...podNodes])].sort()
  // A zone's quorum must not depend on a probe.
  const probes = new Set(round.probing?.nodes)
  const tiers = buildZonePlans(
    observation,
    placed,
    round.participants.filter((node) => !probes.has(node)),
  )
  const stopping = new Set([...findTrainersToStop(observation), ...findRepairablePods(observation), ...hung])
  const shouldDelete = (pod: PodView): boolean =>
    stopping.has(pod) ||
    !isEligible(pod.node) ||
    isReplaceable(pod, observation.now) ||
    (hasRequiredModel(observation) && isOutdated(observation, pod))
  const canStart = observation.pods.some(
    (pod) => selected.has(pod.node) && pod.phase === 'Running' && !pod.deleting && !shouldDelete(pod),
  )
  const sendPlan: Action = {
    kind: 'applyCampaign',
    plan: buildCampaignPlan(observation, { round, nodes, tiers }),
  }
  return [
    ...deletePods(observation.pods, shouldDelete),
    ...deletePods(findSupersededPods(observation, placed)),
    ...createEdgeControllers(observation, placed),
    ...(canStart ? [sendPlan] : []),
    ...createPods(observation, wanted),
    ...(canStart ? [] : [sendPlan]),
    // These come after the plan, so that no round waits for a pod that the API server rejects.
    ...createPods(
      observation,
      getEvaluators(observation).filter(({ node }) => !getBlockerFinder(observation)(node)),
    ),
    ...deletePods(findIdlePods(observation, round), (pod) => !shouldDelete(pod)),
  ]
}

/** A rejection by the node (e.g. out of memory) or an unusable directory may recur, so retry only once a minute. */
function isReplaceable({ phase, reason, createdAt, needsReplacement }: PodView, now: number): boolean {
  const isFresh = now >= createdAt && now - createdAt < REJECTED_POD_RETRY_MS
  if (needsReplacement) return !isFresh
  return phase === 'Succeeded' || (phase === 'Failed' && (reason === '' || !isFresh))
}

function createPods(observation: Observation, wanted: readonly Candidate[]): Action[] {
  const present = new Set(observation.pods.map((pod) => pod.node))
  const modelUid = observation.model?.signedUid ?? observation.model?.uid
  return wanted
    .filter(({ node }) => !present.has(node.name) && !node.site)
    .map(({ node, link: _link, ...rest }): Action => {
      const replacedIn = getHungAttempt(observation, node.name)
      const pod = {
        name: getPodName(observation.campaign, node.name),
        node: node.name,
        ...rest,
        ...(modelUid !== undefined && { modelUid }),
        ...(replacedIn !== undefined && { replacedIn }),
      }
      return { kind: 'createPod', pod }
    })
}

/**
 * Notifies the hub first, so that pods clean up their directories. Deletes the pods even if the hub is down. Edge
 * controllers keep running while they distribute the final version.
 */
function planShutdown(
  observation: Observation,
  reason: string,
  { placed, controllersStay }: ZoneState,
): Action[] {
  const nodes = observation.pods.map((pod) => pod.node).sort()
  const tiers = buildZonePlans(observation, placed, [])
  const known = observation.hub.kind === 'known' && observation.hub.state.known
  const notifyHub: Action[] =
    known &&
    findSettingsConflict(observation) === undefined &&
    hasRequiredModel(observation) &&
    (nodes.length + observation.edgeControllers.length > 0 || isRunningInBackup(observation))
      ? [
          {
            kind: 'applyCampaign',
            plan: buildCampaignPlan(observation, {
              round: undefined,
              nodes,
              tiers,
              finished: reason,
              controllersStay,
            }),
          },
        ]
      : []
  if (!controllersStay) return [...notifyHub, ...deleteAllPods(observation)]
  return [
    ...notifyHub,
    ...deletePods(observation.pods),
    ...deletePods(findSupersededPods(observation, placed)),
  ]
}

/** Whether the hub was restored from a backup in which this finished campaign is still running. */
function isRunningInBackup(observation: Observation): boolean {
  const { hub, model } = observation
  return (
    hub.kind === 'known' &&
    hub.state.modelUid === (model?.uid ?? '') &&
    findLostProgress(observation) !== undefined
  )
}
