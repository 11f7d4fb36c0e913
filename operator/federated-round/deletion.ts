// Deletes a FederatedRound's hub data and pods, then the object. Waits up to maxOfflineSeconds for pods on unreachable
// nodes. Waits only briefly for the hub, because orphan cleanup removes any leftover hub data later.
import { FINALIZER } from '#crds/common/names.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { MAX_NAMED_NODES } from '#crds/problems/details.ts'
import { campaignProblem, type Problem } from '#crds/problems/problems.ts'
import { formatList } from '#util/text/shorten.ts'
import { buildCommonStatus, formatTimestamp } from '../runtime/conditions.ts'
import type { PodView } from '../runtime/types.ts'
import type { Action, Decision, Observation } from './types.ts'
import { findNode } from './participants/pool.ts'

const REQUEUE_MS = 15_000
/** How long after the deletion to wait for an unreachable hub. Longer than a hub restart takes. */
const HUB_TIMEOUT_MS = 60_000
const MAX_LISTED_PODS = 10

export function decideDeletion(observed: Observation): Decision {
  const { campaign, now } = observed
  if (!campaign.finalizers.includes(FINALIZER)) return { actions: [] }
  const actions = planCleanup(observed)
  const deletedAt = campaign.deletedAt ?? now
  if (listAllPods(observed).length === 0) {
    const remainingMs = deletedAt + HUB_TIMEOUT_MS - now
    if (observed.hub.kind === 'unreachable' && remainingMs > 0) {
      const status = buildDeletingStatus(observed, describeHubWait(observed.hub.message))
      return { actions: [], status, requeueAfterMs: Math.min(REQUEUE_MS, remainingMs) }
    }
    return { actions: [{ kind: 'expectNoPods' }, ...actions, ...planFinalize(observed)] }
  }
  const until = deletedAt + campaign.spec.maxOfflineSeconds * 1000
  if (now >= until) {
    return {
      actions: [...actions, ...planFinalize(observed)],
      status: buildDeletingStatus(
        observed,
        campaignProblem('PodsGivenUp', campaign.spec.maxOfflineSeconds, formatPods(observed)),
      ),
    }
  }
  return {
    actions,
    status: buildDeletingStatus(observed, describePodWait(observed, formatTimestamp(until))),
    requeueAfterMs: Math.min(REQUEUE_MS, until - now),
  }
}

/** Kubernetes may delete a namespace's pods before its other objects. Until its turn, the campaign starts nothing. */
export function decideTermination(observed: Observation): Decision {
  const problem = campaignProblem('NamespaceTerminating', observed.campaign.namespace)
  return { actions: [], status: buildDeletingStatus(observed, problem) }
}

/** Deletes the campaign in the hub first, so that the hub tells the pods to clean up their directories. */
function planCleanup(observed: Observation): Action[] {
  const campaign: Action[] =
    observed.hub.kind === 'known' ? [{ kind: 'deleteCampaign', uid: observed.campaign.uid }] : []
  return [...campaign, ...deleteAllPods(observed)]
}

const planFinalize = ({ campaign: { uid } }: Observation): Action[] => [
  { kind: 'rememberDeletion', uid },
  { kind: 'removeFinalizer' },
]

export function deletePods(pods: PodView[], when: (pod: PodView) => boolean = () => true): Action[] {
  return pods
    .filter((pod) => !pod.deleting && !pod.isAtSite && when(pod))
    .map((pod) => ({ kind: 'deletePod', name: pod.name, uid: pod.uid }))
}

export function deleteAllPods(observed: Observation): Action[] {
  return deletePods(listAllPods(observed))
}

function listAllPods({ pods, edgeControllers }: Observation): PodView[] {
  return [...pods, ...edgeControllers]
}

function describeHubWait(cause: string): Problem {
  const message = `deleting; waiting up to ${HUB_TIMEOUT_MS / 1000} s for the hub: ${cause}`
  return { reason: 'HubUnreachable', message }
}

function describePodWait(observed: Observation, until: string): Problem {
  const problem = campaignProblem('AwaitingPods', until, formatPods(observed))
  const all = new Set(listAllPods(observed).map(({ node }) => node))
  const nodes = [...all].filter((name) => (findNode(observed, name)?.ready ?? 'True') !== 'True').sort()
  const disconnected = { nodes: nodes.slice(0, MAX_NAMED_NODES), count: nodes.length, until, areNeeded: true }
  return nodes.length > 0 ? { ...problem, details: { disconnected } } : problem
}

function formatPods(observed: Observation): string {
  const names = listAllPods(observed)
    .sort((a, b) => (a.node < b.node ? -1 : 1))
    .map((pod) => {
      const node = findNode(observed, pod.node)
      const where = node && node.ready !== 'True' ? `, unreachable since ${node.readySince}` : ''
      return `${pod.name} (node ${pod.node}${where})`
    })
  return formatList(names, MAX_LISTED_PODS)
}

/** Keeps the last status and marks the campaign as Deleting. */
function buildDeletingStatus({ campaign, now }: Observation, problem: Problem): FederatedRoundStatus {
  const updated = ['Progressing', 'Ready'].map((type) => ({ type, status: 'False' as const, ...problem }))
  const { observedGeneration, conditions } = buildCommonStatus(campaign, updated, now)
  const others = campaign.status?.conditions?.filter(
    ({ type }) => !updated.some((each) => each.type === type),
  )
  return {
    ...campaign.status,
    observedGeneration,
    phase: 'Deleting',
    conditions: [...conditions, ...(others ?? [])],
  }
}
