// Decides a Site's status and its orders. Pure. Only a report that the site has signed changes the status.
import { siteProblem, type Problem } from '#crds/problems/problems.ts'
import type { SiteCampaignStatus, SiteSpec, SiteStatus } from '#crds/site/site.ts'
import {
  MAX_SITE_CAMPAIGNS,
  type Orders,
  type SiteAssignment,
  type SiteReport,
  digestValue,
} from '#federation/sites/documents.ts'
import { checkRelease, type ReleaseProblem } from '#federation/releases.ts'
import type { SiteState } from '#federation/wire/generated/tributary.ts'
import type { HubResult } from '../hub-client/hub-result.ts'
import { buildCommonStatus, formatTimestamp, isConditionTrue } from '../runtime/conditions.ts'
import type { Outcome } from '../runtime/reconcile.ts'
import type { Observed } from '../runtime/types.ts'

/** Well within the time for which the hub admits a site. */
const RENEW_MS = 15_000
/** As for a Node, a short silence does not count. It also covers a restart of the hub. */
const GRACE_MS = 40_000
const MAX_PREFLIGHT_LENGTH = 8192

export interface SiteObservation extends Pick<Orders, 'assignments' | 'running' | 'probe' | 'models'> {
  now: number
  site: Observed<SiteSpec, SiteStatus>
  isNameTaken: boolean
  hub: HubResult<SiteState>
  report: SiteReport | undefined
}

export type SiteAction = { kind: 'revoke' } | { kind: 'admit'; orders: Omit<Orders, 'serial'> }

export function decideSite(observed: SiteObservation): Outcome<SiteStatus, SiteAction> {
  const { site, hub, running, probe, models, isNameTaken } = observed
  // A site that is too old still gets its orders, because its actuators need the models that they describe.
  const assignments = checkSiteRelease(observed) ? [] : observed.assignments.slice(0, MAX_SITE_CAMPAIGNS)
  const orders = {
    formatVersion: 1,
    siteKey: site.spec.publicKey,
    assignments,
    running,
    probe,
    models,
  } as const
  const action: SiteAction = isNameTaken || site.deleting ? { kind: 'revoke' } : { kind: 'admit', orders }
  return {
    status: buildStatus(observed, assignments),
    actions: hub.kind === 'known' ? [action] : [],
    requeueAfterMs: RENEW_MS,
  }
}

const checkSiteRelease = ({ site, report }: SiteObservation): ReleaseProblem | undefined =>
  checkRelease('site', report?.softwareVersion ?? site.status?.version)

function buildStatus(observed: SiteObservation, assignments: readonly SiteAssignment[]): SiteStatus {
  const { site, report, now } = observed
  const { lastContactTime, ...ready } = assessContact(observed)
  const problems = [checkSiteRelease(observed) ?? [], listProblems(observed)].flat()
  const { version, serves, collects } = report
    ? { ...report, version: report.softwareVersion }
    : { ...site.status }
  const status = ready.reason === 'Connected' ? 'True' : 'False'
  return {
    ...buildCommonStatus(site, [{ type: 'Ready', status, ...ready }], now),
    ...(lastContactTime && { lastContactTime }),
    ...(version && { version, serves }),
    ...(collects && { collects }),
    ...(problems.length > 0 && { problems }),
    ...(assignments.length > 0 && { campaigns: assignments.map((each) => toCampaignStatus(observed, each)) }),
    ...pickPreflight(observed),
  }
}

function pickPreflight({ probe, report }: SiteObservation): Pick<SiteStatus, 'preflight'> {
  if (!probe || report?.probe?.id !== probe.id) return {}
  return { preflight: JSON.stringify(report.probe).slice(0, MAX_PREFLIGHT_LENGTH) }
}

type Contact = Problem & Pick<SiteStatus, 'lastContactTime'>

function assessContact(observed: SiteObservation): Contact {
  const { hub, isNameTaken } = observed
  if (isNameTaken) return siteProblem('NameConflict')
  if (hub.kind !== 'known') return assessSilence(observed, 0)
  return hub.state.connected ? siteProblem('Connected') : assessSilence(observed, hub.state.silentMs)
}

function assessSilence({ site: { status }, now }: SiteObservation, silentMs: number): Contact {
  const wasReady = isConditionTrue(status?.conditions, 'Ready')
  if (wasReady && silentMs < GRACE_MS) return siteProblem('Connected')
  const lastContactTime = wasReady ? formatTimestamp(now - silentMs) : status?.lastContactTime
  return lastContactTime
    ? { ...siteProblem('Disconnected', lastContactTime), lastContactTime }
    : siteProblem('NeverConnected')
}

function listProblems({ hub, report, assignments }: SiteObservation): SiteReport['problems'] {
  if (hub.kind === 'unreachable' && hub.isRejection) return []
  if (hub.kind !== 'known')
    return [{ reason: 'HubUnreachable', message: 'the hub is unreachable, so this status may be outdated' }]
  const own = {
    DocumentRejected:
      hub.state.report && !report && "the site's report has a wrong signature or an unknown format",
    TooManyCampaigns:
      assignments.length > MAX_SITE_CAMPAIGNS &&
      `${assignments.length} campaigns select the site; it gets the oldest ${MAX_SITE_CAMPAIGNS}`,
  }
  const found = Object.entries(own).flatMap(([reason, message]) => (message ? { reason, message } : []))
  return [...found, ...(report?.problems ?? [])]
}

/** An answer holds until the site gives another one, so that a restart of the site or the hub costs no round. */
function toCampaignStatus(
  { site, report, now }: SiteObservation,
  assignment: SiteAssignment,
): SiteCampaignStatus {
  const { uid, namespace, name } = assignment
  const terms = digestValue(assignment.terms)
  const matches = (entry: { uid: string; terms: string }): boolean =>
    entry.uid === uid && entry.terms === terms
  const before = site.status?.campaigns?.find(matches)
  const answer = report?.answers.find(matches) ?? before ?? { state: 'Offered' as const }
  const since = before?.state === answer.state ? before.since : formatTimestamp(now)
  return { ...answer, uid, namespace, name, terms, since }
}
