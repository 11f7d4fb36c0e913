// Where each kind keeps the hub's state, so that it can report the hub's permanent errors.
import { findCondition } from '#crds/common/find-condition.ts'
import { summarizeCampaign, summarizeModel, summarizeProfile } from '#crds/problems/attention/attention.ts'
import { ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { deviceProfileReconciler } from './device-profile/reconciler.ts'
import type { Definitions } from './edge-model/definitions.ts'
import type { edgeModelReconciler } from './edge-model/reconciler.ts'
import type { federatedRoundReconciler } from './federated-round/reconciler.ts'
import { toRejection } from './hub-client/hub-result.ts'
import { type Reporting, reportRejections } from './hub-client/rejections.ts'
import type { Caches } from './runtime/caches.ts'
import { toObserved } from './runtime/views.ts'
import type { siteReconciler } from './site/reconciler.ts'

type Models = ReturnType<typeof edgeModelReconciler>
type Campaigns = ReturnType<typeof federatedRoundReconciler>
type Profiles = ReturnType<typeof deviceProfileReconciler>
type Sites = ReturnType<typeof siteReconciler>

export function guardModels(inner: Models, definitions: Definitions): Reporting<Models> {
  const guarded: typeof inner = {
    ...inner,
    observe: async (ref) => {
      const observed = await inner.observe(ref)
      if (!observed) definitions.forget(ref)
      // A hub that has lost its volume accepts any definition.
      if (observed?.hub.kind !== 'known' || observed.hub.state.phase === Phase.UNKNOWN) return observed
      const change = definitions.describeChange(observed.model)
      return change === undefined ? observed : { ...observed, hub: toRejection(change) }
    },
    act: async (action, observed) => {
      await inner.act(action, observed)
      if (action.kind === 'applyModel') definitions.record(action.plan)
    },
  }
  return reportRejections(guarded, {
    getHub: ({ hub }) => hub,
    setHub: (observed, hub) => ({ ...observed, hub }),
    summarize: (status, { model, now }) => summarizeModel(model.spec, status, now),
  })
}

/** A campaign also waits while the hub rejects its EdgeModel, from whose spec the training pods are configured. */
export function guardCampaigns(
  inner: Campaigns,
  definitions: Definitions,
  models: Caches['models'],
): Reporting<Campaigns> {
  const guarded: typeof inner = {
    ...inner,
    observe: async (ref) => {
      const observed = await inner.observe(ref)
      const model = models.get({ ...ref, name: observed?.campaign.spec.modelRef?.name ?? '' })
      if (!observed?.model || !model) return observed
      const admitted = findCondition(model, 'Admitted')
      const reported = admitted?.reason === 'HubRejected' ? admitted.message : undefined
      const message = reported ?? definitions.describeChange(toObserved(model))
      if (message === undefined) return observed
      return { ...observed, model: { ...observed.model, admitted: 'NotYet', message } }
    },
  }
  // A campaign must not publish or complete with a plan that differs from its spec.
  return reportRejections(guarded, {
    getHub: ({ hub }) => hub,
    setHub: (observed, hub) => ({ ...observed, hub }),
    summarize: (status, { campaign }) => summarizeCampaign(campaign.spec, status),
    lasting: 'applyCampaign',
    prerequisite: 'writeAccount',
  })
}

export const guardProfiles = (inner: Profiles): Reporting<Profiles> =>
  reportRejections(inner, {
    getHub: ({ collection }) => collection?.hub,
    setHub: (observed, hub) =>
      observed.collection ? { ...observed, collection: { ...observed.collection, hub } } : observed,
    summarize: summarizeProfile,
  })

export const guardSites = (inner: Sites): Reporting<Sites> =>
  reportRejections(inner, {
    getHub: ({ hub }) => hub,
    setHub: (observed, hub) => ({ ...observed, hub }),
    condition: 'Ready',
  })
