// The document that `why -o json` prints. The text is made from it too.
import { countOf } from '#util/text/count.ts'
import { findCondition } from '#crds/common/find-condition.ts'
import { type CampaignSource, getFinalPhase, identifyCampaign } from '#insights/campaign-source.ts'
import { indexFindings } from '#insights/diagnosis/diagnose.ts'
import { diagnoseRecord } from '#insights/diagnosis/record.ts'
import { getSystemHealth } from '#insights/diagnosis/system.ts'
import { type Finding, type ObjectKind, type Subject, toSubjectKey } from '#insights/finding.ts'
import { describeParticipation } from '#insights/participation.ts'
import { describeCharges, describeProtection } from '#insights/protection.ts'
import { describeVerdict } from '#insights/verdict/describe.ts'
import type { Fleet } from '../cluster/fleet.ts'
import type { Target } from '../cluster/target.ts'

export interface ExplainedObject extends Subject {
  uid?: string | undefined
  /** One line on its state. */
  state: string
  /** The text of the ATTENTION column in `kubectl get`. */
  attention?: string
}

export interface Warning {
  object: Subject
  reason: string
  message: string
  time: string
}

export interface UnselectedSite {
  name: string
  cause: string
}

export interface Explanation {
  formatVersion: 1
  /** Several if objects of different kinds share the name. */
  objects: ExplainedObject[]
  findings: Finding[]
  /** The objects' newest Warning events, without those that a finding covers. */
  events: Warning[]
  /** The connected sites that the objects' DeviceProfiles do not select, and those that they name in vain. Absent if there are none. */
  unselectedSites?: UnselectedSite[]
}

export function listObjects({ campaigns, models, profiles, budgets }: Fleet): ExplainedObject[] {
  const describe = (
    kind: ObjectKind,
    object: Fleet['campaigns' | 'models' | 'profiles'][number],
    state: string,
  ) => {
    const { namespace = '', name, uid } = object.metadata
    const { attention } = object.status ?? {}
    return { kind, namespace, name, uid, state, ...(attention && { attention }) }
  }
  const describePhase = (object: Fleet['campaigns' | 'models'][number]): string => {
    const ready = findCondition(object, 'Ready')
    // The findings quote every other message.
    const isShown = ready?.status === 'True' && ready.reason !== 'RolledBack'
    return `${object.status?.phase ?? 'Pending'}${isShown ? `; ${ready.message}` : ''}`
  }
  return [
    ...campaigns.map((campaign) => {
      const { status = {} } = campaign
      const parts = [
        describePhase(campaign),
        ...describeParticipation(status),
        ...describeProtection(status, campaign.spec),
        ...describeCharges(campaign, budgets),
      ]
      return describe('FederatedRound', campaign, parts.join('; '))
    }),
    ...models.map((model) => describe('EdgeModel', model, describePhase(model))),
    ...profiles.map((profile) => {
      const { matchedNodes, readyNodes = 0 } = profile.status ?? {}
      const state =
        matchedNodes === undefined ? 'Pending' : `${readyNodes} of ${countOf(matchedNodes, 'node')} Ready`
      return describe('DeviceProfile', profile, state)
    }),
  ]
}

/** `why NAME` skips budgets, because a budget often has the same name as a campaign. Users ask with `why pb/NAME`. */
export function listBudgets({ budgets = [] }: Fleet): ExplainedObject[] {
  return budgets.map(({ metadata: { namespace = '', name, uid }, spec, status }) => {
    const state = status?.epsilon ? `epsilon ${status.epsilon} of ${spec.epsilon} charged` : 'Pending'
    return { kind: 'PrivacyBudget', namespace, name, uid, state }
  })
}

/** Returns no object if nothing has the name. */
export function explainObjects(fleet: Fleet, findings: readonly Finding[], target: Target): Explanation {
  const isNamed = ({ kind, name }: Subject): boolean => name === target.name && kind === (target.kind ?? kind)
  const named = (target.kind === 'PrivacyBudget' ? listBudgets(fleet) : listObjects(fleet)).filter(isNamed)
  return named.length === 0 && target.kind === undefined
    ? explainProgram(fleet, findings, target.name)
    : selectFindings(named, findings)
}

export function explainProgram(fleet: Fleet, findings: readonly Finding[], name: string): Explanation {
  return selectFindings(findProgram(fleet, findings, name), findings)
}

function selectFindings(objects: ExplainedObject[], findings: readonly Finding[]): Explanation {
  const index = indexFindings(findings)
  const wanted = new Set(objects.flatMap((object) => index.get(toSubjectKey(object)) ?? []))
  return {
    formatVersion: 1,
    objects,
    findings: findings.filter((finding) => wanted.has(finding)),
    events: [],
  }
}

function findProgram(fleet: Fleet, findings: readonly Finding[], text: string): ExplainedObject[] {
  const program = text.replace(/^tributary-/, '')
  if (program !== 'hub' && program !== 'operator') return []
  const health = getSystemHealth(fleet, findings)[program]
  const state =
    health === 'Unknown' ? 'either its pod is not visible to you, or Tributary is not installed' : health
  const namespace = fleet.system?.namespace ?? ''
  return [{ kind: program === 'hub' ? 'Hub' : 'Operator', namespace, name: `tributary-${program}`, state }]
}

export function explainDeleted(source: CampaignSource): Explanation {
  const { namespace, name, uid } = identifyCampaign(source)
  const { record } = source
  const { outcome = '', roundCounts, endedAt } = record?.spec ?? {}
  const rounds = countOf(roundCounts?.finished ?? 0, 'round')
  const state = `deleted. CampaignRecord ${record?.metadata.name ?? ''} says: ${outcome} after ${rounds}${endedAt ? `, at ${endedAt}` : ''}`
  const objects = [{ kind: 'FederatedRound', namespace, name, uid, state } as const]
  return { formatVersion: 1, objects, findings: record ? diagnoseRecord(record) : [], events: [] }
}

/** Explains campaigns of one kept run. They may share a finding, such as one about their model. */
export function explainKept(sources: readonly CampaignSource[]): Explanation {
  const objects = sources.map((source): ExplainedObject => {
    const { namespace, name, uid, createdAt } = identifyCampaign(source)
    const { record, run, verdict } = source
    const rounds = countOf(record?.spec.roundCounts.finished ?? 0, 'round')
    const result = verdict ? ` ${describeVerdict(verdict).sentence}` : ''
    const state = `${getFinalPhase(source)} after ${rounds} in run ${run?.number ?? 0} (${createdAt}).${result}`
    return { kind: 'FederatedRound', namespace, name, uid, state }
  })
  const findings = new Map(sources.flatMap(({ run }) => run?.findings ?? []).map((each) => [each.id, each]))
  return { formatVersion: 1, objects, findings: [...findings.values()], events: [] }
}
