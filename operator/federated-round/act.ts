// Executes one decided action for a FederatedRound. Every action is idempotent.
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { ensureCreated } from '#operator/kube/apply.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { pods } from '#operator/kube/resources.ts'
import type { DeletedCampaigns } from '../runtime/deleted-campaigns.ts'
import { setFinalizer } from '../runtime/finalizers.ts'
import { federatedRounds } from '../runtime/custom-resources.ts'
import { LABELS } from '#crds/common/names.ts'
import { getSpecMasking } from '#federation/privacy/settings-from-spec.ts'
import type { FederatedRound } from '../runtime/types.ts'
import { writeAccount } from '../privacy-budget/write.ts'
import type { Certifier } from './certificates/certifier.ts'
import { buildEdgeControllerPod } from './edge-controllers/manifest.ts'
import { getRevision } from './revision.ts'
import type { Action, Observation, TrainingPod } from './types.ts'
import { buildTrainingPod } from './training-pod/training-pod.ts'
import type { PodSettings } from './training-pod/training-pod.ts'

export interface ActContext {
  client: KubeClient
  hub: HubClient
  pods: PodSettings
  deleted: DeletedCampaigns
  /** Absent in a simulation, which has no secure aggregation. */
  certifier?: Certifier | undefined
  /** Saves the last rounds of a campaign that is being deleted. Absent in a simulation. */
  beforeDeletion?: (campaign: FederatedRound, isHubReachable: boolean) => Promise<void>
}

export async function act(context: ActContext, action: Action, observed: Observation): Promise<void> {
  const { now, campaign } = observed
  const { client, hub } = context
  switch (action.kind) {
    case 'addFinalizer':
    case 'removeFinalizer':
      return setFinalizer(client, federatedRounds, campaign, action.kind === 'addFinalizer')
    case 'createPod':
      return createTrainingPod(context, observed, action.pod)
    case 'createEdgeController':
      await ensureCreated(
        client,
        pods,
        buildEdgeControllerPod(campaign, action.edgeController, await loadPodSettings(context)),
      )
      return
    case 'deletePod':
      await client.delete(pods, { namespace: campaign.namespace, name: action.name }, { uid: action.uid })
      return
    case 'applyCampaign':
    case 'recordCampaign':
      await hub.applyCampaign(action.plan)
      return
    case 'writeAccount':
      return writeAccount(client, action, { isOptional: campaign.deleting })
    case 'expectNoPods':
      return expectNoPods(client, campaign)
    case 'deleteCampaign':
      return hub.deleteCampaign(action.uid, { orphaned: false })
    case 'rememberDeletion':
      return context.deleted.add(action.uid, now)
    case 'publishVersion':
      await hub.publishVersion(action.request)
      return
  }
}

/** Creates instead of applying, so that the API server rejects a second pod with the same name. */
async function createTrainingPod(
  context: ActContext,
  { campaign, hub }: Observation,
  pod: TrainingPod,
): Promise<void> {
  const { client, certifier } = context
  const settings = { ...(await loadPodSettings(context)), revision: getRevision({ hub }) }
  if (certifier && getSpecMasking(campaign.spec) && !pod.isEvaluator) {
    const operatorKey = certifier.publicKey
    await certifier.createPod(client, buildTrainingPod(campaign, pod, { ...settings, operatorKey }))
  } else await ensureCreated(client, pods, buildTrainingPod(campaign, pod, settings))
}

async function loadPodSettings({ pods: settings, deleted }: ActContext): Promise<PodSettings> {
  return { ...settings, deletedCampaigns: await deleted.uids() }
}

/** Queries the API server directly, because the pod cache may be stale. */
async function expectNoPods(client: KubeClient, { namespace, name, uid }: FederatedRound): Promise<void> {
  const labelSelector = `${LABELS.federatedRound}=${uid}`
  const { length } = await client.listAll(pods, { namespace, labelSelector })
  if (length === 0) return
  const message = `cannot finalize FederatedRound ${namespace}/${name} yet: ${length} of its pods still exist`
  throw new ApiError({ status: 409, reason: 'Conflict', message })
}
