// Test helpers that return the ATTENTION text for a given status.
import type { Condition } from '../common/kubernetes.ts'
import type { DeviceProfileStatus } from '../device-profile/device-profile.ts'
import { EdgeModelSpec, type EdgeModelStatus } from '../edge-model/edge-model.ts'
import { FederatedRoundSpec, type FederatedRoundStatus } from '../federated-round/federated-round.ts'
import { summarizeCampaign, summarizeModel, summarizeProfile } from '../problems/attention/attention.ts'
import { minimalRound } from './manifests.ts'

export function aCondition(type: string, reason: string, details?: Condition['details']): Condition {
  return { type, status: 'False', reason, message: '', lastTransitionTime: '2026-01-01T00:00:00Z', details }
}

export const showCampaign = (status: FederatedRoundStatus): string | undefined =>
  summarizeCampaign(FederatedRoundSpec.parse(minimalRound().spec), status)

export const showModel = (status: EdgeModelStatus, spec: object = {}): string | undefined =>
  summarizeModel({ ...EdgeModelSpec.parse({}), ...spec }, status, Date.parse('2026-01-01T00:01:00Z'))

export const showProfile = (status: DeviceProfileStatus): string | undefined => summarizeProfile(status)
