// The facts of a problem that programs decide by. The message states the same facts, so they reveal nothing more.
import * as z from 'zod'

export const MAX_NAMED_NODES = 3

const DisconnectedDetails = z.object({
  nodes: z.array(z.string().max(253)).max(MAX_NAMED_NODES).describe('The first nodes, by name.'),
  count: z.int().describe('Number of disconnected nodes.'),
  until: z.iso.datetime().describe('When the round stops waiting for them.'),
  areNeeded: z.boolean().describe('Whether the quorum is out of reach without them.'),
})
export type DisconnectedDetails = z.infer<typeof DisconnectedDetails>

export const MAX_ATTENTION = 120
export const Attention = z
  .string()
  .max(MAX_ATTENTION)
  .optional()
  .describe(
    'ATTENTION column: the most important problem, in a few words for people. Omitted if all is well.',
  )

const Cause = z.string().max(64).optional()

export const ModelDetails = z.object({
  scores: z
    .object({
      metric: z.string().max(63).describe('Name of the metric.'),
      value: z.number().describe('Score of the result.'),
      base: z.number().describe('Score of the version that the campaign started from.'),
      baseVersion: z.int().describe('That version.'),
    })
    .optional()
    .describe('The scores for which a result was not published.'),
})

export const CampaignDetails = z.object({
  ...ModelDetails.shape,
  cause: Cause.describe("The EdgeModel's reason, or the reason of the wait that timed out."),
  node: z.string().max(253).optional().describe('The first node that the message blames.'),
  matchingNodes: z.int().optional().describe('Nodes that the selectors match.'),
  receivedUpdates: z.int().optional().describe('Updates that the failed attempt received.'),
  requiredUpdates: z.int().optional().describe('Updates that a round needs.'),
  disconnected: DisconnectedDetails.optional().describe(
    'Disconnected nodes that the open round or the deletion waits for.',
  ),
})

export const ProfileDetails = z.object({
  datasets: z.array(z.string().max(253)).max(3).optional().describe('Data sets that have the problem.'),
})

export const ParticipantDetails = z.object({
  cause: Cause.describe('Why the pod or its trainer fails, such as ImagePullBackOff.'),
  isOffline: z.boolean().optional().describe('True if the node is not Ready; false if unschedulable.'),
  isSite: z.boolean().optional().describe('Whether the node is a Site, which has no pods.'),
  hasTrainerLog: z.boolean().optional().describe("True if the container trainer's log has the details."),
})
export type ParticipantDetails = z.infer<typeof ParticipantDetails>

export type ProblemDetails = z.infer<typeof CampaignDetails> & z.infer<typeof ProfileDetails>

export const Rejection = z.object({
  version: z.int().describe('The rejected version.'),
  reason: z
    .string()
    .max(63)
    .describe(
      'Why the version was rejected. GateFailed: it failed a gate. NodesFailed: more nodes failed than `maxFailedNodes` allows. Aborted: `spec.rollout.abort` named it. Rejected: `spec.rollout.reject` listed it. Restored: it was rejected before the hub was restored, and the original reason is lost. Restored is also the reason for a lost version that `spec.recovery.skipVersions` lists.',
    ),
  gate: z.string().max(63).optional().describe('Metric of the failed gate.'),
})
export type Rejection = z.infer<typeof Rejection>
