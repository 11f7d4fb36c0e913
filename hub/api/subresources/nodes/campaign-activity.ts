// Decides what a node is doing in a campaign, and what is wrong with it.
import { describeProblem, MAX_NODE_MESSAGE, toApiCause } from '#crds/problems/nodes/describe.ts'
import { getPlanType } from '#federation/campaign-types.ts'
import { getAnswers } from '#federation/coordinator/campaign/answers.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { findColumnMismatches } from '#federation/coordinator/nodes/column-mismatch.ts'
import { awaitsScore } from '#federation/coordinator/campaign/awaited-scores.ts'
import { findTrainingRound } from '#federation/coordinator/placement.ts'
import type { NodeCause, NodeFacts } from '#federation/wire/node-roster.ts'
import { describeLoss } from '#federation/wire/reports/data-report.ts'
import { describeRejections } from '#federation/wire/reports/rejections.ts'
import { listOutliers } from '../../../campaigns/results/round-outliers.ts'
import type { NodeResults } from './campaign-results.ts'
import { type Connection, diagnoseConnection } from './connection.ts'
import type { ListedState } from './page.ts'

type Warning = Pick<ListedState, 'reason' | 'message'>

export const TRAINING_POD = 'the training pod'

const getFailure = (
  round: Round | undefined,
  node: string,
): { reason: string; message: string } | undefined =>
  round?.getFailure(node) ?? round?.scores.records.get(node)?.failure

export class CampaignActivity {
  readonly #campaign: Campaign
  /** `Campaign.current` searches all rounds. */
  readonly #current: Round | undefined
  readonly #results: NodeResults
  readonly #otherColumns: ReadonlySet<string>
  readonly #outliers: ReadonlyMap<string, string>

  constructor(campaign: Campaign, results: NodeResults) {
    this.#campaign = campaign
    this.#current = campaign.current
    this.#results = results
    this.#otherColumns = findColumnMismatches(campaign.rounds.values())
    this.#outliers = new Map(listOutliers(campaign)?.nodes.map(({ node, message }) => [node, message]))
  }

  getConnection(node: string): Connection {
    const { presence } = this.#campaign
    const reportedMs = presence.getReportedState(node)?.lastSeenUnixMs ?? 0
    return {
      isConnected: presence.isConnected(node),
      lastSeenMs: Math.max(presence.get(node).lastSeenMs, reportedMs),
    }
  }

  /** Whether the hub or the node's edge controller has its update or its response for the current round. */
  hasUploaded(node: string): boolean {
    const current = this.#current
    if (!current) return false
    return getAnswers(this.#campaign, current).has(node) || this.#isWithController(node, current.number)
  }

  diagnoseEnded(node: string): ListedState {
    return this.#findFailure(node) ?? { state: 'Finished', ...this.#findWarning(node) }
  }

  diagnose(node: string, facts: NodeFacts, nowMs: number): ListedState {
    const cause = diagnoseConnection(TRAINING_POD, facts, this.getConnection(node), nowMs)
    // A failure is history once the node is cut off.
    if (cause?.state === 'Unreachable') return this.#explainUnreachable(node, cause)
    const failure = this.#findFailure(node)
    // The pod's status tells more than its report, for example that a crashed trainer ran out of memory.
    if (failure && cause?.state !== 'Failed') return failure
    if (!cause) return { state: this.#getActivity(node), ...this.#findWarning(node) }
    return cause.state === 'Idle' && !cause.reason ? this.#diagnoseWithoutPod(node) : cause
  }

  #diagnoseWithoutPod(node: string): ListedState {
    const current = this.#current
    if (this.hasUploaded(node)) return { state: 'Uploaded' }
    if (!current?.isChosen(node) || !current.isCollecting()) return { state: 'Idle' }
    return toApiCause('Pending', { reason: 'PodPending', pod: undefined })
  }

  #explainUnreachable(node: string, cause: NodeCause): ListedState {
    const { presence } = this.#campaign
    const zone = presence.getZone(node)
    const wasConnected = presence.getReportedState(node)?.connected === true
    if (!zone || !wasConnected || cause.reason !== 'NotConnected') return cause
    const message = `the edge controller of zone ${zone.name} is not connected to the hub; the node may still be training`
    return { state: 'Unreachable', reason: 'ControllerUnreachable', message }
  }

  #findFailure(node: string): ListedState | undefined {
    const failure = getFailure(this.#current, node)
    return (
      failure && {
        state: 'Failed',
        reason: failure.reason,
        message: failure.message.slice(0, MAX_NODE_MESSAGE),
      }
    )
  }

  #getActivity(node: string): string {
    const current = this.#current
    if (!current) return 'Idle'
    if (this.#isEvaluating(node, current)) return 'Evaluating'
    const training = findTrainingRound(this.#campaign, node)
    if (training && !this.#isWithController(node, training.number)) return 'Training'
    return this.hasUploaded(node) ? 'Uploaded' : 'Idle'
  }

  /** Includes a survey and a task, in which a node also reads its data without training. */
  #isEvaluating(node: string, round: Round): boolean {
    if (round.closed) return false
    if (awaitsScore(this.#campaign, round, node)) return true
    if (!round.isCollecting()) return round.awaitsEvaluation(node)
    const isReading = round.attempt.surveys ?? !getPlanType(this.#campaign.plan).hasUpdates
    return isReading && round.isChosen(node) && !round.evaluations.has(node)
  }

  #isWithController(node: string, round: number): boolean {
    const reported = this.#campaign.presence.getReportedState(node)
    return reported?.round === round && reported.updateAccepted
  }

  #findWarning(node: string): Warning | undefined {
    const earlier = this.#findEarlierFailure(node)
    if (earlier) return earlier
    if (this.#otherColumns.has(node)) return describeProblem({ reason: 'ColumnsDiffer' }, 'Api')
    const outlier = this.#outliers.get(node)
    if (outlier !== undefined) return { reason: 'Outlier', message: outlier }
    const data = this.#results.findData(node)
    const loss = data && Object.keys(data.skipped).length > 0 ? describeLoss(data) : undefined
    return loss === undefined ? this.#findRejections(node) : { reason: 'DataDropped', message: loss }
  }

  /** A hostile node reports no failure when its update is rejected. */
  #findRejections(node: string): Warning | undefined {
    const found = this.#campaign.rejections.byNode.get(node)
    return found && { reason: 'UpdateRefused', message: describeRejections(found) }
  }

  /** Without this, a node that fails in every round would look healthy at the start of each. */
  #findEarlierFailure(node: string): Warning | undefined {
    const [, previous] = this.#results.rounds
    const failure = getFailure(previous, node)
    if (!previous || !failure || this.hasUploaded(node) || this.#current?.scores.records.has(node))
      return undefined
    const message = `in round ${previous.number}: ${failure.message}`.slice(0, MAX_NODE_MESSAGE)
    return { reason: failure.reason, message }
  }
}
