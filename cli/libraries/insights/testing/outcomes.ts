// Runs a scenario through the operator and the diagnosis, and returns everything that a user or a decision depends on.
import type { Condition } from '#crds/common/kubernetes.ts'
import { summarizeCampaign, summarizeModel, summarizeProfile } from '#crds/problems/attention/attention.ts'
import * as profiles from '#operator/device-profile/decide.ts'
import { decide as decideModel } from '#operator/edge-model/decide.ts'
import { deriveEvents as deriveModelEvents } from '#operator/edge-model/status.ts'
import { decide as decideCampaign } from '#operator/federated-round/decide.ts'
import { deriveEvents as deriveCampaignEvents } from '#operator/federated-round/status/events.ts'
import { listCampaignSamples } from '#operator/metrics/campaigns.ts'
import { listModelSamples } from '#operator/metrics/models.ts'
import { listProfileSamples } from '#operator/metrics/profiles.ts'
import type { StatusEvent } from '#operator/runtime/status-events.ts'
import { diagnose } from '../diagnosis/diagnose.ts'
import type { Finding } from '../finding.ts'
import { fleet, metadata, profile } from './objects.ts'
import { CAMPAIGNS, MODELS, PROFILES } from './scenarios.ts'

export interface Outcome {
  status: { conditions?: Condition[] | undefined }
  attention: string | undefined
  actions: unknown
  events: StatusEvent[]
  findings: Finding[]
  samples: unknown
}

/** @param reword changes each condition's message before anything reads the status */
export function listOutcomes(reword = (message: string): string => message): [name: string, Outcome][] {
  const store = <Status extends Outcome['status']>(status: Status): Status => ({
    ...status,
    conditions: status.conditions?.map((each) => ({ ...each, message: reword(each.message) })),
  })
  return [
    ...run('FederatedRound', CAMPAIGNS, (observed) => {
      const { status = {}, actions } = decideCampaign(observed)
      const object = { metadata: metadata('digits'), spec: observed.campaign.spec, status: store(status) }
      const matched = profiles.decide({ ...observed, profile: { ...observed.campaign, ...profile() } })
      const findings = diagnose(fleet({ campaigns: [object], profiles: [profile(matched.status)] }))
      const events = deriveCampaignEvents(undefined, status)
      const attention = summarizeCampaign(object.spec, object.status)
      return { status, attention, actions, events, findings, samples: listCampaignSamples(object as never) }
    }),
    ...run('EdgeModel', MODELS, (observed) => {
      const { status = {}, actions } = decideModel(observed)
      const object = { metadata: metadata('digits'), spec: observed.model.spec, status: store(status) }
      const findings = diagnose(fleet({ models: [object] }))
      const events = deriveModelEvents(undefined, status)
      const attention = summarizeModel(object.spec, object.status, observed.now)
      return { status, attention, actions, events, findings, samples: listModelSamples(object as never) }
    }),
    ...run('DeviceProfile', PROFILES, (observed) => {
      const { status, actions } = profiles.decide(observed)
      const object = { metadata: metadata('gateway'), spec: observed.profile.spec, status: store(status) }
      const findings = diagnose(fleet({ profiles: [object] }))
      const events = profiles.deriveEvents(undefined, status)
      const attention = summarizeProfile(object.status)
      return { status, attention, actions, events, findings, samples: listProfileSamples(object as never) }
    }),
  ]
}

function run<T>(kind: string, all: Record<string, T>, decide: (observed: T) => Outcome): [string, Outcome][] {
  return Object.entries(all).map(([name, observed]) => [`${kind}: ${name}`, decide(observed)])
}
