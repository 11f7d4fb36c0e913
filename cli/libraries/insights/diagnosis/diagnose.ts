// Turns a snapshot of the fleet into findings. Pure, and linear in the number of objects. Each root cause is reported
// once, with the objects that it affects. Models are diagnosed first, because profiles and campaigns depend on them.
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { type Finding, type ObjectKind, type Subject, toSubjectKey } from '../finding.ts'
import type { Campaign, FleetSnapshot, Metadata, Model, Profile } from '../snapshot.ts'
import { diagnoseBudget } from './budget.ts'
import { diagnoseCampaign, findOutcome } from './campaign.ts'
import type { Context } from './context.ts'
import { isOutageConfirmed } from './hub-reports.ts'
import { mergeSymptoms } from './merge.ts'
import { diagnoseModel } from './model.ts'
import { diagnoseProfile } from './profile.ts'
import { diagnoseStaleness, type Watched } from './staleness.ts'
import type { Symptom } from './symptom.ts'
import { diagnoseSystem } from './system.ts'

/** The most urgent finding comes first. */
export function diagnose(snapshot: FleetSnapshot): Finding[] {
  const { now, campaigns, models, profiles, isLocal = false } = snapshot
  const system = diagnoseSystem(snapshot, isLocal || isOutageConfirmed(snapshot))
  const symptoms = new Map<string, Symptom[]>()
  const byKey = new Map(profiles.map((profile) => [toKey('DeviceProfile', profile.metadata), profile]))
  const context: Context = { now, isLocal, system, symptoms, profiles: byKey, models }
  const add = (
    { metadata, status }: Campaign | Model | Profile,
    watched: Pick<Watched, 'kind' | 'isLive' | 'needsHub'>,
    own: Symptom[],
  ): void => {
    const stale = diagnoseStaleness(
      { ...watched, metadata, observedGeneration: status?.observedGeneration },
      context,
    )
    symptoms.set(toKey(watched.kind, metadata), [...own, ...stale])
  }
  for (const model of models)
    add(model, { kind: 'EdgeModel', isLive: true, needsHub: true }, diagnoseModel(model, context))
  for (const profile of profiles) {
    const needsHub = profile.status?.collectors !== undefined
    add(profile, { kind: 'DeviceProfile', isLive: true, needsHub }, diagnoseProfile(profile, context))
  }
  const newest = indexNewest(campaigns)
  for (const campaign of campaigns) {
    const own = diagnoseCampaign(campaign, context, newest.get(toJobKey(campaign)))
    add(campaign, { kind: 'FederatedRound', isLive: !findOutcome(campaign), needsHub: true }, own)
  }
  const outages = [system.operatorDown, system.hubDown].flatMap((root) =>
    root ? { root, effect: { object: root.object, reason: root.reason } } : [],
  )
  const ofBudgets = (snapshot.budgets ?? []).flatMap((budget) => diagnoseBudget(budget, campaigns, context))
  const findings = mergeSymptoms([...outages, ...[...symptoms.values()].flat(), ...ofBudgets])
  return isLocal ? findings.map((finding) => ({ ...finding, command: undefined })) : findings
}

/** The findings whose cause is in the object, or that affect it. For many objects, use `indexFindings`. */
export function findingsFor(findings: readonly Finding[], subject: Subject): Finding[] {
  return indexFindings(findings).get(toSubjectKey(subject)) ?? []
}

/** The findings of each object by `toSubjectKey`, in their original order. */
export function indexFindings(findings: readonly Finding[]): Map<string, Finding[]> {
  const index = new Map<string, Finding[]>()
  for (const finding of findings)
    for (const { object } of [finding, ...finding.affected]) {
      const key = toSubjectKey(object)
      const list = index.get(key) ?? []
      list.push(finding)
      index.set(key, list)
    }
  return index
}

const toKey = (kind: ObjectKind, { namespace = '', name }: Metadata): string =>
  toSubjectKey({ kind, namespace, name })

/** Campaigns with the same key do the same job, so a later one replaces an earlier one. */
function toJobKey({ metadata, spec }: Campaign): string {
  return [metadata.namespace, getCampaignType(spec).task, spec.modelRef?.name ?? spec.dataset].join('/')
}

function indexNewest(campaigns: readonly Campaign[]): Map<string, Campaign> {
  const newest = new Map<string, Campaign>()
  const created = (campaign: Campaign | undefined): string => campaign?.metadata.creationTimestamp ?? ''
  for (const campaign of campaigns) {
    const key = toJobKey(campaign)
    if (!campaign.spec.suspend && created(campaign) >= created(newest.get(key))) newest.set(key, campaign)
  }
  return newest
}
