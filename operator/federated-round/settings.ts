// A campaign's effective settings: resolves its spec, counts the nodes of its quorum, and reports both. Pure.
import { findFixedSettings, resolveSpec, type Surroundings } from '#crds/federated-round/effective.ts'
import { getQuorum } from '#crds/federated-round/quorum.ts'
import { OLD_DEFAULTS, type Settings } from '#crds/federated-round/settings-status.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { findObstacle } from '#operator/pods/taints.ts'
import { memoize } from '#util/memoize.ts'
import type { Caches } from '../runtime/caches.ts'
import type { FederatedRoundResource } from '../runtime/custom-resources.ts'
import type { FederatedRound, NodeView } from '../runtime/types.ts'
import { toCampaign } from '../runtime/views.ts'
import { getPool } from './participants/pool.ts'
import { findOpenRound } from './progress.ts'
import type { Decision, Observation } from './types.ts'

/** @param hasPlan whether the hub may have a plan, although the status shows no round yet */
export function resolveCampaign(
  { models, profiles }: Pick<Caches, 'models' | 'profiles'>,
  resource: FederatedRoundResource,
  hasPlan = false,
): FederatedRound {
  const { metadata, spec, status } = resource
  const { namespace } = metadata
  const surroundings: Surroundings = {
    model: spec.modelRef && models.get({ namespace, name: spec.modelRef.name })?.spec,
    profiles: spec.participants.profiles.flatMap((name) => profiles.get({ namespace, name })?.spec ?? []),
    fixed: findFixedSettings(resource, hasPlan || (status?.round ?? 0) > 0),
  }
  return toCampaign(resource, resolveSpec(spec, surroundings))
}

/**
 * An outdated CRD drops `status.settings`, and the campaign then has the old defaults. The first status shows whether that
 * happens, so nothing may start before it is stored. Such a CRD fills in the quorum and the split.
 */
export function awaitFirstStatus({ campaign }: Observation, decision: Decision): Decision {
  const { status, spec, written = spec } = campaign
  const mayBeOutdated = written.completion.minUpdates !== undefined && written.evaluation.split !== undefined
  if (status?.phase !== undefined || !decision.status || !mayBeOutdated) return decision
  const actions = decision.actions.filter(({ kind }) => kind === 'addFinalizer')
  return { ...decision, actions, requeueAfterMs: 0 }
}

/** Kubernetes sets these taints on a node that has a fault, such as a full disk. */
const FAULT_TAINT = 'node.kubernetes.io/'

/** The quorum of the next round or attempt. */
export const getRoundQuorum = memoize((observed: Observation): number => {
  const { spec } = observed.campaign
  // A selector may also match a node that is not meant to train, such as a server. A cordoned node is missing, though.
  const isMeant = (node: NodeView): boolean => {
    const taints = node.taints.filter(({ key }) => !key.startsWith(FAULT_TAINT))
    return !findObstacle({ ...node, unschedulable: false, taints }, spec.template.tolerations)
  }
  const trains = new Set(observed.pods.filter(({ isBound }) => isBound).map(({ node }) => node))
  const meant = getPool(observed).filter(({ node }) => trains.has(node.name) || isMeant(node))
  return getQuorum(spec, meant.length)
})

export function buildSettingsStatus(observed: Observation): Settings {
  const { spec, hasOldDefaults: isOld } = observed.campaign
  const { offlineSeconds } = spec.completion
  const { usesReaders, publishes } = getCampaignType(spec)
  return {
    minUpdates: findOpenRound(observed)?.minimumUpdates ?? getRoundQuorum(observed),
    ...(offlineSeconds !== undefined && { offlineSeconds }),
    ...(usesReaders && publishes && { split: spec.evaluation.split }),
    ...(spec.training?.loss && { loss: spec.training.loss.type }),
    ...(spec.training?.gradientClipping && { gradientClipping: spec.training.gradientClipping }),
    ...(spec.personalization && { serve: spec.personalization.serve ?? 'Global' }),
    ...(isOld && { defaultsOf: OLD_DEFAULTS }),
  }
}
