// Resource types of the custom kinds. The API server validates specs and statuses, so we trust them.
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import type { DeviceProfileSpec, DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import type { EdgeModelSpec, EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Account, PrivacyBudgetSpec, PrivacyBudgetStatus } from '#crds/privacy-budget/privacy-budget.ts'
import { API_VERSION } from '#crds/common/names.ts'
import type { SiteSpec, SiteStatus } from '#crds/site/site.ts'
import { resourceType } from '../kube/types.ts'
import type { KubeObject, ResourceType } from '../kube/types.ts'

export interface CustomResource<Spec, Status> extends KubeObject {
  spec: Spec
  status?: Status | undefined
}

export type FederatedRoundResource = CustomResource<FederatedRoundSpec, FederatedRoundStatus>
export type EdgeModelResource = CustomResource<EdgeModelSpec, EdgeModelStatus>
export type DeviceProfileResource = CustomResource<DeviceProfileSpec, DeviceProfileStatus>

export type SiteResource = CustomResource<SiteSpec, SiteStatus>
export interface CampaignRecordResource extends KubeObject {
  spec: CampaignRecordSpec
}

export interface PrivacyBudgetResource extends CustomResource<PrivacyBudgetSpec, PrivacyBudgetStatus> {
  account?: Account | undefined
}

export const federatedRounds = defineKind<FederatedRoundResource>('FederatedRound', 'federatedrounds')
export const edgeModels = defineKind<EdgeModelResource>('EdgeModel', 'edgemodels')
export const deviceProfiles = defineKind<DeviceProfileResource>('DeviceProfile', 'deviceprofiles')
export const campaignRecords = defineKind<CampaignRecordResource>('CampaignRecord', 'campaignrecords')
export const privacyBudgets = defineKind<PrivacyBudgetResource>('PrivacyBudget', 'privacybudgets')

export const sites = { ...defineKind<SiteResource>('Site', 'sites'), namespaced: false }

function defineKind<T extends KubeObject>(name: string, plural: string): ResourceType<T> {
  return resourceType<T>({ apiVersion: API_VERSION, kind: name, plural, namespaced: true })
}
