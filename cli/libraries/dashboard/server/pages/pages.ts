// Builds the document of each page. Pure.
import { compareCampaigns } from '#insights/comparison/compare.ts'
import type { Comparison } from '#insights/comparison/comparison.ts'
import { buildCurve } from '#insights/curve.ts'
import { findingsFor } from '#insights/diagnosis/diagnose.ts'
import type { ObjectKind } from '#insights/finding.ts'
import type { Metadata, Model } from '#insights/snapshot.ts'
import { summarizeCampaign } from '#insights/verdict/from-campaign.ts'
import type {
  CampaignPage,
  CampaignRef,
  DevicesPage,
  ModelPage,
  ObjectPage,
  OverviewPage,
  ProfilePage,
  Ref,
} from '../../api.ts'
import { listOffers } from '../rollout-actions.ts'
import type { Fleet } from '../source.ts'
import { listBudgets } from './budgets.ts'
import { findCampaign, findObject } from './find.ts'
import { compareRefs, listCampaignRows, toCampaignRow, toModelRow, toProfileRow, toRef } from './rows.ts'

const MAX_EVENTS = 100

export function buildOverview(fleet: Fleet): OverviewPage {
  return {
    findings: fleet.diagnose(),
    campaigns: listCampaignRows(fleet.campaigns),
    models: fleet.models.map(toModelRow).sort(compareRefs),
    profiles: fleet.profiles.map(toProfileRow).sort(compareRefs),
    budgets: listBudgets(
      fleet,
      fleet.campaigns.some(({ campaign }) => campaign?.spec.privacy?.guarantee),
    ),
    isLoadingRecords: fleet.isLoadingRecords,
  }
}

export function buildCampaignPage(fleet: Fleet, ref: CampaignRef): CampaignPage {
  const source = findCampaign(fleet, ref)
  const { campaign, record } = source
  const { dataset, privacy } = campaign?.spec ?? record?.spec.campaign.spec ?? {}
  const budgets = fleet.budgets.filter(
    ({ metadata, spec }) => metadata.namespace === ref.namespace && spec.dataset === dataset,
  )
  return {
    ...source,
    ...(campaign
      ? describeObject(fleet, 'FederatedRound', campaign.metadata)
      : { findings: source.run?.findings ?? [], events: [], omittedEvents: 0 }),
    verdict: source.verdict ?? summarizeCampaign(source),
    row: toCampaignRow(source),
    curve: buildCurve(source),
    budgets: listBudgets({ ...fleet, budgets }, privacy?.guarantee !== undefined),
    isLoadingRecords: fleet.isLoadingRecords,
  }
}

export function buildModelPage(fleet: Fleet, model: Model, readOnly: string | undefined): ModelPage {
  const { namespace, name } = model.metadata
  return {
    model,
    ...describeObject(fleet, 'EdgeModel', model.metadata),
    campaigns: listCampaignRows(fleet.campaigns).filter(
      (row) => row.ref.namespace === namespace && row.model === name,
    ),
    actions: readOnly === undefined ? listOffers(model) : [],
    readOnly,
  }
}

export function buildDevicesPage(fleet: Fleet): DevicesPage {
  return {
    findings: fleet
      .diagnose()
      .filter(({ object, affected }) =>
        [object, ...affected.map((effect) => effect.object)].some(({ kind }) => kind === 'DeviceProfile'),
      ),
    profiles: fleet.profiles.toSorted((a, b) => compareRefs(toRef(a.metadata), toRef(b.metadata))),
  }
}

export function buildProfilePage(fleet: Fleet, ref: Ref): ProfilePage {
  const profile = findObject('DeviceProfile', fleet.profiles, ref)
  return { profile, ...describeObject(fleet, 'DeviceProfile', profile.metadata) }
}

/** A campaign that is named twice, such as by its own name and its record's, counts once. */
export function buildComparison(fleet: Fleet, refs: readonly CampaignRef[]): Comparison {
  return compareCampaigns([...new Set(refs.map((ref) => findCampaign(fleet, ref)))])
}

function describeObject(fleet: Fleet, kind: ObjectKind, metadata: Metadata): ObjectPage {
  const events = fleet
    .listEvents(metadata.uid ?? '')
    .reverse()
    .sort((a, b) => Date.parse(b.time) - Date.parse(a.time))
  return {
    findings: findingsFor(fleet.diagnose(), { kind, ...toRef(metadata) }),
    events: events.slice(0, MAX_EVENTS),
    omittedEvents: Math.max(0, events.length - MAX_EVENTS),
  }
}
