// Builds the campaign plan for the hub. The plan is deterministic, so resending it is idempotent.
import { getRounds, getCampaignType } from '#crds/federated-round/spec-access.ts'
import { storesWeightsByDefault } from '#crds/federated-round/effective.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type {
  CampaignPlan,
  Participant,
  RoundPlan,
  RoundState,
  TierNode,
} from '#federation/wire/generated/tributary.ts'
import { LateUpdates } from '#federation/wire/generated/tributary.ts'
import { memoize } from '#util/memoize.ts'
import { getOperatorType } from './campaign-types/index.ts'
import { findOldRelease } from '../runtime/image-release.ts'
import { NEW_FIELDS, planNeed } from '../runtime/new-fields.ts'
import { getRevision } from './revision.ts'
import type { Observation } from './types.ts'
import { getPodName } from './participants/participants.ts'
import { getEvaluators, listVacantProfiles, findNode } from './participants/pool.ts'
import { needsFacts } from './planner/facts.ts'
import { planReading } from './reading.ts'

export interface PlanParts {
  round: RoundPlan | undefined
  /** Nodes whose training pod may connect. */
  nodes: string[]
  /** The edge controller of each zone. */
  tiers: TierNode[]
  /** Why the campaign ended. Training pods exit once this is set. Absent while the campaign is running. */
  finished?: string
  /** True while the edge controllers of a finished campaign are still needed. */
  controllersStay?: boolean
}

export function buildCampaignPlan(observed: Observation, parts: PlanParts): CampaignPlan {
  const { campaign } = observed
  const evaluators = new Set(getEvaluators(observed).map(({ node }) => node.name))
  const { chooseRound = false, mustImprove = false } = campaign.spec.evaluators ?? {}
  const { offlineSeconds } = campaign.spec.completion
  const reading = planReading(observed)
  const old = findOldPods(observed, parts.tiers)
  const describe = (node: string): Participant => ({ ...buildParticipant(observed, node), ...old.get(node) })
  return {
    uid: campaign.uid,
    namespace: campaign.namespace,
    name: campaign.name,
    modelUid: observed.model?.uid ?? '',
    ...getOperatorType(campaign.spec).planWork(observed, getRevision(observed)),
    participants: parts.nodes.filter((node) => !evaluators.has(node)).map(describe),
    ...(campaign.spec.evaluators && {
      evaluators: {
        nodes: [...evaluators].map(describe),
        chooseRound,
        mustImprove,
        vacantProfiles: listVacantProfiles(observed),
      },
    }),
    round: parts.round,
    finished: parts.finished !== undefined,
    finishedReason: parts.finished ?? '',
    controllersStay: parts.controllersStay ?? false,
    evaluationDeadlineSeconds: campaign.spec.evaluation.deadlineSeconds,
    ...(offlineSeconds !== undefined && { offlineSeconds }),
    tiers: parts.tiers,
    lateUpdates: LATE_UPDATES[campaign.spec.lateUpdates],
    revision: getRevision(observed),
    ...(reading !== undefined && { reading }),
    ...planNeed(NEW_FIELDS.training, {
      campaign: campaign.spec,
      model: observed.model?.spec,
      profiles: [...observed.profiles, ...(observed.evaluatorProfiles ?? [])].map(({ spec }) => spec),
    }),
    ...(storesWeightsByDefault(campaign.spec, campaign.hasOldDefaults) && { storesWeightsByDefault: true }),
    ...(needsFacts(observed) && { tracksNodes: true }),
  }
}

function buildParticipant(observed: Observation, node: string): Participant {
  const { campaign } = observed
  const label = getOperatorType(campaign.spec).getZoneLabel?.(campaign.spec)
  const zone = label === undefined ? undefined : findNode(observed, node)?.labels[label]
  const pod = getPodName(campaign, node)
  const certificate = getCertificates(observed).get(pod)
  return {
    node,
    pod,
    ...(zone !== undefined && zone !== '' && { zone }),
    ...(certificate !== undefined && { certificate }),
    ...(campaign.spec.completion.offlineSeconds !== undefined &&
      isStarting(observed, node) && { isStarting: true }),
  }
}

/** The pods in zones that may be too old, whatever their edge controller reports. By node. */
function findOldPods(
  { pods, edgeControllers, edgeImage }: Observation,
  tiers: readonly TierNode[],
): ReadonlyMap<string, Pick<Participant, 'imageRelease'>> {
  // A pod's image has no ID before its container starts. Such a pod must not fail before it can state its release.
  const started = pods.filter(({ phase, imageId }) => phase !== 'Pending' || imageId !== undefined)
  const images = new Map(started.map((each) => [each.node, each]))
  const controllers = new Map(edgeControllers.map((each) => [each.name, each]))
  const found = new Map<string, { imageRelease: string }>()
  for (const { pod, nodes } of tiers)
    for (const node of nodes) {
      const imageRelease = findOldRelease(images.get(node) ?? {}, [
        { image: edgeImage },
        controllers.get(pod),
      ])
      if (imageRelease !== undefined) found.set(node, { imageRelease })
    }
  return found
}

/** Whether the node is Ready but its pod is not running yet. Without this hint, the hub would count it as offline. */
function isStarting(observed: Observation, node: string): boolean {
  return !getRunningNodes(observed).has(node) && findNode(observed, node)?.ready === 'True'
}

const getRunningNodes = memoize(({ pods }: Observation): ReadonlySet<string> => {
  const running = pods.filter(({ phase, deleting }) => phase === 'Running' && !deleting)
  return new Set(running.map(({ node }) => node))
})

/** By pod name. A pod that is being deleted has none, because its successor may have another key. */
const getCertificates = memoize(({ pods }: Observation): ReadonlyMap<string, string | undefined> => {
  const certified = pods.filter(({ certificate, deleting }) => certificate !== undefined && !deleting)
  return new Map(certified.map(({ name, certificate }) => [name, certificate]))
})

const LATE_UPDATES = {
  Drop: LateUpdates.DROP,
  Carry: LateUpdates.CARRY,
  Discount: LateUpdates.DISCOUNT,
} as const satisfies Record<FederatedRoundSpec['lateUpdates'], LateUpdates>

/** Rebuilds the plan of a round that the hub is already running, with its original participants. */
export function rebuildRoundPlan(observed: Observation, round: RoundState, pool: number): RoundPlan {
  return {
    round: round.round,
    attempt: round.attempt,
    participants: round.participants,
    minimumUpdates: round.minimumUpdates,
    deadlineSeconds: observed.campaign.spec.completion.deadlineSeconds,
    rounds: getRounds(observed.campaign.spec),
    population: Math.max(pool, round.participants.length),
    ...(round.enoughUpdates !== undefined && { enoughUpdates: round.enoughUpdates }),
    ...(round.probing && { probing: round.probing }),
  }
}

/** With FedBuff, a round closes once enough updates have arrived. The other nodes keep training. */
export function isBuffered({ aggregation }: FederatedRoundSpec): boolean {
  return aggregation.strategy.type === 'FedBuff'
}

/** Whether a plan can be built. */
export function hasRequiredModel({ campaign, model }: Observation): boolean {
  return model !== undefined || !getCampaignType(campaign.spec).needsModel
}

export const hasSurvey = (observed: Observation): boolean =>
  getOperatorType(observed.campaign.spec).planSurvey?.(observed) !== undefined
