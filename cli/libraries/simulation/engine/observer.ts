// Shows a simulated campaign as a cluster would: its object, record, events and nodes. It only reads, so a campaign
// has the same results with and without it.
import { buildRecord } from '#crds/campaign-record/build.ts'
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { getRecordName } from '#crds/campaign-record/identity.ts'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import type { CampaignNodePage } from '#federation/wire/node-pages.ts'
import { listCampaignNodes } from '#hub/api/subresources/nodes/campaign-nodes.ts'
import { readProgress } from '#operator/campaign-record/progress.ts'
import type { Event } from '#operator/kube/resources.ts'
import type { ObjectMeta } from '#operator/kube/types.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { hasEnded } from '#operator/runtime/views.ts'
import type { SimulatedHub } from './hub.ts'
import type { EventList } from './kube-events.ts'
import type { SimulatedOperator } from './operator.ts'
import type { FinishedRound } from './simulation-run.ts'

export interface Observation {
  readonly campaign: FederatedRoundResource
  /** Absent before the end of round 1. */
  readonly record: { metadata: ObjectMeta; spec: CampaignRecordSpec } | undefined
  /** Virtual time. */
  readonly now: () => number
  readonly listEvents: () => Event[]
  /** Takes the parameters of the `nodes` subresource. */
  readonly listNodes: (parameters: Record<string, string>) => CampaignNodePage
}

export interface ObserverParts {
  readonly hub: SimulatedHub
  readonly operator: SimulatedOperator
  readonly events: EventList
  /** Grows as the campaign proceeds. */
  readonly rounds: readonly FinishedRound[]
  readonly classNames: readonly string[] | undefined
  readonly now: () => number
}

/** Returns a function to call with each new status. */
export function createObserver(
  { hub, operator, events, rounds, classNames, now }: ObserverParts,
  onObservation: (observation: Observation) => void,
): (campaign: FederatedRoundResource) => Promise<void> {
  let spec: CampaignRecordSpec | undefined
  return async (campaign) => {
    const { uid = '', namespace = '' } = campaign.metadata
    const recorded = spec?.roundCounts.finished ?? 0
    if (rounds.length > recorded || hasEnded(campaign)) {
      const progress = await readProgress(hub.client, {
        uid,
        namespace,
        nowMs: now(),
        classNames,
        previous: spec,
      })
      const logged = progress.rounds.map((round) => withTraffic(round, rounds))
      spec = buildRecord(campaign, { ...progress, rounds: logged }, spec)
    }
    onObservation({
      campaign,
      record: spec && { metadata: { namespace, name: getRecordName(campaign) }, spec },
      now,
      listEvents: () => events.all(),
      listNodes: (parameters) =>
        listCampaignNodes(hub.campaign(), {
          uid,
          namespace,
          roster: operator.roster(campaign),
          nowMs: now(),
        }).getPage(parameters),
    })
  }
}

/** Virtual devices bypass the hub's HTTP server, which would count the bytes. These are the figures of `--csv`. */
function withTraffic(logged: LoggedRound, rounds: readonly FinishedRound[]): LoggedRound {
  const { sentBytes = 0, fetchedBytes = 0 } = rounds[logged.round - 1] ?? {}
  const before = rounds[logged.round - 2] ?? { sentBytes: 0, fetchedBytes: 0 }
  return {
    ...logged,
    bytesUp: sentBytes - before.sentBytes,
    bytesDown: fetchedBytes - before.fetchedBytes,
    totalBytesUp: sentBytes,
    totalBytesDown: fetchedBytes,
  }
}
