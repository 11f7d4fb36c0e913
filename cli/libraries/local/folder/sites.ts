// Recognizes a folder that is meant for sites, whose data stays with their owners.
import { SITE_LABEL } from '#crds/common/names.ts'
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'

/** Returns the sites that the profiles select by name. */
export function listNamedSites(profiles: readonly { readonly spec: DeviceProfileSpec }[]): string[] {
  const names = profiles
    .flatMap(({ spec }) => (spec.includeSites ? (spec.nodeSelector.matchExpressions ?? []) : []))
    .flatMap(({ key, operator, values = [] }) => (key === SITE_LABEL && operator === 'In' ? values : []))
  return [...new Set(names)]
}

export const NO_SITE_DATA =
  'there is no data to train on here, because the folder selects sites; apply it to the cluster with kubectl apply -k, or put made-up data into data/SITE/ to rehearse'
