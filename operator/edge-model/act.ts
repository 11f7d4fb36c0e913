// Executes one decided action for an EdgeModel. Every action is idempotent.
import { setFinalizer } from '../runtime/finalizers.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { ensureCreated } from '#operator/kube/apply.ts'
import { edgeModels, federatedRounds } from '../runtime/custom-resources.ts'
import type { Action, Observation } from './types.ts'

export async function act(
  context: { client: KubeClient; hub: HubClient },
  action: Action,
  { model }: Observation,
): Promise<void> {
  switch (action.kind) {
    case 'addFinalizer':
    case 'removeFinalizer':
      return setFinalizer(context.client, edgeModels, model, action.kind === 'addFinalizer')
    case 'applyModel':
      await context.hub.applyModel(action.plan)
      return
    case 'deleteModel':
      return context.hub.deleteModel(action.uid)
    case 'createCampaign':
      // Create instead of apply, so that the API server rejects a duplicate with the same name.
      await ensureCreated(context.client, federatedRounds, action.campaign)
      return
    case 'deleteCampaign':
      await context.client.delete(
        federatedRounds,
        { namespace: model.namespace, name: action.name },
        { uid: action.uid },
      )
      return
  }
}
