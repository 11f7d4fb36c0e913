// Gathers the input for a FederatedRound decision. An unreachable hub is reported as a value, not thrown.
import { RECOVERY_REASONS } from '#crds/edge-model/recovery.ts'
import { listProfileNames, publishesModel } from '#crds/federated-round/spec-access.ts'
import { isWeightsOnly } from '#federation/artifact/model-format.ts'
import { DEFAULT_ANOMALY_QUANTILE } from '#federation/metrics/settings.ts'
import { tryHubCall } from '../hub-client/hub-result.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { Caches } from '../runtime/caches.ts'
import type { Selection } from '#operator/kube/api.ts'
import type { Pod } from '#operator/kube/resources.ts'
import type { ObjectMeta, ObjectRef } from '#operator/kube/types.ts'
import { COMPONENTS, LABELS, REFIT_ANNOTATION } from '#crds/common/names.ts'
import { ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { ModelState } from '#federation/wire/generated/tributary.ts'
import { getSpecMasking } from '#federation/privacy/settings-from-spec.ts'
import type { EdgeModelResource } from '../runtime/custom-resources.ts'
import { toDataProfile, toEdgeControllerView, toNodeViews, toTrainingPodView } from '../runtime/views.ts'
import { isConditionTrue } from '../runtime/conditions.ts'
import type { FederatedRound } from '../runtime/types.ts'
import type { AllowedTrainers } from './allowed-trainers.ts'
import { observeBudgets, type BudgetSources } from './budget/observe.ts'
import type { Certifier } from './certificates/certifier.ts'
import { needsFacts } from './planner/facts.ts'
import type { ModelView, Observation } from './types.ts'
import { countColumns, getModelDataConfig, getSurveyShape } from './training-pod/dataset-config.ts'
import { identifyCampaign, parseRecord } from './restore/record.ts'
import { toSitePod } from './participants/sites.ts'
import { listSites } from '../runtime/sites.ts'
import { isEvaluatorPod } from './training-pod/profile-config.ts'
import { resolveCampaign } from './settings.ts'

export interface Sources
  extends BudgetSources, Pick<Caches, 'campaigns' | 'models' | 'profiles' | 'nodes' | 'pods'> {
  /** Lists pods directly from the API server, bypassing the cache. */
  listPods: (selection: Selection) => Promise<Pod[]>
  hub: HubClient
  /** Returns the UIDs of recently deleted campaigns. Absent in environments that never delete campaigns. */
  deletedCampaigns?: () => Promise<string[]>
  /** From the chart value collector.storePath. */
  readingsFolder?: string | undefined
  /** From the chart value agent.resources. */
  agentLimitBytes?: number | undefined
  /** The image of new edge pods. Absent in environments whose pods have none. */
  edgeImage?: string
  /** From the chart value trainers.allowed. */
  allowedTrainers?: AllowedTrainers | undefined
  certifier?: Certifier | undefined
  /** Absent in environments that never delete namespaces. */
  terminatingNamespaces?: Caches['terminatingNamespaces']
  now: () => number
}

export async function observe(sources: Sources, ref: ObjectRef): Promise<Observation | undefined> {
  const resource = sources.campaigns.get(ref)
  if (!resource) return undefined
  const campaign = resolveCampaign(sources, resource)
  const pods = sources.pods.list((pod) => pod.metadata.labels?.[LABELS.federatedRound] === campaign.uid)
  const isEdgeController = ({ metadata }: Pod): boolean =>
    metadata.labels?.[LABELS.component] === COMPONENTS.controller
  const controllers = pods.filter(isEdgeController)
  const others = await fetchUncachedControllers(sources, campaign, controllers)
  const { modelRef } = campaign.spec
  const model = modelRef && sources.models.get({ namespace: campaign.namespace, name: modelRef.name })
  const nodes = toNodeViews(sources.nodes.list())
  const atSites = listSites(nodes).flatMap((node) => toSitePod(campaign, node, sources.certifier) ?? [])
  const basics: Observation = {
    now: sources.now(),
    campaign,
    ...observeFirstCampaign(sources, resource.metadata),
    model: model && !model.metadata.deletionTimestamp ? await fetchModelView(sources.hub, model) : undefined,
    ...observeProfiles(sources, campaign),
    nodes,
    pods: pods
      .filter((pod) => !isEdgeController(pod))
      .map(getPodViewer(sources, campaign))
      .concat(atSites),
    edgeControllers: [...controllers, ...others].map(toEdgeControllerView),
    agentLimitBytes: sources.agentLimitBytes,
    edgeImage: sources.edgeImage,
    allowedTrainers: sources.allowedTrainers,
    ...(sources.terminatingNamespaces?.get({ name: campaign.namespace }) && { isNamespaceTerminating: true }),
    hub: await tryHubCall(() => sources.hub.getCampaign(campaign.uid)),
  }
  // The hub gets its plan a moment before the status shows a round.
  if (basics.hub.kind !== 'known' || basics.hub.state.known)
    basics.campaign = resolveCampaign(sources, resource, true)
  const planned = { ...basics, ...(await fetchPlanning(sources, basics)) }
  // Only training has a completion record. Other tasks publish nothing, so they may run again after a restore.
  const observed =
    planned.hub.kind === 'known' && publishesModel(campaign.spec)
      ? { ...planned, ...(await fetchCompletionRecord(sources, campaign)) }
      : planned
  return { ...observed, budgets: await observeBudgets(sources, observed) }
}

function observeFirstCampaign(
  { campaigns }: Sources,
  { namespace, annotations }: ObjectMeta,
): Pick<Observation, 'firstCampaign'> {
  const name = annotations?.[REFIT_ANNOTATION]
  const first = name === undefined ? undefined : campaigns.get({ namespace, name })
  return first ? { firstCampaign: { name: first.metadata.name, status: first.status } } : {}
}

function observeProfiles(
  { profiles, readingsFolder }: Sources,
  { namespace, spec }: FederatedRound,
): Pick<Observation, 'profiles' | 'evaluatorProfiles' | 'missingProfiles'> {
  const read = (names: readonly string[]): Observation['profiles'] =>
    names
      .flatMap((name) => profiles.get({ namespace, name }) ?? [])
      .map((profile) => toDataProfile(profile, readingsFolder))
  return {
    profiles: read(spec.participants.profiles),
    ...(spec.evaluators && { evaluatorProfiles: read(spec.evaluators.profiles) }),
    missingProfiles: listProfileNames(spec).filter((name) => !profiles.get({ namespace, name })),
  }
}

function getPodViewer({ certifier }: Sources, { spec }: FederatedRound): typeof toTrainingPodView {
  if (!certifier || !getSpecMasking(spec)) return toTrainingPodView
  // An evaluator is in no masked group, so it has no key to certify.
  return (pod) => (isEvaluatorPod(pod) ? toTrainingPodView(pod) : certifier.toView(pod))
}

/** Follows the campaign's state, so that the nodes' history includes every attempt that is seen to have ended. */
async function fetchPlanning({ hub }: Sources, observed: Observation): Promise<Partial<Observation>> {
  const { deleting, status } = observed.campaign
  const isOver = deleting || ['Complete', 'Failed'].some((type) => isConditionTrue(status?.conditions, type))
  if (isOver || observed.hub.kind !== 'known' || !needsFacts(observed)) return {}
  const response = await tryHubCall(() => hub.getPlanning(observed.campaign.uid))
  return response.kind === 'unreachable' ? { hub: response } : { planning: response.state }
}

/** Treats a failed lookup as an unreachable hub. The campaign may already be complete, so it must not start. */
async function fetchCompletionRecord(
  { hub, deletedCampaigns }: Sources,
  campaign: FederatedRound,
): Promise<Partial<Observation>> {
  const response = await tryHubCall(async () => hub.getCompletion(identifyCampaign(campaign)))
  if (response.kind === 'unreachable') return { hub: response }
  const text = response.state
  if (text === undefined) return {}
  const record = parseRecord(text)
  // The record can outlive its campaign if the hub was down during the deletion or restored from an older backup.
  const isOwn = [campaign.uid, campaign.restoredFrom].includes(record?.uid)
  const wasDeleted = record && !isOwn && (await deletedCampaigns?.())?.includes(record.uid)
  return { recorded: { text, record: wasDeleted ? undefined : record } }
}

/** Fetches controller pods that the cache lacks. Otherwise a lagging cache would make them look deleted. */
async function fetchUncachedControllers(
  { listPods }: Sources,
  { namespace, uid, status }: FederatedRound,
  cached: readonly Pod[],
): Promise<Pod[]> {
  const names = new Set(cached.map(({ metadata }) => metadata.name))
  const uncached = (status?.tiers ?? []).filter(({ pod, podUid }) => podUid !== undefined && !names.has(pod))
  if (uncached.length === 0) return []
  const wanted = new Set(uncached.map(({ pod }) => pod))
  const found = await listPods({ namespace, labelSelector: `${LABELS.federatedRound}=${uid}` })
  return found.filter(({ metadata }) => wanted.has(metadata.name))
}

async function fetchModelView(hub: HubClient, model: EdgeModelResource): Promise<ModelView> {
  const uid = model.metadata.uid ?? ''
  const shared = { uid, spec: model.spec, ...describeModel(model) }
  const response = await tryHubCall(() => hub.getModel(uid))
  if (response.kind === 'unreachable')
    return { ...shared, admitted: 'NotYet', message: response.message, agents: undefined }
  const { state } = response
  const recovery = describeRecovery(model, state)
  if (recovery !== undefined)
    return {
      ...shared,
      admitted: 'NotYet',
      message: recovery,
      blocker: state.history?.reason,
      agents: state.agents,
    }
  return {
    ...shared,
    admitted: toAdmission(state),
    message: describeAdmission(state),
    blocker: findBlocker(state),
    agents: state.agents,
    lineage: state,
    parameterCount: state.parameterCount,
    // Agents store safetensors versions without loading them.
    servedBytes: isWeightsOnly(state) ? undefined : model.spec.serving && state.versions[0]?.size,
    awaitsRollout: model.spec.rollout !== undefined && state.rollout === undefined,
  }
}

export function describeModel({ spec, status }: EdgeModelResource): Partial<ModelView> {
  const [{ classes, reconstruct, anomalyQuantile = DEFAULT_ANOMALY_QUANTILE } = {}] = spec.outputs ?? []
  const substitutes = (spec.inputs ?? [])
    .flatMap(({ columns = [] }) => columns)
    .flatMap(({ name, missing }) => (missing?.fixed ? [{ column: name, value: missing.fixed.value }] : []))
  return {
    data: getModelDataConfig(spec),
    ...(substitutes.length > 0 && { substitutes }),
    survey: getSurveyShape(spec),
    columnCount: countColumns(spec),
    unscaledColumns: listUnscaledColumns(spec),
    ...(status?.history && { signedUid: status.history.uid }),
    ...(spec.retraining && { retrainsFrom: spec.retraining.federatedRoundRef.name }),
    ...(classes && { classNames: classes }),
    ...(reconstruct && { anomalyQuantile }),
  }
}

/** Skips arrays, which often hold tokens. */
function listUnscaledColumns({ inputs }: EdgeModelResource['spec']): string[] | undefined {
  const names = (inputs ?? [])
    .flatMap(({ columns = [] }) => columns)
    .filter(
      ({ scale, categories, size, padding }) =>
        (scale?.type ?? 'None') === 'None' && !(categories ?? size ?? padding),
    )
    .map(({ name }) => name)
  return inputs && names.length === 0 ? undefined : names
}

/** Explains why the model's history is unverified. Campaigns need a verified history to start or publish. */
function describeRecovery({ status }: EdgeModelResource, { history }: ModelState): string | undefined {
  if (history?.reason) return `${history.reason}: ${history.message}`
  const stalled = status?.conditions?.find(
    ({ type, reason }) => type === 'Admitted' && RECOVERY_REASONS.some((each) => each === reason),
  )
  if (stalled) return `${stalled.reason}: ${stalled.message}`
  return history?.awaitsPlan ? 'the hub has restarted and is checking its versions' : undefined
}

function toAdmission(state: ModelState): ModelView['admitted'] {
  if (state.phase === Phase.READY) return 'Yes'
  return state.phase === Phase.REFUSED ? 'Refused' : 'NotYet'
}

function findBlocker({ phase, reason }: ModelState): string | undefined {
  if (phase === Phase.UNREACHABLE) return 'SourceUnreachable'
  return reason === 'AwaitingPush' ? reason : undefined
}

function describeAdmission(state: ModelState): string {
  return state.message === '' ? 'the hub is reading the model file' : `${state.reason}: ${state.message}`
}
