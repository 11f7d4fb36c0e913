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
    'How many nodes serve the new version in this step, including the nodes of earlier steps. Give a number or a percentage, which is rounded up. A percentage refers to all serving nodes or, if the step has a nodeSelector, to those that match it.',
  ),
  nodeSelector: LabelSelector.optional().describe('Serving nodes that the step may use. Default: all.'),
  minReadySeconds: seconds(0, 2592000)
    .default(300)
    .describe('Seconds that the nodes must serve the version before the step ends.'),
  shadowPercent: z
    .int()
    .min(0)
    .max(100)
    .default(0)
    .describe(
      'Percentage of requests that a node also runs on the new version before it switches to that version. These predictions are only compared with those of the served version, and no client gets them. ONNX only.',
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
        'What the gate measures. errorRate: the share of requests that fail. latencyP95Seconds: the 95th percentile of the latency. agreement: the share of predictions that match those of the previous version. accuracy: the share of predictions that are correct, according to the labels that clients send as feedback.',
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
      .describe('How far errorRate may rise, or accuracy fall, from the stable version, such as 0.01.'),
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
        "The steps in which a new version reaches the nodes. If the last step does not cover all nodes, the other nodes wait until you name the version in rollout.promote or rollout.version. The model's first version skips the steps.",
      ),
    gates: z
      .array(Gate)
      .max(METRICS.length)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['metric'] })
      .describe(
        'Checks that a new version must pass in each step. If a gate fails, all nodes roll back. Gates need an ONNX model. A safetensors model has no predictions to measure, so a gate would block its rollout.',
      ),
    maxFailedNodes: countOrPercentage(0)
      .default(0)
      .describe(
        "How many nodes may fail in a step. If more fail, all nodes roll back. Give a number, or a percentage (rounded down) of the step's nodes. A node fails if it cannot load or serve the version, or performs worse than the gates allow. The same limit applies to nodes that disconnect soon after they receive the version. If more of them disconnect, the step waits.",
      ),
    concurrency: countOrPercentage(1)
      .default('100%')
      .describe(
        "How many nodes may download a version at the same time. Give a number, or a percentage (rounded up) of the step's nodes. When nodes catch up with the stable version outside a step, it is a percentage of all serving nodes.",
      ),
    progressDeadlineSeconds: seconds(1, 31536000)
      .default(86400)
      .describe(
        'Seconds after which an unfinished step is reported as stalled. The step still continues if the cause goes away. The clock stops while the rollout is paused or the hub is down. It also stops while nodes wait for one of `windows` to open, for a confirmation, or for `minReadySeconds` to pass.',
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
      .describe('If true, a node switches versions only after someone confirms the switch on that node.'),
    includeSites: z
      .boolean()
      .optional()
      .describe(
        'If true, the Sites that serve the model take part in the steps. A failure at a site can then roll the version back on all nodes. If false, sites get a version once it is stable. Default: false.',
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
    .describe('Lower confidence bound on the share of bad predictions, such as failed or wrong ones.'),
  high: z.number().min(0).max(1).describe('Upper confidence bound on the share of bad predictions.'),
  value: z
    .number()
    .optional()
    .describe(
      'The measured error rate, agreement or accuracy. For latencyP95Seconds, the share of requests within the limit.',
    ),
  limit: z.string().max(128).optional().describe('The limit that `value` must meet.'),
  count: z
    .int()
    .min(0)
    .optional()
    .describe('Number of predictions that the gate has measured, rounded down to three significant digits.'),
})

const StepNode = z.object({
  name: z.string().max(253).describe('Name of the node.'),
  state: z.string().max(16).describe('Failed, Disconnected, Held, Pending or Serving.'),
})

export const RolloutStatus = z
  .object({
    stableVersion: z.int().min(1).optional().describe('Version on the nodes that no step has reached.'),
    candidateVersion: z.int().min(1).optional().describe('Version being rolled out.'),
    step: z.string().max(16).optional().describe('STEP column: the current step, such as 1/3.'),
    stepStartedAt: z.iso.datetime().optional().describe('When the step began.'),
    stepNodeCount: z.int().min(0).optional().describe('Number of nodes in this step and all earlier ones.'),
    stepNodes: z
      .array(StepNode)
      .max(50)
      .optional()
      .describe('Up to 50 nodes of the current step. Those that need attention come first.'),
    previousVersion: z
      .int()
      .min(1)
      .optional()
      .describe('Version that the fleet rolls back to if the stable one is rejected.'),
    waitingVersions: z
      .array(z.int().min(1))
      .max(20)
      .optional()
      .describe('New versions that a pin, pause or other rollout holds up. Only the newest will roll out.'),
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
      'A rejected version, and why it was rejected. If the condition `RolledOut` is about a rejected version, this is the same version. Otherwise it is the most recently rejected one.',
    ),
    gates: z.array(GateStatus).max(METRICS.length).optional().describe('Gate results for the candidate.'),
    heldNodes: z.int().min(0).describe('Nodes kept at their version by a hold label or local override.'),
  })
  .describe('Progress of the rollout. Set only with spec.rollout.')
