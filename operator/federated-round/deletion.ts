// Deletes a FederatedRound: first its hub data and pods, then the object. A pod on an unreachable node may still be
// running, so the finalizer waits for it for up to maxOfflineSeconds. It waits only briefly for an unreachable hub,
// because orphan cleanup removes campaigns without an object once the hub is back.
import { FINALIZER } from '#crds/names.ts'
import type { FederatedRoundStatus } from '#crds/federated-round.ts'
import { commonStatus, timestamp } from '#operator/conditions.ts'
import type { ConditionFacts } from '#operator/conditions.ts'
import type { PodView } from '#operator/objects.ts'
import type { Action, Decision, Observation } from './decision.ts'
import { nodeNamed } from './pool.ts'

/** Maximum interval between reconciles. */
const LOOK_AGAIN_MS = 15_000
/** How long after the deletion to wait for an unreachable hub. Longer than a hub restart takes. */
const HUB_AWAITED_MS = 60_000
/** Maximum number of pods listed in a message. */
const MOST_NAMED = 10

export function deletion(seen: Observation): Decision {
  const { campaign, now } = seen
  if (!campaign.finalizers.includes(FINALIZER)) return { actions: [] }
  const actions = end(seen)
  const deletedAt = campaign.deletedAt ?? now
  if (allPods(seen).length === 0) {
    const left = deletedAt + HUB_AWAITED_MS - now
    if (seen.hub.kind === 'unreachable' && left > 0) {
      const status = statusOf(seen, awaitingHub(seen.hub.message))
      return { actions: [], status, requeueAfterMs: Math.min(LOOK_AGAIN_MS, left) }
    }
    return { actions: [{ kind: 'expectNoPods' }, ...actions, ...letGo(seen)] }
  }
  const until = deletedAt + campaign.spec.maxOfflineSeconds * 1000
  if (now >= until) {
    return { actions: [...actions, ...letGo(seen)], status: statusOf(seen, givenUp(seen)) }
  }
  return {
    actions,
    status: statusOf(seen, awaiting(seen, until)),
    requeueAfterMs: Math.min(LOOK_AGAIN_MS, until - now),
  }
}

/** Deletes the campaign in the hub first, so that the hub tells the pods to clean up their directories. */
function end(seen: Observation): Action[] {
  const campaign: Action[] =
    seen.hub.kind === 'known' ? [{ kind: 'deleteCampaign', uid: seen.campaign.uid }] : []
  return [...campaign, ...deleteAllPods(seen)]
}

const letGo = ({ campaign: { uid } }: Observation): Action[] => [
  { kind: 'rememberDeletion', uid },
  { kind: 'removeFinalizer' },
]

export function deletePods(pods: PodView[], when: (pod: PodView) => boolean = () => true): Action[] {
  return pods
    .filter((pod) => !pod.deleting && when(pod))
    .map((pod) => ({ kind: 'deletePod', name: pod.name, uid: pod.uid }))
}

export function deleteAllPods(seen: Observation): Action[] {
  return deletePods(allPods(seen))
}

function allPods({ pods, edgeControllers }: Observation): PodView[] {
  return [...pods, ...edgeControllers]
}

function awaiting(seen: Observation, until: number): ConditionFacts {
  return {
    type: 'Progressing',
    status: 'False',
    reason: 'AwaitingPods',
    message: `deleting; waiting until ${timestamp(until)} for these pods to terminate: ${awaited(seen)}`,
  }
}

function awaitingHub(message: string): ConditionFacts {
  return {
    type: 'Progressing',
    status: 'False',
    reason: 'HubUnreachable',
    message: `deleting; waiting up to ${HUB_AWAITED_MS / 1000} s for the hub: ${message}`,
  }
}

function givenUp(seen: Observation): ConditionFacts {
  return {
    type: 'Progressing',
    status: 'False',
    reason: 'PodsGivenUp',
    message: `deletion timed out after ${seen.campaign.spec.maxOfflineSeconds} s (maxOfflineSeconds); these pods may still be running: ${awaited(seen)}`,
  }
}

function awaited(seen: Observation): string {
  const names = allPods(seen)
    .sort((a, b) => (a.node < b.node ? -1 : 1))
    .map((pod) => {
      const node = nodeNamed(seen, pod.node)
      const where = node && node.ready !== 'True' ? `, unreachable since ${node.readySince}` : ''
      return `${pod.name} (node ${pod.node}${where})`
    })
  const rest = names.length - MOST_NAMED
  return names.slice(0, MOST_NAMED).join(', ') + (rest > 0 ? ` and ${rest} more` : '')
}

/** Keeps the last status and marks the campaign as Deleting. */
function statusOf({ campaign, now }: Observation, fact: ConditionFacts): FederatedRoundStatus {
  const facts = [fact, { ...fact, type: 'Ready' }]
  const { observedGeneration, conditions } = commonStatus(campaign, facts, now)
  const others = campaign.status?.conditions?.filter(({ type }) => !facts.some((each) => each.type === type))
  return {
    ...campaign.status,
    observedGeneration,
    phase: 'Deleting',
    conditions: [...conditions, ...(others ?? [])],
  }
}
