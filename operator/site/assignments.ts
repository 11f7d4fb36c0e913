// Derives a site's assignments from the campaigns that select it. Pure, so a restarted operator sends the same ones.
import { toModelFacts } from '#collection/describe-model.ts'
import { servesPersonalized } from '#crds/federated-round/personalization.ts'
import {
  getEvaluatorSpec,
  listProfileNames,
  getContainerTrainer,
  getRounds,
} from '#crds/federated-round/spec-access.ts'
import { isWeightsOnly } from '#federation/artifact/model-format.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { findMinRowsInSpec } from '#federation/privacy/min-rows.ts'
import { findUnreachableEpsilon } from '#federation/privacy/settings-from-spec.ts'
import {
  MAX_SITE_MESSAGE,
  type Orders,
  type SiteAssignment,
  type Terms,
} from '#federation/sites/documents.ts'
import { truncate } from '#util/text/shorten.ts'
import { getOperatorType } from '../federated-round/campaign-types/index.ts'
import type { PlanSubject } from '../federated-round/campaign-types/operator-type.ts'
import type { Caches } from '../runtime/caches.ts'
import { describeModel } from '../federated-round/observe.ts'
import {
  type Candidate,
  compareNames,
  findCandidates,
  findEvaluators,
} from '../federated-round/participants/participants.ts'
import type { NodeDataset } from '../federated-round/training-pod/dataset-config.ts'
import { inferRevision } from '../privacy-budget/mechanism.ts'
import type { SiteResource } from '../runtime/custom-resources.ts'
import { selectsNode } from '../runtime/nodes.ts'
import { toSiteNode } from '../runtime/sites.ts'
import type { FederatedRound, NodeView } from '../runtime/types.ts'
import { hasEnded, toDataProfile, toNodeView, toObserved } from '../runtime/views.ts'
import { resolveCampaign } from '../federated-round/settings.ts'

type Sources = Pick<Caches, 'campaigns' | 'models' | 'profiles'>

/** Oldest campaign first. */
export function listAssignments(
  sources: Sources,
  site: SiteResource,
): Pick<Orders, 'assignments' | 'running' | 'models'> {
  const node = toNodeView(toSiteNode(site))
  const running = sources.campaigns
    .list((campaign) => !hasEnded(campaign))
    .map((campaign) => resolveCampaign(sources, campaign))
    .filter(({ namespace, deleting }) => !deleting && site.spec.namespaces.includes(namespace))
    .sort((a, b) => a.createdAt - b.createdAt || compareNames(a.uid, b.uid))
  return {
    assignments: running.flatMap((campaign) => assign(sources, campaign, node) ?? []),
    running: running.map(({ uid }) => uid),
    // Send the models to a site that has a collector, or that has not reported yet and so may have one. A collector
    // would conclude from an empty list that its models were deleted.
    models: site.status?.version === undefined || site.status.collects ? listModels(sources, node) : [],
  }
}

/** Lists every model that the site serves, because we do not know which of them its collector uses for actuators. */
function listModels({ models }: Sources, node: NodeView): NonNullable<Orders['models']> {
  return models
    .list()
    .map(toObserved)
    .filter(
      ({ namespace, spec, deleting }) =>
        !deleting && spec.serving && selectsNode(spec.serving, namespace, node),
    )
    .sort((a, b) => compareNames(qualifiedName(a), qualifiedName(b)))
    .map(({ namespace, name, uid, spec, status }) => ({
      namespace,
      name,
      uid: status?.history?.uid ?? uid,
      facts: toModelFacts({ ...spec, isWeightsOnly: isWeightsOnly(status) }),
    }))
}

function assign(
  { models, profiles }: Sources,
  campaign: FederatedRound,
  node: NodeView,
): SiteAssignment | undefined {
  const { uid, namespace, name, spec, status, retrains, purpose } = campaign
  const resource = spec.modelRef && models.get({ namespace, name: spec.modelRef.name })
  const model = resource && { ...describeModel(resource), uid: toObserved(resource).uid }
  const offers = listProfileNames(spec)
    .flatMap((profile) => profiles.get({ namespace, name: profile }) ?? [])
    .map((profile) => toDataProfile(profile))
  const [candidate] = [findEvaluators, findCandidates].flatMap((find) =>
    find(campaign, offers, [node], model?.data),
  )
  if (!candidate || !canBePlanned({ campaign, model })) return undefined
  return {
    uid,
    namespace,
    name,
    base: model && { modelUid: model.uid, version: getWantedVersion(spec) },
    isSuspended: status?.phase === 'Suspended',
    ...(retrains && !candidate.isEvaluator && { retrains }),
    ...(purpose && { purpose: truncate(purpose, MAX_SITE_MESSAGE, { wellFormed: true }) }),
    terms: buildTerms({ campaign, model }, candidate),
  }
}

const getWantedVersion = ({ task }: FederatedRound['spec']): number => task?.evaluation?.version ?? 0

function canBePlanned({ campaign: { spec }, model }: PlanSubject): boolean {
  const obstacle = findMinRowsInSpec(spec) ?? findUnreachableEpsilon(spec)
  return (model !== undefined || !spec.modelRef) && obstacle === undefined
}

function buildTerms(
  subject: PlanSubject,
  { dataset, labelLog, bytesPerSecond, downloadBytesPerSecond, isEvaluator }: Candidate,
): Terms {
  const { campaign, model } = subject
  const { spec } = campaign
  const { training, task, podLimitBytes } = getOperatorType(spec).planWork(subject, inferRevision(campaign))
  const modelUid = model?.signedUid ?? model?.uid ?? ''
  return {
    dataset: ((isEvaluator && getEvaluatorSpec(spec)) ?? spec).dataset,
    ...(isEvaluator && { isEvaluator }),
    data: withoutPaths(dataset, labelLog),
    rounds: getRounds(spec),
    plan: { training, task, podLimitBytes },
    model: spec.modelRef?.name,
    trainer: getContainerTrainer(spec)?.image,
    handover:
      servesPersonalized(spec) && !isEvaluator
        ? { modelUid, everyRound: spec.publish === 'EveryRound' }
        : undefined,
    bytesPerSecond,
    downloadBytesPerSecond,
  }
}

/** Sites choose their own paths, so remove ours. `labelLog` names the site's data set that holds the labels. */
export function withoutPaths(
  { hostPath: _path, files: _files, labels, labelsFrom, ...settings }: NodeDataset,
  labelLog?: string,
): Terms['data'] {
  const table = labelsFrom?.table && { ...labelsFrom.table, hostPath: undefined, files: undefined }
  return {
    ...settings,
    labels: labels && { ...labels, file: undefined, directory: undefined },
    ...(labelsFrom && { labelsFrom: { ...labelsFrom, dataset: labelLog, file: undefined, table } }),
  }
}
