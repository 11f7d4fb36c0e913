// FederatedRound: a training campaign for one EdgeModel. Defines its type, defaults and CEL rules.
import { z } from 'zod'
import { listLosses } from '#training/configuration.ts'
import { Aggregation, aggregationRules } from './aggregation.ts'
import { Hierarchy, hierarchyRules } from './hierarchy.ts'
import { LateUpdates, lateUpdatesRules } from './late-updates.ts'
import { LabelSelector, ObjectName, ResourceRequirements, Toleration } from '../common/kubernetes.ts'
import { Personalization } from './personalization.ts'
import { immutable, celList, rule, seconds, validations } from '../common/rules.ts'
import { Survey } from './survey.ts'
import { Evaluation, Training } from './training.ts'
import { Transfer } from './transfer.ts'

const ModelRef = z
  .object({ name: ObjectName.describe('Name of the EdgeModel.') })
  .describe('The EdgeModel to train, in the same namespace. Immutable.')

const Participants = z
  .object({
    profiles: z
      .array(ObjectName)
      .min(1)
      .max(32)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe(
        'DeviceProfiles in the same namespace whose nodes may participate. They define where the data set is.',
      ),
    nodeSelector: LabelSelector.optional().describe('Further restricts the nodes of the profiles.'),
    perRound: z
      .int()
      .min(1)
      .max(10000)
      .optional()
      .describe(
        'Maximum nodes per round, sampled again each round; with FedBuff, maximum concurrent nodes. Default: every matching Ready node.',
      ),
  })
  .describe('Selects the participating nodes.')

const Completion = z
  .object({
    minUpdates: z
      .int()
      .min(1)
      .max(10000)
      .default(1)
      .describe(
        'Quorum: accepted updates required by the deadline for a round to count. A round also needs this many eligible nodes to start.',
      ),
    deadlineSeconds: seconds(1, 604800)
      .default(600)
      .describe(
        'Seconds from the start of a round or attempt until it closes with the updates received so far.',
      ),
    maxAttempts: z
      .int()
      .min(1)
      .max(100)
      .default(3)
      .describe(
        'Total attempts per round before the campaign fails with QuorumNotReached. Accepted updates carry over; one extra attempt is made if the quorum was reached after the last one.',
      ),
  })
  .prefault({})
  .describe('When a round is complete.')

const Until = z
  .object({
    metric: z
      .enum(['loss', 'accuracy', 'meanAbsoluteError', 'meanSquaredError'])
      .describe(
        'Evaluation metric, weighted by held-out samples. accuracy applies to the cross-entropy losses, the error metrics to MeanSquaredError and Huber.',
      ),
    atLeast: z
      .number()
      .optional()
      .describe('Stop after the first round whose metric is at least this value.'),
    atMost: z.number().optional().describe('Stop after the first round whose metric is at most this value.'),
  })
  .meta(
    validations(
      rule('has(self.atLeast) != has(self.atMost)', 'until must set exactly one of atLeast and atMost'),
    ),
  )
  .describe('Stops the campaign early when a metric reaches its target.')

const PodTemplate = z
  .object({
    resources: ResourceRequirements.prefault({
      requests: { cpu: '250m', memory: '256Mi' },
      limits: { memory: '1Gi' },
    }).describe('Resources of the training container.'),
    tolerations: z
      .array(Toleration)
      .max(32)
      .default([{ key: 'node-role.kubernetes.io/edge', operator: 'Exists' }])
      .describe(
        'Tolerations of the training pods. The operator adds those for unreachable and not-ready nodes.',
      ),
    imagePullSecrets: z
      .array(z.object({ name: ObjectName.describe('Name of the Secret.') }))
      .max(16)
      .optional()
      .describe("Image pull Secrets in the FederatedRound's namespace."),
    runtimeClassName: ObjectName.optional().describe(
      "RuntimeClass of the training pods, for example to expose the GPU driver. Defaults to the node's runtime.",
    ),
    priorityClassName: ObjectName.optional().describe(
      "PriorityClass of the training pods. If unset, the cluster's default applies.",
    ),
  })
  .prefault({})
  .describe('Settings of the training pods. Changes apply only to new pods.')

/** Baseline memory of a training pod: Node.js, ONNX Runtime and the downloaded parameters. */
const PROCESS_MEMORY = '192Mi'
const trainingLimit = 'string(self.training.memoryLimit)'
const podLimit = "string(self.template.resources.limits['memory'])"
const limitsGiven =
  "has(self.training.memoryLimit) && has(self.template.resources.limits) && 'memory' in self.template.resources.limits && " +
  `isQuantity(${trainingLimit}) && isQuantity(${podLimit})`

export const FederatedRoundSpec = z
  .object({
    modelRef: ModelRef,
    dataset: ObjectName.describe('Name of the data set in the DeviceProfiles. Immutable.'),
    rounds: z.int().min(1).max(100000).describe('Number of rounds. May be changed while the campaign runs.'),
    suspend: z
      .boolean()
      .default(false)
      .describe(
        'If true, no new round starts and the training pods are deleted after the current one. Accepted updates are kept.',
      ),
    participants: Participants,
    completion: Completion,
    startDeadlineSeconds: seconds(1, 2592000)
      .default(3600)
      .describe(
        'Seconds that a round may wait for enough eligible nodes before the campaign fails with StartDeadlineExceeded.',
      ),
    activeDeadlineSeconds: seconds(1, 31536000)
      .optional()
      .describe('Seconds from creation until the campaign fails with DeadlineExceeded. Unlimited if unset.'),
    maxOfflineSeconds: seconds(60, 2592000)
      .default(86400)
      .describe(
        'Seconds that a node may be unreachable before its training pod is abandoned. Until then the pod is not evicted and its token stays valid. Changes apply only to new pods.',
      ),
    training: Training,
    evaluation: Evaluation,
    aggregation: Aggregation,
    transfer: Transfer,
    survey: Survey,
    hierarchy: Hierarchy,
    lateUpdates: LateUpdates,
    personalization: Personalization.optional(),
    until: Until.optional(),
    publish: z
      .enum(['OnCompletion', 'EveryRound', 'Never'])
      .default('OnCompletion')
      .describe('When the merged model becomes a new version of the EdgeModel.'),
    template: PodTemplate,
  })
  .meta(
    validations(
      ...['modelRef', 'dataset', 'training', 'evaluation', 'aggregation', 'transfer'].map((field) =>
        immutable('FederatedRound', field),
      ),
      ...['survey', 'personalization'].map((field) => immutable('FederatedRound', field, 'Optional')),
      rule(
        '!has(self.participants.perRound) || self.participants.perRound >= self.completion.minUpdates',
        'participants.perRound must be at least completion.minUpdates, or no round can reach its quorum',
        { fieldPath: '.participants.perRound' },
      ),
      rule(
        `!(${limitsGiven}) || quantity(${podLimit}).compareTo(quantity(${trainingLimit}).add(quantity('${PROCESS_MEMORY}'))) >= 0`,
        `template.resources.limits.memory must be at least training.memoryLimit plus ${PROCESS_MEMORY} for the process; samples need extra memory`,
        { fieldPath: '.template.resources.limits' },
      ),
      ...aggregationRules,
      ...hierarchyRules,
      ...lateUpdatesRules,
      rule(
        `!has(self.until) || self.until.metric == 'loss' || (self.until.metric == 'accuracy') == (self.training.loss.type in ${celList(listLosses('Classes'))})`,
        `until.metric does not match training.loss.type: accuracy applies to ${listLosses('Classes').join(' and ')}, meanAbsoluteError and meanSquaredError to ${listLosses('Numbers').join(' and ')}`,
        { fieldPath: '.until.metric', value: 'self.until.metric' },
      ),
    ),
  )
  .describe('Desired state.')
export type FederatedRoundSpec = z.output<typeof FederatedRoundSpec>

export { FederatedRoundStatus } from './status.ts'
