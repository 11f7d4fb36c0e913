// Lists a campaign's zones and nodes.
import { toApiCause } from '#crds/problems/nodes/describe.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { getEvaluators } from '#federation/coordinator/campaign/awaited-scores.ts'
import { findTrainingRound } from '#federation/coordinator/placement.ts'
import { getNodesGuarantee, isPrivate } from '#federation/coordinator/plan/protection.ts'
import {
  CAMPAIGN_STATES,
  type CampaignNode,
  type CampaignNodePage,
  type EdgeController,
  NO_ZONE,
} from '#federation/wire/node-pages.ts'
import type { NodeFacts } from '#federation/wire/node-roster.ts'
import { buildZoneStates } from '../../../campaigns/zone-states.ts'
import { parseParameters } from '../parameters.ts'
import { CampaignActivity, TRAINING_POD } from './campaign-activity.ts'
import { NodeResults } from './campaign-results.ts'
import { diagnoseConnection, indexRoster, type Listing, type NodesRequest } from './connection.ts'
import {
  buildPage,
  CommonQuery,
  formatTime,
  type NodeEntry,
  pickProblem,
  stateFilter,
  type ListedState,
} from './page.ts'

const Parameters = CommonQuery.extend({ state: stateFilter(CAMPAIGN_STATES) })

const GONE: NodeFacts = { zone: NO_ZONE, cause: toApiCause('Unreachable', { reason: 'NodeGone' }) }

export function listCampaignNodes(
  campaign: Campaign | undefined,
  request: NodesRequest,
): Listing<CampaignNodePage> {
  if (!campaign) return listBeforeStart(request)
  const { uid, roster, nowMs } = request
  const results = new NodeResults(campaign)
  const activity = new CampaignActivity(campaign, results)
  // Pods exit as soon as the hub knows of the end, which may be before the status has it.
  const hasEnded = roster.hasEnded === true || campaign.plan.finished
  const nodes = hasEnded ? listFormerNodes(campaign, results, request) : listCurrentNodes(campaign, request)
  const evaluators = getEvaluators(campaign.plan)
  const entries = [...nodes].map(([name, facts]): NodeEntry => {
    const { state, reason, message } = hasEnded
      ? activity.diagnoseEnded(name)
      : withExclusion(activity.diagnose(name, facts, nowMs), facts)
    // An evaluator connects to the hub, wherever it stands.
    const zone = evaluators.has(name) ? NO_ZONE : (campaign.presence.getZone(name)?.name ?? facts.zone)
    return { name, zone, state, reason, message }
  })
  const describe = (entry: NodeEntry): CampaignNode => {
    const { isConnected, lastSeenMs } = activity.getConnection(entry.name)
    return {
      ...entry,
      connected: isConnected,
      // What edge controllers reported about their nodes is gone with them.
      ...(!hasEnded && { lastContact: formatTime(lastSeenMs, nowMs) }),
      selected: campaign.current?.isChosen(entry.name) ?? false,
      uploaded: activity.hasUploaded(entry.name),
      ...(evaluators.has(entry.name) && { evaluator: true }),
      ...(!hasEnded && describeWork(campaign, entry.name)),
      ...results.describe(entry.name),
      ...describeRejections(campaign, entry.name),
    }
  }
  const controllers = hasEnded ? undefined : indexControllers(campaign, nowMs)
  const notes = [
    ...(hasEnded ? [describeEnd(results)] : roster.notes),
    ...(results.isSuppressed ? [SUPPRESSED] : []),
    ...(isPrivate(campaign.plan) ? [PRIVATE] : []),
  ]
  const header = { uid, time: new Date(nowMs).toISOString(), round: campaign.current?.number ?? 0, notes }
  return {
    nodes: entries.length,
    getPage: (parameters) => {
      const page = buildPage(entries, parseParameters(Parameters, parameters), {
        states: CAMPAIGN_STATES,
        describe,
      })
      const zones = page.zones.map((zone) => ({ ...zone, controller: controllers?.get(zone.name) }))
      return { ...header, ...page, zones }
    },
  }
}

/** A node that is still working, or that has a problem, shows that instead. */
function withExclusion(verdict: ListedState, { cause, exclusion }: NodeFacts): ListedState {
  const isResting = verdict.state === 'Idle' || verdict.state === 'Uploaded'
  return isResting && cause?.reason === undefined ? { ...verdict, ...exclusion } : verdict
}

const SUPPRESSED = 'a Statistics task shows no counts of single nodes'
const PRIVATE = "the campaign's privacy settings hide the samples, losses and metrics of single nodes"

function describeEnd({ rounds: { length } }: NodeResults): string {
  if (length === 0) return 'the campaign ended before its first round'
  return `the campaign has ended; these nodes were selected in its last ${length === 1 ? 'round' : `${length} rounds`}`
}

/** The hub learns of a campaign with its first plan. Until then, only the roster tells why nodes cannot take part. */
function listBeforeStart({ uid, roster, nowMs }: NodesRequest): Listing<CampaignNodePage> {
  if (roster.hasEnded) {
    const detail =
      'the campaign has ended, and the hub has no data of its nodes: it never started, or was restored'
    throw new RequestError('gone', 'CampaignEnded', detail)
  }
  const absent = { isConnected: false, lastSeenMs: 0 }
  const entries = [...indexRoster(roster)].map(([name, facts]): NodeEntry => {
    const verdict = diagnoseConnection(TRAINING_POD, facts, absent, nowMs) ?? { state: 'Idle' }
    const { state, reason, message } = withExclusion(verdict, facts)
    return { name, zone: facts.zone, state, reason, message }
  })
  const describe = (entry: NodeEntry) => ({ ...entry, connected: false, selected: false, uploaded: false })
  return {
    nodes: entries.length,
    getPage: (parameters) => ({
      ...buildPage(entries, parseParameters(Parameters, parameters), { states: CAMPAIGN_STATES, describe }),
      uid,
      time: new Date(nowMs).toISOString(),
      round: 0,
      notes: [...roster.notes, 'the hub has not started this campaign; its conditions tell why'],
    }),
  }
}

function listCurrentNodes({ current }: Campaign, { roster }: NodesRequest): Map<string, NodeFacts> {
  const nodes = indexRoster(roster)
  for (const name of current?.attempt.participants ?? []) if (!nodes.has(name)) nodes.set(name, GONE)
  return nodes
}

function listFormerNodes(
  { rejections, plan }: Campaign,
  { rounds }: NodeResults,
  { roster }: NodesRequest,
): Map<string, NodeFacts> {
  const known = indexRoster(roster)
  const nodes = new Map<string, NodeFacts>()
  for (const { attempt } of rounds)
    for (const name of [...attempt.participants, ...(attempt.askedBefore ?? [])])
      nodes.set(name, known.get(name) ?? GONE)
  // A node that reached maxRefusals is in none of the last rounds.
  for (const name of rejections.byNode.keys()) nodes.set(name, known.get(name) ?? GONE)
  for (const name of getEvaluators(plan)) nodes.set(name, known.get(name) ?? GONE)
  return nodes
}

function describeWork(campaign: Campaign, node: string): Pick<CampaignNode, 'direct' | 'progress'> {
  const { presence } = campaign
  // Steps follow from the number of samples.
  const progress = getNodesGuarantee(campaign.plan) ? undefined : presence.getProgress(node)
  const isCurrent = progress !== undefined && progress.round === findTrainingRound(campaign, node)?.number
  return {
    ...(presence.getZone(node) && presence.get(node).stream !== undefined && { direct: true }),
    ...(isCurrent &&
      progress.totalSteps > 0 && { progress: { steps: progress.steps, totalSteps: progress.totalSteps } }),
  }
}

function describeRejections({ rejections }: Campaign, node: string): Pick<CampaignNode, 'rejections'> {
  const found = rejections.byNode.get(node)
  if (!found) return {}
  const { count, round, reason, message } = found
  return { rejections: { count, round, reason, message } }
}

function indexControllers(campaign: Campaign, nowMs: number): Map<string, EdgeController> {
  const hosts = new Map(campaign.plan.tiers.map(({ name, node }) => [name, node]))
  return new Map(
    buildZoneStates(campaign).map(
      ({ name, connected, lastSeenUnixMs, received, wanted, delivered, ...zone }) => [
        name,
        {
          node: hosts.get(name) ?? '',
          connected,
          lastContact: formatTime(lastSeenUnixMs, nowMs),
          received,
          wanted,
          delivered,
          ...pickProblem(zone),
        },
      ],
    ),
  )
}
