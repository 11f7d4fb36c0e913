// Reads everything that a decision about a FederatedRound needs into one value: from the caches, and from the hub.
// What is missing is undefined; a silent hub is a value, too.
import { RECOVERY_REASONS } from '#crds/recovery.ts'
import { ask } from '#operator/hub-client/from-hub.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { ReadonlyCache } from '#operator/kube/cache.ts'
import type { Selection } from '#operator/kube/api.ts'
import type { Node, Pod } from '#operator/kube/resources.ts'
import type { ObjectRef } from '#operator/kube/types.ts'
import { COMPONENTS, LABELS } from '#crds/names.ts'
import { ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { ModelState } from '#federation/wire/generated/tributary.ts'
import type { DeviceProfileResource, EdgeModelResource, FederatedRoundResource } from '#operator/resources.ts'
import { dataProfileOf, edgeControllerView, nodeViews, observedOf, trainingPodView } from '#operator/views.ts'
import type { FederatedRound } from '#operator/objects.ts'
import type { ModelView, Observation } from './decision.ts'
import { modelPart, surveyOf } from './model-part.ts'
import { identifyCampaign, parseRecord } from './record.ts'

export interface Sources {
  campaigns: ReadonlyCache<FederatedRoundResource>
  models: ReadonlyCache<EdgeModelResource>
  profiles: ReadonlyCache<DeviceProfileResource>
  nodes: ReadonlyCache<Node>
  pods: ReadonlyCache<Pod>
  /** Pods as the API server has them now. */
  listPods: (selection: Selection) => Promise<Pod[]>
  hub: HubClient
  /** UIDs of the campaigns that were deleted last. Absent where none is ever deleted. */
  deletedCampaigns?: () => Promise<string[]>
  /** Of the chart's value collector.storePath. */
  readingsFolder?: string | undefined
  now: () => number
}

export async function observe(sources: Sources, ref: ObjectRef): Promise<Observation | undefined> {
  const resource = sources.campaigns.get(ref)
  if (!resource) return undefined
  const campaign = observedOf(resource)
  const named = campaign.spec.participants.profiles.map((name) => ({
    name,
    profile: sources.profiles.get({ namespace: campaign.namespace, name }),
  }))
  const pods = sources.pods.list((pod) => pod.metadata.labels?.[LABELS.federatedRound] === campaign.uid)
  const isEdgeController = ({ metadata }: Pod): boolean =>
    metadata.labels?.[LABELS.component] === COMPONENTS.controller
  const controllers = pods.filter(isEdgeController)
  const others = await unseenEdgeControllers(sources, campaign, controllers)
  const model = sources.models.get({ namespace: campaign.namespace, name: campaign.spec.modelRef.name })
  const seen: Observation = {
    now: sources.now(),
    campaign,
    model: model && !model.metadata.deletionTimestamp ? await modelView(sources.hub, model) : undefined,
    profiles: named.flatMap(({ profile }) =>
      profile ? [dataProfileOf(profile, sources.readingsFolder)] : [],
    ),
    missingProfiles: named.filter(({ profile }) => !profile).map(({ name }) => name),
    nodes: nodeViews(sources.nodes.list()),
    pods: pods.filter((pod) => !isEdgeController(pod)).map(trainingPodView),
    edgeControllers: [...controllers, ...others].map(edgeControllerView),
    hub: await ask(() => sources.hub.getCampaign(campaign.uid)),
  }
  return seen.hub.kind === 'known' ? { ...seen, ...(await readRecord(sources, campaign)) } : seen
}

/** Without an answer the hub counts as silent: the campaign must not start before it is known not to be complete. */
async function readRecord(
  { hub, deletedCampaigns }: Sources,
  campaign: FederatedRound,
): Promise<Partial<Observation>> {
  const answer = await ask(async () => hub.getCompletion(identifyCampaign(campaign)))
  if (answer.kind === 'unreachable') return { hub: answer }
  const text = answer.state
  if (text === undefined) return {}
  const record = parseRecord(text)
  // The hub may have been away during the deletion, or restored from before it.
  const wasDeleted =
    record && record.uid !== campaign.uid && (await deletedCampaigns?.())?.includes(record.uid)
  return { recorded: { text, record: wasDeleted ? undefined : record } }
}

/**
 * Pods of edge controllers that the status knows and the cache does not show. The watch of pods may be behind that of FederatedRounds.
 * Asking the API server keeps a running edge controller from being replaced as deleted.
 */
async function unseenEdgeControllers(
  { listPods }: Sources,
  { namespace, uid, status }: FederatedRound,
  shown: readonly Pod[],
): Promise<Pod[]> {
  const names = new Set(shown.map(({ metadata }) => metadata.name))
  const unseen = (status?.tiers ?? []).filter(({ pod, podUid }) => podUid !== undefined && !names.has(pod))
  if (unseen.length === 0) return []
  const wanted = new Set(unseen.map(({ pod }) => pod))
  const found = await listPods({ namespace, labelSelector: `${LABELS.federatedRound}=${uid}` })
  return found.filter(({ metadata }) => wanted.has(metadata.name))
}

async function modelView(hub: HubClient, model: EdgeModelResource): Promise<ModelView> {
  const uid = model.metadata.uid ?? ''
  const shared = { uid, data: modelPart(model.spec), survey: surveyOf(model.spec) }
  const answer = await ask(() => hub.getModel(uid))
  if (answer.kind === 'unreachable')
    return { ...shared, admitted: 'NotYet', message: answer.message, agents: undefined }
  const { state } = answer
  const recovery = describeRecovery(model, state)
  if (recovery !== undefined)
    return { ...shared, admitted: 'NotYet', message: recovery, agents: state.agents }
  return {
    ...{ ...shared, admitted: admittedOf(state), message: messageOf(state), agents: state.agents },
    ignoresRollout: model.spec.rollout !== undefined && state.rollout === undefined,
  }
}

/** While the model's versions are in doubt, a campaign must neither start from one nor publish one. */
function describeRecovery({ status }: EdgeModelResource, { history }: ModelState): string | undefined {
  if (history?.reason) return `${history.reason}: ${history.message}`
  const stalled = status?.conditions?.find(
    ({ type, reason }) => type === 'Admitted' && RECOVERY_REASONS.some((each) => each === reason),
  )
  if (stalled) return `${stalled.reason}: ${stalled.message}`
  return history?.awaitsPlan ? 'the hub has restarted and is checking its versions' : undefined
}

function admittedOf(state: ModelState): ModelView['admitted'] {
  if (state.phase === Phase.READY) return 'Yes'
  return state.phase === Phase.REFUSED ? 'Refused' : 'NotYet'
}

function messageOf(state: ModelState): string {
  return state.message === '' ? 'the hub is reading the file' : `${state.reason}: ${state.message}`
}
