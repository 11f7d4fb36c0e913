// Decides a FederatedRound's actions and status as a pure function of one observation. Every action is idempotent, so
// the next reconcile recovers from a crash between any two actions.
import { FINALIZER } from '#crds/names.ts'
import type { PodView } from '#operator/objects.ts'
import type { RoundPlan } from '#federation/wire/generated/tributary.ts'
import { deleteAllPods, deletePods, deletion } from './deletion.ts'
import type { Action, Decision, Observation } from './decision.ts'
import type { Candidate } from './participants.ts'
import { podName } from './participants.ts'
import { idlePods } from './idle-pods.ts'
import { campaignPlan, planOfRunning } from './plan.ts'
import { poolByName, poolOf } from './pool.ts'
import { wouldBeMadeOf } from './profile-part.ts'
import { updateRecord } from './update-record.ts'
import { describeRejection, shownRejection } from './rejected-pods.ts'
import { discardRestoredProgress, findLostProgress } from './restore.ts'
import type { Situation } from './situation.ts'
import { assess } from './situation.ts'
import { statusOf } from './status.ts'
import { rollOutEnd } from './edge-controllers/roll-out.ts'
import { edgeControllerPlans } from './edge-controllers/plan.ts'
import { createEdgeControllers, superseded } from './edge-controllers/pods.ts'
import { placements } from './edge-controllers/placement.ts'
import type { Placement } from './edge-controllers/placement.ts'

/** Maximum interval between reconciles of a running campaign, to catch changes that depend only on time. */
const LOOK_AGAIN_MS = 15_000

const REFUSED_MS = 60_000
const RECORD_RETRY_MS = 300_000

export function decide(observed: Observation): Decision {
  if (observed.campaign.deleting) return deletion(observed)
  const seen = discardRestoredProgress(observed)
  const situation = assess(seen)
  const finalizer: Action[] = seen.campaign.finalizers.includes(FINALIZER) ? [] : [{ kind: 'addFinalizer' }]
  const placed = placements(seen, careOf(situation))
  const rollingOutUntil = rollOutEnd(seen, situation, placed)
  const tree = { placed, controllersStay: rollingOutUntil !== undefined }
  const wake = wakeAfter(seen, situation, rollingOutUntil)
  const actions = [...finalizer, ...actionsFor(seen, situation, tree)]
  // No pods are created between attempts or rounds, so keep the rejection that the status already shows.
  const isBetweenRounds = situation.kind === 'backingOff' || situation.kind === 'publishing'
  const rejection = isBetweenRounds ? shownRejection(seen) : describeRejection(seen, actions)
  const status = statusOf(seen, situation, placed, rejection)
  return {
    actions: [...actions, ...updateRecord(seen, status)],
    status,
    ...(wake === undefined ? {} : { requeueAfterMs: wake }),
  }
}

function careOf(situation: Situation): Parameters<typeof placements>[1] {
  const { kind } = situation
  if (kind === 'running' || kind === 'planning') return 'Place'
  return kind === 'suspended' || (kind === 'ended' && situation.outcome === 'Complete') ? 'None' : 'Keep'
}

interface Tree {
  placed: Placement[]
  /** Whether edge controllers keep running after the campaign has finished. */
  controllersStay: boolean
}

function actionsFor(seen: Observation, situation: Situation, tree: Tree): Action[] {
  const { placed } = tree
  switch (situation.kind) {
    case 'running':
      return runRound(seen, placed, planOfRunning(seen, situation.round, poolOf(seen).length))
    case 'planning':
      return runRound(seen, placed, situation.plan)
    case 'publishing': {
      const request = {
        modelUid: seen.model?.uid ?? '',
        campaign: seen.campaign.uid,
        round: situation.round.round,
      }
      return [{ kind: 'publishVersion', request }]
    }
    case 'suspended':
      return [...withdrawFirstRound(seen, placed), ...deleteAllPods(seen)]
    case 'ended':
      return end(seen, situation.reason, tree)
    case 'waiting':
    case 'backingOff':
    case 'hubUnreachable':
    case 'hubOutdated':
      return []
  }
}

/** Cancels the planned first round; otherwise a hub that is still compiling the model would open it. */
function withdrawFirstRound(seen: Observation, placed: Placement[]): Action[] {
  const { hub, model, pods } = seen
  if (!model || hub.kind !== 'known' || !hub.state.known || hub.state.current) return []
  const nodes = pods.map((pod) => pod.node).sort()
  const plan = campaignPlan(seen, { round: undefined, nodes, tiers: edgeControllerPlans(seen, placed, []) })
  return [{ kind: 'applyCampaign', plan }]
}

/**
 * Sends the plan before creating missing pods, so that running pods start at once. If no participant has a running pod,
 * creates the pods first, because the round's deadline starts when the hub receives the plan.
 */
function runRound(seen: Observation, placed: Placement[], round: RoundPlan): Action[] {
  const matching = poolByName(seen)
  const asked = new Set(round.participants)
  // Replacing a profile deletes it briefly; its nodes must keep training meanwhile.
  const isEligible = (node: string): boolean => matching.has(node) || seen.missingProfiles.length > 0
  const wanted = round.participants.flatMap((node) => matching.get(node) ?? [])
  const kept = seen.pods.filter((pod) => isEligible(pod.node)).map((pod) => pod.node)
  const nodes = [...new Set([...asked, ...kept])].sort()
  const tiers = edgeControllerPlans(seen, placed, round.participants)
  const mustGo = (pod: PodView): boolean =>
    !isEligible(pod.node) ||
    isSpent(pod, seen.now) ||
    (seen.model !== undefined && isOutdated(pod, matching.get(pod.node)))
  const canBegin = seen.pods.some(
    (pod) => asked.has(pod.node) && pod.phase === 'Running' && !pod.deleting && !mustGo(pod),
  )
  const begin: Action = { kind: 'applyCampaign', plan: campaignPlan(seen, { round, nodes, tiers }) }
  return [
    ...deletePods(seen.pods, mustGo),
    ...deletePods(superseded(seen, placed)),
    ...createEdgeControllers(seen, placed),
    ...(canBegin ? [begin] : []),
    ...createPods(seen, wanted),
    ...(canBegin ? [] : [begin]),
    ...deletePods(idlePods(seen, round), (pod) => !mustGo(pod)),
  ]
}

/** A node that rejected a pod (out of memory, say) will likely reject the next, so replace it once a minute. */
function isSpent({ phase, reason, createdAt }: PodView, now: number): boolean {
  const isFresh = now >= createdAt && now - createdAt < REFUSED_MS
  return phase === 'Succeeded' || (phase === 'Failed' && (reason === '' || !isFresh))
}

/** Whether the pod's DeviceProfile has changed since the pod was created. */
function isOutdated({ madeOf }: PodView, candidate: Candidate | undefined): boolean {
  return madeOf !== undefined && candidate !== undefined && madeOf !== wouldBeMadeOf(candidate)
}

function createPods(seen: Observation, wanted: readonly Candidate[]): Action[] {
  const present = new Set(seen.pods.map((pod) => pod.node))
  return wanted
    .filter((candidate) => !present.has(candidate.node.name))
    .map(({ node, ...rest }) => ({
      kind: 'createPod',
      pod: { name: podName(seen.campaign, node.name), node: node.name, ...rest },
    }))
}

/**
 * Notifies the hub first, so that it tells the pods to clean up their directories. Pods are deleted even if the hub is
 * unreachable. Edge controllers stay while they distribute the final version.
 */
function end(seen: Observation, reason: string, { placed, controllersStay }: Tree): Action[] {
  const nodes = seen.pods.map((pod) => pod.node).sort()
  const tiers = edgeControllerPlans(seen, placed, [])
  const known = seen.hub.kind === 'known' && seen.hub.state.known
  const tell: Action[] =
    known && seen.model && (nodes.length + seen.edgeControllers.length > 0 || isRunningInBackup(seen))
      ? [
          {
            kind: 'applyCampaign',
            plan: campaignPlan(seen, { round: undefined, nodes, tiers, finished: reason, controllersStay }),
          },
        ]
      : []
  if (!controllersStay) return [...tell, ...deleteAllPods(seen)]
  return [...tell, ...deletePods(seen.pods), ...deletePods(superseded(seen, placed))]
}

/** Whether the hub was restored from a backup in which this finished campaign is still running. */
function isRunningInBackup(seen: Observation): boolean {
  const { hub, model } = seen
  return hub.kind === 'known' && hub.state.modelUid === model?.uid && findLostProgress(seen) !== undefined
}

function wakeAfter(
  seen: Observation,
  situation: Situation,
  rollingOutUntil: number | undefined,
): number | undefined {
  // Retry while the hub is unreachable, so that its record of the finished campaign is eventually checked.
  if (situation.kind === 'ended' && rollingOutUntil === undefined)
    return seen.hub.kind === 'unreachable' ? RECORD_RETRY_MS : undefined
  const active = situation.kind === 'ended' ? undefined : seen.campaign.spec.activeDeadlineSeconds
  const deadlines = [
    ...(rollingOutUntil === undefined ? [] : [rollingOutUntil - seen.now]),
    ...(active === undefined ? [] : [seen.campaign.createdAt + active * 1000 - seen.now]),
    ...(situation.kind === 'waiting' || situation.kind === 'backingOff' ? [situation.until - seen.now] : []),
    ...(situation.kind === 'suspended' ? [] : [LOOK_AGAIN_MS]),
  ]
  return deadlines.length === 0 ? undefined : Math.max(100, Math.min(...deadlines))
}
