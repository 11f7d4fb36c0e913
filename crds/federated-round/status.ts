// The status of a FederatedRound. Lists of rounds and nodes are bounded; the CampaignRecord has the history.
import * as z from 'zod'
import { CoverageColumn } from '../common/coverage-fields.ts'
import { Attention, CampaignDetails, ParticipantDetails } from '../problems/details.ts'
import { ComparisonStatus } from './comparison.ts'
import { DataStatus } from './data-status.ts'
import { ATOMIC, ObservedGeneration, withDetails } from '../common/kubernetes.ts'
import { StatusRound } from '../round-summary/stored.ts'
import { Late } from '../round-summary/summary.ts'
import { PrivacyStatus } from './privacy-status.ts'
import { BestStatus, EvaluationStatus, HeldOutChangedIn, InitialStatus, Outliers } from './results.ts'
import { StatisticsStatus } from './statistics.ts'
import { SurveyStatus } from './survey.ts'
import { RejectionsStatus } from './rejections.ts'
import { EvaluatorsStatus } from './evaluators.ts'
import { Settings } from './settings-status.ts'

const AttentionNeeded = z.object({
  node: z.string().max(253).describe('Name of the node.'),
  reason: z
    .string()
    .max(64)
    .describe('Why the node needs attention, in CamelCase; docs/reference/api.md lists the reasons.'),
  message: z.string().max(512).describe('Human-readable details.'),
  details: ParticipantDetails.optional().describe('The facts of the message, in machine-readable form.'),
})

const RejectedUpdate = z.object({
  round: z.int().min(1).describe('Round of the update.'),
  node: z.string().max(253).describe('Name of the node.'),
  acceptedDigest: z.string().max(80).describe('SHA-256 of the accepted update.'),
  refusedDigest: z.string().max(80).describe('SHA-256 of the rejected update.'),
})

/** Maximum number of edge controllers per campaign. Nodes in any additional zones connect directly to the hub. */
export const MAX_ZONES = 100

const ZoneStatus = z.object({
  zone: z.string().max(63).describe('Zone name: the value of the node label.'),
  state: z
    .string()
    .max(64)
    .describe('State of the edge controller, in CamelCase; docs/reference/api.md lists the states.'),
  node: z.string().max(253).describe('Node that runs the controller; empty if there is none.'),
  pod: z.string().max(253).describe("The controller's pod; empty if there is none."),
  podUid: z
    .string()
    .max(64)
    .optional()
    .describe("UID of the controller's pod. Set once the pod exists, and cleared when the campaign ends."),
  epoch: z
    .int()
    .min(0)
    .describe('Number of edge controllers that this zone has had. Only the newest one is used.'),
  placedAt: z.iso.datetime().optional().describe("When the zone's latest controller was placed."),
  received: z.int().min(0).describe('Updates that the controller has accepted in the current round.'),
  wanted: z.int().min(0).describe('Nodes of the zone selected for the current round.'),
  message: z.string().max(512).optional().describe('Human-readable details of a problem.'),
})

const TrainedOn = z.object({
  device: z.string().max(16).describe('CPU or GPU.'),
  reason: z
    .string()
    .max(63)
    .describe(
      "Why the nodes use this accelerator. Requested: training.device names it. Faster: it won the node's benchmark. NoGpu: the pod has no GPU. GpuFailed: the GPU fails with this model.",
    ),
  count: z.int().min(1).describe('Number of nodes that use this accelerator for this reason.'),
  nodes: z.array(z.string().max(253)).max(50).describe('The first 50 of these nodes, by name.'),
  message: z
    .string()
    .max(512)
    .describe(
      'Details from the first node in `nodes`: why it cannot use a GPU, or how long a training step takes on its GPU and CPU. Also lists the ONNX operators that fall back to the CPU.',
    ),
})

export const FederatedRoundStatus = z
  .object({
    observedGeneration: ObservedGeneration,
    observedUid: z
      .string()
      .max(64)
      .optional()
      .describe(
        'UID of the FederatedRound that this status was written for. After a restore from a backup, it differs from metadata.uid.',
      ),
    restarted: z
      .string()
      .max(256)
      .optional()
      .describe('Why the campaign restarted from round 1. Set only after a restore from a backup.'),
    task: z.string().max(32).optional().describe('spec.task.type. Omitted for Training.'),
    phase: z.string().max(32).optional().describe('One-word summary of the conditions.'),
    attention: Attention,
    settings: Settings.optional(),
    round: z.int().min(0).optional().describe('Current or last round; 0 before the first.'),
    rounds: z.int().min(0).optional().describe('spec.rounds, for the ROUND column.'),
    roundProgress: z.string().max(32).optional().describe('ROUND column: current and total rounds.'),
    updates: z
      .object({
        received: z.int().min(0).describe('Updates accepted in the current round.'),
        wanted: z
          .int()
          .min(0)
          .describe(
            'Number of updates that the current round expects, normally one per selected node. With overProvision, it expects perRound updates. With FedBuff, it expects bufferSize updates.',
          ),
        late: Late,
      })
      .optional()
      .describe('Updates of the current round.'),
    updatesProgress: z.string().max(32).optional().describe('UPDATES column: updates received/expected.'),
    attempt: z.int().min(0).optional().describe("Number of the round's current attempt, from 1."),
    waitingSince: z.iso
      .datetime()
      .optional()
      .describe('When the campaign began to wait for its model or for nodes. Omitted if it is not waiting.'),
    waitedSeconds: z
      .int()
      .min(0)
      .optional()
      .describe(
        'Seconds of spec.startDeadlineSeconds that were used up before the time in waitingSince. Waiting for a time window, a data allowance or battery charge does not count.',
      ),
    nextStart: z.iso
      .datetime()
      .optional()
      .describe(
        "The earliest time at which the next round can start. Set only while the campaign waits for a time window or for a node's daily data allowance.",
      ),
    roundDeadline: z.iso.datetime().optional().describe('Deadline of the current round.'),
    metric: z
      .string()
      .max(32)
      .optional()
      .describe(
        'METRIC column: the metric of the last finished round. If the campaign published an earlier round instead, such as the best one, the column shows the metric of that round.',
      ),
    metricName: z.string().max(63).optional().describe('Name of the metric in the METRIC column.'),
    metricCoverage: CoverageColumn,
    modelVersion: z
      .string()
      .max(16)
      .optional()
      .describe('MODEL column: last version published by this campaign.'),
    publishedRound: z.int().min(1).optional().describe('Round that modelVersion was made from.'),
    baseVersion: z
      .int()
      .min(0)
      .optional()
      .describe('Version of the EdgeModel that the campaign started from, or that it evaluates.'),
    history: z
      .array(StatusRound)
      .max(10)
      .optional()
      .describe('The last finished rounds, newest first; the CampaignRecord has older ones.'),
    record: z
      .string()
      .max(253)
      .optional()
      .describe('Name of the CampaignRecord. Set once the campaign has ended and the record is final.'),
    finalSpec: z
      .record(z.string().max(64), z.string().max(16))
      .meta({ maxProperties: 64, ...ATOMIC })
      .optional()
      .describe(
        'Maps each field of the spec to a hash of the value that it had when the campaign ended. The operator uses the hashes to detect later edits.',
      ),
    privacy: PrivacyStatus.optional(),
    evaluation: EvaluationStatus.optional(),
    evaluators: EvaluatorsStatus.optional(),
    initial: InitialStatus.optional(),
    comparison: ComparisonStatus.optional(),
    best: BestStatus.optional(),
    heldOutChangedIn: HeldOutChangedIn.optional(),
    statistics: StatisticsStatus.optional(),
    outliers: Outliers.optional(),
    participants: z
      .array(AttentionNeeded)
      .max(50)
      .optional()
      .describe(
        'Nodes that need attention, each with a reason. The list covers nodes that are not eligible, and participants of the current round that have a problem.',
      ),
    excluded: z
      .record(z.string().max(64), z.int().min(1))
      .meta({ maxProperties: 8 })
      .optional()
      .describe(
        'Maps each reason for leaving nodes out of rounds to the number of such nodes. The reasons are TooSlow, DataAllowanceUsed, LowCharge, OutsideWindow, TooManyRefusals, AwaitingApproval, SiteRefused and ReleaseTooOld.',
      ),
    survey: SurveyStatus.optional(),
    data: DataStatus.optional(),
    trainedOn: z
      .array(TrainedOn)
      .max(8)
      .optional()
      .describe('Accelerators that nodes used in recent rounds. Set only if training.device is GPU or Auto.'),
    zonesProgress: z
      .string()
      .max(32)
      .optional()
      .describe(
        'ZONES column: 2/3 means that 3 zones have eligible nodes, and that 2 of them have an edge controller that accepts updates.',
      ),
    tiers: z
      .array(ZoneStatus)
      .max(MAX_ZONES)
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['zone'] })
      .optional()
      .describe('Zones and their edge controllers. Omitted if spec.hierarchy is Flat.'),
    rejections: RejectionsStatus.optional(),
    refusedUpdates: z
      .array(RejectedUpdate)
      .max(10)
      .optional()
      .describe(
        'Updates that the hub refused because it had already accepted a different update from the same node for that round. The newest comes first. A node is listed at most once per round.',
      ),
    conditions: withDetails(CampaignDetails)
      .optional()
      .describe('Conditions; docs/reference/api.md lists the types and reasons.'),
  })
  .describe('Observed state.')
export type FederatedRoundStatus = z.output<typeof FederatedRoundStatus>
