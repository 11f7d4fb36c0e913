// An EdgeModel names a model and says where it is served. It has a history of immutable, signed versions.
import * as z from 'zod'
import { Coverage, CoverageColumn } from '../common/coverage-fields.ts'
import { QuantizationVerdict } from '#training/tflite/quantized/verdict.ts'
import { LabelSelector, ObservedGeneration, withDetails } from '../common/kubernetes.ts'
import { Inputs, inputsRules } from './inputs.ts'
import { Outputs } from './outputs.ts'
import { PrivacyStatus } from './privacy.ts'
import { PublishTo } from './publish-to.ts'
import { Quantization } from './quantization.ts'
import { HistoryStatus, Recovery } from './recovery.ts'
import { Retraining, RetrainingStatus } from './retraining.ts'
import { Rollout, RolloutStatus } from './rollout.ts'
import { OriginStatus, Promotion, Source, SourceStatus } from './source.ts'
import { validations } from '../common/rules.ts'
import { Attention, ModelDetails, ParticipantDetails } from '../problems/details.ts'

/** Parses a configmap:// storageUri into name and key; undefined for any other URI. */
export function parseConfigMapUri(storageUri: string): { name: string; key: string } | undefined {
  const [, name, key] = /^configmap:\/\/([^/]+)\/([^/]+)$/.exec(storageUri) ?? []
  return name === undefined || key === undefined ? undefined : { name, key }
}

const Serving = z
  .object({
    nodeSelector: LabelSelector.describe(
      'Selects the nodes whose agent serves the latest version. An agent cannot run a safetensors version. It verifies the file and stores it at status.nodePath, for your own server to load.',
    ),
    includeSites: z
      .boolean()
      .optional()
      .describe('If true, nodeSelector also matches the Sites that allow this namespace. Default: false.'),
    threads: z
      .int()
      .min(1)
      .max(64)
      .optional()
      .describe(
        "Number of threads that an agent uses for one prediction, limited to the agent's number of CPUs. If unset, 1. The condition ThreadsApplied shows whether the setting is in effect. ONNX only.",
      ),
  })
  .describe('Where the model is served. If unset, it is not served.')

export const EdgeModelSpec = z
  .object({
    source: Source.optional(),
    promotion: Promotion.optional(),
    inputs: Inputs.optional(),
    outputs: Outputs.optional(),
    serving: Serving.optional(),
    rollout: Rollout.optional(),
    quantization: Quantization.optional(),
    retraining: Retraining.optional(),
    publishTo: PublishTo.optional(),
    recovery: Recovery.optional(),
    revisionHistoryLimit: z
      .int()
      .min(0)
      .max(10_000)
      .optional()
      .describe(
        'Number of versions to keep besides the latest. The hub deletes the files of older ones, unless they are still needed, such as by a node, a pin, a rollback, an unfinished campaign or a pending export. If unset, all are kept.',
      ),
  })
  .meta(validations(...inputsRules))
  .describe('Desired state.')
export type EdgeModelSpec = z.output<typeof EdgeModelSpec>

const Version = z.object({
  version: z.int().min(1).describe('Version number, from 1.'),
  digest: z.string().max(71).describe('sha256 of the model file.'),
  parentDigest: z.string().max(71).optional().describe('Digest of the version that training started from.'),
  origin: OriginStatus.optional(),
  warning: z
    .string()
    .max(512)
    .optional()
    .describe(
      'A warning about an imported file. One cause is that the file lacks values that a campaign learns, such as input scales. The other is that it is quantized differently than the previous version, so devices may need other firmware.',
    ),
  createdAt: z.iso.datetime().describe('Time of publication.'),
  federatedRound: z.string().max(64).optional().describe('UID of the campaign that trained the version.'),
  round: z.int().min(1).optional().describe('Round of the campaign that produced this version.'),
  participants: z
    .int()
    .min(0)
    .optional()
    .describe('Number of nodes that contributed to the last round; names are not recorded.'),
  samples: z
    .int()
    .min(0)
    .optional()
    .describe('Number of training samples in the last round. Omitted if privacy settings hide it.'),
  metrics: z
    .record(z.string().max(63), z.number())
    .meta({ maxProperties: 16 })
    .optional()
    .describe("The version's metrics on the nodes' held-out samples. A promoted version keeps its metrics."),
  coverage: Coverage,
  quantization: QuantizationVerdict.optional().describe(
    "Whether devices get the version's quantized .tflite file, and why. Set only if the source is quantized.",
  ),
  privacy: PrivacyStatus.optional(),
})

const AgentAttention = z.object({
  node: z.string().max(253).describe('Name of the node.'),
  details: ParticipantDetails.pick({ isSite: true }).optional().describe('Machine-readable details.'),
  version: z.int().min(0).describe('Version that the agent has loaded; 0 for none.'),
  reason: z
    .string()
    .max(64)
    .describe('Why the node is not counted as updated; docs/reference/api.md lists the reasons.'),
  message: z.string().max(512).describe('Human-readable details.'),
})

const PersonalizationStatus = z
  .object({
    personalized: z.int().min(0).describe('Nodes that serve the model with their personalized parameters.'),
    global: z.int().min(0).describe('Nodes that serve the global model, without personalization.'),
    rejected: z
      .int()
      .min(0)
      .optional()
      .describe('Nodes that serve the global model because they cannot use the parameters they trained.'),
    rejections: z
      .array(
        AgentAttention.extend({
          reason: z
            .string()
            .max(64)
            .describe(
              'Why the node serves the global model; docs/kinds/federatedround.md#personalization lists the reasons.',
            ),
        }),
      )
      .max(10)
      .optional()
      .describe('Up to ten of the nodes that cannot use their own parameters.'),
  })
  .describe(
    'Counts the nodes that serve personalized parameters, and those that serve the global model, as of their last reports. Present if a campaign sets personalization.serve to Personalized.',
  )

export const MAX_UNLISTED_REASONS = 32

export const EdgeModelStatus = z
  .object({
    observedGeneration: ObservedGeneration,
    phase: z.string().max(32).optional().describe('One-word summary of the conditions.'),
    attention: Attention,
    latestVersion: z
      .string()
      .max(16)
      .optional()
      .describe(
        'VERSION column: the latest version, such as v4. If `spec.rollout` is set, this is instead the version that the nodes should serve, such as a pinned one.',
      ),
    updated: z
      .string()
      .max(32)
      .optional()
      .describe('UPDATED column: connected agents that have loaded latestVersion, out of all serving nodes.'),
    metric: z
      .string()
      .max(32)
      .optional()
      .describe(
        'METRIC column: the accuracy of latestVersion. If the version has no accuracy, the column shows a metric that its container trainer reported, or else the loss.',
      ),
    metricName: z.string().max(63).optional().describe('Name of the metric in the METRIC column.'),
    metricCoverage: CoverageColumn,
    parameterCount: z
      .int()
      .min(0)
      .optional()
      .describe(
        'Number of trainable parameters of the stable version. If spec.rollout is unset, the latest version is counted.',
      ),
    format: z
      .string()
      .max(32)
      .optional()
      .describe('Set to safetensors if the versions have that file format. Omitted for ONNX.'),
    nodePath: z
      .string()
      .max(512)
      .optional()
      .describe(
        "Path of the current safetensors file on each serving node, relative to the chart's agent.storePath (default: /var/lib/tributary). Omitted for ONNX.",
      ),
    versions: z
      .array(Version)
      .max(10)
      .optional()
      .describe('The latest versions, newest first; older ones are in the hub.'),
    agents: z
      .array(AgentAttention)
      .max(50)
      .optional()
      .describe(
        'Serving nodes that are not up to date or not reporting. A node is listed if its agent is disconnected, is not running, or has not loaded the intended version. It is also listed if a hold keeps it at its version.',
      ),
    unlistedAgents: z
      .record(z.string().max(64), z.int().min(1))
      .meta({ maxProperties: MAX_UNLISTED_REASONS })
      .optional()
      .describe('Counts the nodes that did not fit in `agents`, by reason. Rare reasons may be omitted.'),
    personalization: PersonalizationStatus.optional(),
    source: SourceStatus.optional(),
    history: HistoryStatus.optional(),
    rollout: RolloutStatus.optional(),
    retraining: RetrainingStatus.optional(),
    conditions: withDetails(ModelDetails)
      .optional()
      .describe('Conditions; docs/reference/api.md lists the types and reasons.'),
  })
  .describe('Observed state.')
export type EdgeModelStatus = z.output<typeof EdgeModelStatus>
