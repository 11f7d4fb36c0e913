// spec.rollout and status.rollout of an EdgeModel. The hub parses the operator's requests with this schema too.
import * as z from 'zod'
import { TimeWindow } from '../common/time-window.ts'
import { LabelSelector } from '../common/kubernetes.ts'
import { Rejection } from '../problems/details.ts'
import { CONTRADICTIONS, REQUESTS } from './rollout-requests.ts'
import { rule, seconds, validations } from '../common/rules.ts'

const MAX_NODES = 100_000

/** A node count or percentage. A CEL rule that matches a pattern inside a list would exceed the cost budget. */
const countOrPercentage = (minimum: 0 | 1) => {
  const percentage = minimum === 0 ? /^([0-9]|[1-9][0-9]|100)%$/ : /^([1-9][0-9]?|100)%$/
  return z
    .union([z.int().min(minimum).max(MAX_NODES), z.string().max(4).regex(percentage)])
    .meta({ 'x-kubernetes-int-or-string': true, minimum, maximum: MAX_NODES, pattern: percentage.source })
}

const Step = z.object({
  nodes: countOrPercentage(1).describe(
    'Nodes that serve the version in this step, including earlier steps: a number, or a percentage (rounded up) of the serving nodes, or of those matching nodeSelector.',
  ),
  nodeSelector: LabelSelector.optional().describe('Serving nodes eligible for this step. If unset, all.'),
  minReadySeconds: seconds(0, 2592000)
    .default(300)
    .describe('Seconds that the nodes must serve the version before the step ends.'),
  shadowPercent: z
    .int()
    .min(0)
    .max(100)
    .default(0)
    .describe(
      'Percentage of requests that a node mirrors to the new version before switching. Shadow predictions are only compared with the served ones, never returned. ONNX only.',
    ),
})

/** For each metric, the fields that may set its limit. */
const LIMITS = {
  errorRate: ['atMost', 'worseByAtMost'],
  latencyP95Seconds: ['atMost'],
  agreement: ['atLeast'],
  accuracy: ['atLeast', 'worseByAtMost'],
} as const
type Metric = keyof typeof LIMITS
const METRICS = Object.keys(LIMITS) as Metric[]

const gateLimitRule = (metric: Metric) => {
  const limits: readonly string[] = LIMITS[metric]
  const given = ['atMost', 'atLeast', 'worseByAtMost'].map((limit) =>
    limits.includes(limit) ? `(has(self.${limit}) ? 1 : 0)` : `(has(self.${limit}) ? 2 : 0)`,
  )
  return rule(
    `self.metric != '${metric}' || ${given.join(' + ')} == 1`,
    `a gate on ${metric} requires ${limits.join(' or ')}, and no other limit`,
    { fieldPath: '.metric', value: 'self.metric' },
  )
}

const share = z.number().gt(0).lt(1)

const Gate = z
  .object({
    metric: z
      .enum(METRICS)
      .describe(
        'errorRate: share of failed requests. latencyP95Seconds: 95th percentile latency. agreement: share of predictions that match the previous version. accuracy: share of correct predictions, based on delayed labels.',
      ),
    atMost: z
      .number()
      .gt(0)
      .max(3600)
      .optional()
      .describe('Upper limit of errorRate (a share such as 0.01) or latencyP95Seconds.'),
    atLeast: share.optional().describe('Lower limit of agreement or accuracy, as a share such as 0.95.'),
    worseByAtMost: share
      .optional()
      .describe('Allowed regression of errorRate or accuracy from the previous version, as a share.'),
  })
  .meta(
    validations(
      ...METRICS.map(gateLimitRule),
      rule(
        "self.metric != 'errorRate' || !has(self.atMost) || self.atMost < 1.0",
        'for errorRate, must be a share below 1, such as 0.01 for 1 %',
        { fieldPath: '.atMost' },
      ),
    ),
  )
export type Gate = z.output<typeof Gate>

const AT_ONCE = { nodes: '100%', minReadySeconds: 0, shadowPercent: 0 }

export const Rollout = z
  .object({
    paused: z
      .boolean()
      .default(false)
      .describe('If true, no more nodes switch to a new version. Failed versions are still rolled back.'),
    version: z
      .int()
      .min(1)
      .optional()
      .describe(
        'Pins all serving nodes to this version, bypassing steps and gates. If unset, the newest version goes through the steps.',
      ),
    ...REQUESTS,
    steps: z
      .array(Step)
      .min(1)
      .max(8)
      .default([AT_ONCE])
      .describe(
        'Rollout steps. If the last step does not cover all nodes, the rest wait until `promote` or `version` names the version. The first version goes to all nodes at once.',
      ),
    gates: z
      .array(Gate)
      .max(METRICS.length)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['metric'] })
      .describe(
        'Checks that the version must pass in each step. A failure rolls back all nodes. Gates need an ONNX model, and block the rollout of a safetensors model.',
      ),
    maxFailedNodes: countOrPercentage(0)
      .default(0)
      .describe(
        'Failed nodes tolerated in a step before all nodes roll back: a number, or a percentage (rounded down) of the target nodes. A node fails if it cannot load or serve the version, or performs worse than the gates allow. A step also tolerates this many nodes that disconnect soon after they receive the version.',
      ),
    concurrency: countOrPercentage(1)
      .default('100%')
      .describe(
        'Maximum nodes downloading the version at once: a number, or a percentage (rounded up) of the target nodes.',
      ),
    progressDeadlineSeconds: seconds(1, 31536000)
      .default(86400)
      .describe(
        'Seconds until an unfinished step is reported as stalled. A stalled step still continues if results arrive. Pauses, windows, confirmations, soak times and outages of the hub do not count.',
      ),
    windows: z
      .array(TimeWindow)
      .max(8)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'atomic' })
      .describe('When nodes may switch versions; downloads may happen earlier. If unset, at any time.'),
    requireConfirmation: z
      .boolean()
      .default(false)
      .describe('If true, each node switches only after local confirmation.'),
    includeSites: z
      .boolean()
      .optional()
      .describe(
        'If true, serving Sites take part in the steps, and their reports can reject a version for all nodes. Otherwise they get a version once it is stable. Default: false.',
      ),
  })
  .meta(validations(...CONTRADICTIONS))
  .describe('Rollout strategy for new versions. If unset, all serving nodes update at once.')
export type Rollout = z.output<typeof Rollout>

const GateStatus = z.object({
  metric: z.string().max(32).describe('Metric of the gate.'),
  verdict: z.string().max(16).describe('Passed, Failed or Undecided.'),
  low: z
    .number()
    .min(0)
    .max(1)
    .describe('Lower confidence bound on the share of bad responses: failed, slow, disagreeing or wrong.'),
  high: z.number().min(0).max(1).describe('Upper confidence bound on the share of bad responses.'),
  value: z
    .number()
    .optional()
    .describe(
      'The measured error rate, agreement or accuracy. For latencyP95Seconds, the share of requests within the limit.',
    ),
  limit: z.string().max(128).optional().describe('The limit that the value must meet.'),
  count: z.int().min(0).optional().describe('Requests or samples counted, rounded down to three digits.'),
})

const StepNode = z.object({
  name: z.string().max(253).describe('Name of the node.'),
  state: z.string().max(16).describe('Failed, Disconnected, Held, Pending or Serving.'),
})

export const RolloutStatus = z
  .object({
    stableVersion: z.int().min(1).optional().describe('Version of the nodes that no step has reached.'),
    candidateVersion: z.int().min(1).optional().describe('Version being rolled out.'),
    step: z.string().max(16).optional().describe('STEP column: current and total steps.'),
    stepStartedAt: z.iso.datetime().optional().describe('When the step began.'),
    stepNodeCount: z.int().min(0).optional().describe('Nodes in the current step, including earlier steps.'),
    stepNodes: z
      .array(StepNode)
      .max(50)
      .optional()
      .describe('Up to 50 nodes of the step, those that need attention first.'),
    previousVersion: z
      .int()
      .min(1)
      .optional()
      .describe('Version that the fleet rolls back to if the stable one is rejected.'),
    waitingVersions: z
      .array(z.int().min(1))
      .max(20)
      .optional()
      .describe('Versions queued behind a pin, a pause or another rollout. Only the newest will start.'),
    warnings: z
      .array(z.string().max(512))
      .max(20)
      .optional()
      .describe('Fields of spec.rollout that have no effect, and why.'),
    specPending: z
      .boolean()
      .optional()
      .describe('True until the hub has evaluated the current spec.rollout.'),
    refusedVersions: z
      .array(z.int().min(1))
      .max(20)
      .optional()
      .describe('The newest 20 rejected and aborted versions.'),
    lastRejection: z
      .string()
      .max(1024)
      .optional()
      .describe('Reason for the last rejection or abort. Kept while later versions roll out.'),
    rejection: Rejection.optional().describe(
      'The rejection that the condition RolledOut reports, or else the last one.',
    ),
    gates: z.array(GateStatus).max(METRICS.length).optional().describe('Gate results for the candidate.'),
    heldNodes: z.int().min(0).describe('Serving nodes that are held at their current version.'),
  })
  .describe('Progress of the rollout. Set only with spec.rollout.')
