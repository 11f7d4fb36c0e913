// FederatedRound: a campaign that trains or evaluates an EdgeModel, or summarizes data.
import * as z from 'zod'
import { Aggregation, aggregationRules } from './aggregation.ts'
import { Completion, completionRules } from './completion.ts'
import { PublishAnyway } from './comparison.ts'
import { Hierarchy, hierarchyRules } from './hierarchy.ts'
import { LateUpdates, lateUpdatesRules } from './late-updates.ts'
import { ObjectName, ResourceRequirements, Toleration } from '../common/kubernetes.ts'
import { Participants, participantsRules } from './participants.ts'
import { Personalization, personalizationRules } from './personalization.ts'
import { Privacy } from './privacy.ts'
import { privacyRules } from './privacy-rules.ts'
import { rule, seconds, validations } from '../common/rules.ts'
import { Survey } from './survey.ts'
import { Task, taskRules } from './task.ts'
import { Trainer, trainerRules } from './trainer.ts'
import { Evaluation, Training } from './training.ts'
import { Transfer } from './transfer.ts'
import { metricRules, Until } from './until.ts'
import { treeRules } from './trees.ts'
import { evaluatorRules, Evaluators } from './evaluators.ts'

const ModelRef = z
  .object({ name: ObjectName.describe('Name of the EdgeModel.') })
  .describe(
    'The EdgeModel to train or evaluate, in the same namespace. Required unless task.type is Statistics. Immutable.',
  )

const PodTemplate = z
  .object({
    resources: ResourceRequirements.prefault({
      requests: { cpu: '250m', memory: '256Mi' },
      limits: { memory: '1Gi' },
    }).describe("Resources of Tributary's container."),
    tolerations: z
      .array(Toleration)
      .max(32)
      .default([{ key: 'node-role.kubernetes.io/edge', operator: 'Exists' }])
      .describe(
        'Tolerations of the training pods. The operator adds tolerations for unreachable and not-ready nodes.',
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
  "has(self.training) && has(self.training.memoryLimit) && has(self.template.resources.limits) && 'memory' in self.template.resources.limits && " +
  `isQuantity(${trainingLimit}) && isQuantity(${podLimit})`

export const FederatedRoundSpec = z
  .object({
    task: Task.optional(),
    modelRef: ModelRef.optional(),
    dataset: ObjectName.describe('Name of the data set in the DeviceProfiles. Immutable.'),
    rounds: z
      .int()
      .min(1)
      .max(100000)
      .optional()
      .describe(
        'Number of rounds. A campaign that trains must set it, and you can change it while the campaign runs. With trainer.type Trees, each round adds a tree.',
      ),
    suspend: z
      .boolean()
      .default(false)
      .describe(
        'If true, no new round starts, and the operator deletes the training pods once the current round has ended. Accepted updates are kept.',
      ),
    participants: Participants,
    evaluators: Evaluators.optional(),
    completion: Completion,
    startDeadlineSeconds: seconds(1, 2592000)
      .default(3600)
      .describe(
        "Seconds that a round may wait for enough eligible nodes. After that, the campaign fails with StartDeadlineExceeded. The clock stops while the round waits for a time window, for a node's daily data allowance, or for batteries to charge.",
      ),
    activeDeadlineSeconds: seconds(1, 31536000)
      .optional()
      .describe('Seconds from creation until the campaign fails with DeadlineExceeded. Unlimited if unset.'),
    maxOfflineSeconds: seconds(60, 2592000)
      .default(86400)
      .describe(
        'Seconds that a node may be unreachable before the operator gives up on its training pod. Until then, the pod is not evicted and its token stays valid. Changes apply only to new pods.',
      ),
    trainer: Trainer.optional(),
    training: Training.optional(),
    evaluation: Evaluation,
    aggregation: Aggregation,
    privacy: Privacy.optional(),
    transfer: Transfer,
    survey: Survey,
    hierarchy: Hierarchy,
    lateUpdates: LateUpdates,
    personalization: Personalization.optional(),
    until: Until.optional(),
    publish: z
      .enum(['OnCompletion', 'EveryRound', 'BestRound', 'Never'])
      .default('OnCompletion')
      .describe(
        'When the merged model is published as a new version of the EdgeModel. BestRound: when the campaign completes, it publishes the round with the best until.metric. If `until` is unset, that is the round with the lowest loss.',
      ),
    publishAnyway: PublishAnyway.optional(),
    template: PodTemplate,
  })
  .meta(
    validations(
      ...completionRules,
      rule(
        `!(${limitsGiven}) || quantity(${podLimit}).compareTo(quantity(${trainingLimit}).add(quantity('${PROCESS_MEMORY}'))) >= 0`,
        `template.resources.limits.memory must be at least training.memoryLimit plus ${PROCESS_MEMORY} for the process; samples need extra memory`,
        { fieldPath: '.template.resources.limits' },
      ),
      ...taskRules,
      ...trainerRules,
      ...treeRules,
      ...aggregationRules,
      ...hierarchyRules,
      ...lateUpdatesRules,
      ...metricRules,
      ...personalizationRules,
      ...participantsRules,
      ...evaluatorRules,
      ...privacyRules,
    ),
  )
  .describe('Desired state.')
export type FederatedRoundSpec = z.output<typeof FederatedRoundSpec>

export { FederatedRoundStatus } from './status.ts'

/** hierarchy.ts also guards `hierarchy.zones.nodeLabel`, whose parent may be added and removed. */
export const IMMUTABLE_ROUND_FIELDS = [
  'task',
  'modelRef',
  'dataset',
  'trainer',
  'training',
  'evaluation',
  'aggregation',
  'privacy',
  'transfer',
  'survey',
  'hierarchy.type',
  'lateUpdates',
  'personalization',
]
