// Schemas of the hub's persisted records. Layout of the volume:
//
//   format.json                              format version of the volume
//   deleted-models.json                      EdgeModels that were deleted on purpose
//   nodes.json                               each node's power, and the bytes that it used in the last day
//   blobs/sha256/<hex>                       models, graphs, parameters, signed manifests
//   spares/                                  recycled update files; removed at startup
//   models/<uid>/plan.json admission.json versions/<n>.json agents.json rollout.json history.json
//   models/<uid>/pruned/<n>.json             records of versions whose files were deleted
//   models/<uid>/publishing.json             completed and pending exports
//   campaigns/<uid>/plan.json start.json failure.json
//   campaigns/<uid>/nodes.json               each selected node's times, loss and samples, if the plan tracks them
//   campaigns/<uid>/scores/                  the evaluators' scores of the base version; see scores.ts
//   campaigns/<uid>/rounds.jsonl             a summary of every closed round; only the newest keep their directory
//   campaigns/<uid>/rounds/<n>/plan.json     the current attempt
//       updates/<node>/<hex>.update          an update trained from this round, maybe partial; deleted once merged
//       updates/<node>/update.json           its acceptance record, which names the round in which it counts
//       tiers/<zone>/<offer>/<hex>.update    a zone sum, maybe partial; deleted once merged
//       tiers/<zone>/<offer>/offer.json      its member list
//       tiers/<zone>/<offer>/intermediate.json its acceptance record, which makes all members count
//       groups/<id>/                         a group of secure aggregation; see groups.ts
//       dropped/<node>.json                  the node's update arrived too late to count
//       conflicts/<node>.json                the node sent a different update after one was accepted
//       failures/<node>.json short.json      a node's failure; an attempt that ended below quorum
//       commit.json result.json              the set of updates to merge; the merged parameters
//       noise-key.json                       the secret of the merge's noise; exists only between commit and result
//       evaluations/<node>.json              a node's evaluation, or its response to a task
//       statistics/<node>.bin                its statistics; deleted when no summary can need them any more
//       scores/                              the evaluators' scores of the merged parameters
//       closed.json                          the round's summary, and the campaign's best round and outliers so far
//   campaigns/<uid>/controllers/<zone>.json  the edge controller's endpoint and its fenced predecessors
//
// A round's phase is derived solely from which of these files exist.
import * as z from 'zod'
import { UntrainedParts } from '../../artifact/untrained.ts'
import { Coverage } from '#federation/wire/reports/coverage.ts'
import { ImportEntry, VersionOrigin } from '#federation/artifact/origin.ts'
import { VersionPrivacy } from '#federation/artifact/privacy.ts'
import { QuantizationVerdict } from '#training/tflite/quantized/verdict.ts'
import { Outlier } from './results.ts'

const BlobRecord = z.object({ digest: z.string(), size: z.number() })
const ServerState = z.record(z.string(), BlobRecord)

/** Chain of deltas to a round's parameters, newest first. Empty if nodes download full parameters. */
const Deltas = z.array(z.object({ baseDigest: z.string(), blob: BlobRecord }))
export type Deltas = z.infer<typeof Deltas>
const Metrics = z.record(z.string(), z.number())

const ColumnStatistics = z.object({
  count: z.number(),
  mean: z.number(),
  deviation: z.number(),
  missing: z.number(),
  coarseNodes: z.number().optional(),
})

const Graphs = z.object({
  manifest: BlobRecord,
  /** Both are absent with a container trainer. */
  trainingStep: BlobRecord.optional(),
  evaluation: BlobRecord.optional(),
  /** Graphs of each node's personal model. Either both fields are present or neither is. */
  personalManifest: BlobRecord.optional(),
  personalTrainingStep: BlobRecord.optional(),
  /** The frozen weights: base weights, then the backbone. */
  base: BlobRecord.optional(),
  /** Absent if the campaign trains on the CPU. */
  gpuStep: BlobRecord.optional(),
  personalGpuStep: BlobRecord.optional(),
  quantizedForm: BlobRecord.optional(),
})

/** See DataChecks in the proto. `columns` is absent if the EdgeModel names its inputs, and empty while it is unknown. */
const DataChecks = z.object({
  columns: z.string().optional(),
  limits: z.array(z.object({ place: z.number().optional(), minimum: z.number(), maximum: z.number() })),
})
export type DataChecks = z.infer<typeof DataChecks>

/** A campaign's graphs and initial parameters. Written when it starts; `scoredBase` and the order of the columns are added later. */
export const StartRecord = z.object({
  baseVersion: z.number(),
  baseDigest: z.string(),
  graphs: Graphs,
  parameters: BlobRecord,
  /** Number of trainable values, which come first. The rest is running state. */
  trainableCount: z.number(),
  /** The tensors that make up the parameters, in order. */
  tensors: z.array(z.object({ shape: z.array(z.number()), trainable: z.boolean() })),
  /** See CompiledTraining. */
  maxRounds: z.number().optional(),
  /** Only if the campaign sums integers: the `sumLength` of round 1. */
  sumLength: z.number().optional(),
  /** Ranges of parameters that never leave the nodes. */
  localRanges: z.array(z.object({ start: z.number(), end: z.number() })).default([]),
  /** The base version with input scales from the survey. If absent, the base version is used unchanged. */
  model: BlobRecord.optional(),
  /** Aggregated data statistics. Absent if there was no survey. */
  survey: z
    .object({
      nodes: z.number(),
      samples: z.number(),
      columns: z.array(ColumnStatistics),
      classes: z.array(z.number()),
      labels: z.object({ columns: z.array(ColumnStatistics) }).optional(),
    })
    .optional(),
  warnings: z.array(z.string()).optional(),
  /** The estimated peak memory of a training pod. Absent in records of 0.2.0 and older. */
  podBytes: z.number().optional(),
  /** Absent if 0.6.0 or an older release started the campaign. */
  checks: DataChecks.optional(),
  /** The round that fixed `checks.columns`, if some of its nodes had other ones. */
  mixedRound: z.number().optional(),
  /** Nodes that stood out in the survey. */
  outliers: z.array(Outlier).optional(),
  /** The base version as the evaluators score it, if `parameters` do not describe it. Or why it does not compile. */
  scoredBase: z
    .union([
      z.object({ graphs: Graphs, parameters: BlobRecord, model: BlobRecord.optional() }),
      z.object({ problem: z.string() }),
    ])
    .optional(),
})
export type StartRecord = z.infer<typeof StartRecord>

/** Why a campaign has failed permanently. */
export const CampaignFailureRecord = z.object({ reason: z.string(), message: z.string() })
export type CampaignFailureRecord = z.infer<typeof CampaignFailureRecord>

/** The current attempt of a round. */
export const AttemptRecord = z.object({
  round: z.number(),
  attempt: z.number(),
  participants: z.array(z.string()),
  /** Nodes selected only in earlier attempts. Their updates to this round are still valid. */
  askedBefore: z.array(z.string()).optional(),
  /** Set only on an edge controller. Lists the nodes whose updates an earlier attempt committed to forward. */
  handedOn: z.array(z.string()).optional(),
  minimumUpdates: z.number(),
  /** The round closes with this many updates and cuts off the other participants. */
  enoughUpdates: z.number().optional(),
  /** Participants for which a round that could close waits only until it has been open for `waitSeconds`. */
  probing: z.object({ nodes: z.array(z.string()), waitSeconds: z.number() }).optional(),
  openedMs: z.number(),
  /** When the round's first attempt opened, if this is a later one. */
  firstOpenedMs: z.number().optional(),
  deadlineMs: z.number(),
  /** Set while the plan has no round. */
  pausedMs: z.number().optional(),
  /** The total time by which pauses have moved `deadlineMs`. Releases up to 0.5.0 did not record it. */
  pausedForMs: z.number().optional(),
  /** Set while the first round waits for the survey. `base` is then the model file. */
  surveys: z.literal(true).optional(),
  /** Global parameters that the round starts from. */
  base: BlobRecord,
  /** Edge controller only: the deltas that lead to `base`. The controller may not know the previous round. */
  deltas: Deltas.optional(),
  /** The strategy's state vectors after the previous round, by name. Empty in the first round. */
  state: ServerState,
  /** Learning rate of local training in this round. */
  learningRate: z.number(),
  /** The norm that updates trained from this round are scaled down to. */
  clippingNorm: z.number().optional(),
  /** Only if the campaign sums integers: the number of int32 words in an update, whatever the size of `base`. */
  sumLength: z.number().optional(),
  /** The number of nodes eligible for selection, including nodes that are not Ready. */
  population: z.number(),
  /** The campaign's best round when this round opened. */
  bestRound: z.number().optional(),
  /** The parameters of the campaign's newest published round when this round opened. Nodes compare this round with it. */
  published: BlobRecord.optional(),
  /** Only with a container trainer: the planned rounds, and the attempt's total time without pauses. */
  limits: z.object({ rounds: z.number(), deadlineSeconds: z.number() }).optional(),
})
export type AttemptRecord = z.infer<typeof AttemptRecord>

/** An update, stored under the round it was trained from. The update is accepted once this record is persisted. */
export const UpdateRecord = z.object({
  participant: z.string(),
  /** The round in which the update is merged. Defaults to the round that the update is stored under. */
  countsIn: z.number().optional(),
  digest: z.string(),
  /** Size of the update's file; 0 if it arrived in a zone sum. */
  size: z.number(),
  samples: z.number(),
  steps: z.number(),
  loss: z.number(),
  initialLoss: z.number().optional(),
  /** Euclidean norm of the update's values. */
  norm: z.number().optional(),
  acceptedMs: z.number(),
  /** From the opening of the attempt to acceptance, if the plan tracks nodes. */
  seconds: z.number().optional(),
  /** `<zone>/<offer digest in hex>` if a zone sum contains the update. It then has no file of its own. */
  through: z.string().optional(),
})
export type UpdateRecord = z.infer<typeof UpdateRecord>

export const MemberRecord = z.object({
  node: z.string(),
  digest: z.string(),
  samples: z.number(),
  steps: z.number(),
  loss: z.number(),
  norm: z.number().optional(),
  seconds: z.number().optional(),
})
export type MemberRecord = z.infer<typeof MemberRecord>

/** The updates that an edge controller intends to send as one sum, sorted by node. They are not accepted yet. */
export const OfferRecord = z.object({ tier: z.string(), members: z.array(MemberRecord) })
export type OfferRecord = z.infer<typeof OfferRecord>

/** An accepted zone sum (Σ samples · update). Persisting this record accepts all its members' updates. */
export const SumRecord = OfferRecord.extend({
  /** Epoch of the edge controller that sent the sum. */
  epoch: z.number(),
  /** Digest of the member list. */
  offer: z.string(),
  /** The round in which the sum is merged. Defaults to the round that the sum is stored under. */
  countsIn: z.number().optional(),
  digest: z.string(),
  size: z.number(),
  /** Euclidean norm of the sum. Only with clipping. */
  norm: z.number().optional(),
  /** The total weight, if the members' own weights are hidden. */
  weight: z.number().optional(),
  acceptedMs: z.number(),
})
export type SumRecord = z.infer<typeof SumRecord>

/** An update that arrived too late to be merged. Recorded once per node. */
export const DroppedRecord = z.object({ participant: z.string() })
export type DroppedRecord = z.infer<typeof DroppedRecord>

/** Records the first upload that was rejected for conflicting with an already accepted update. */
export const ConflictRecord = z.object({
  participant: z.string(),
  accepted: z.string(),
  refused: z.string(),
  refusedMs: z.number(),
})
export type ConflictRecord = z.infer<typeof ConflictRecord>

export const FailureRecord = z.object({
  participant: z.string(),
  attempt: z.number(),
  during: z.enum(['training', 'evaluation']),
  reason: z.string(),
  message: z.string(),
  /** A container trainer that failed in training is still asked to evaluate, and may fail again. */
  evaluation: z.object({ reason: z.string(), message: z.string() }).optional(),
})
export type FailureRecord = z.infer<typeof FailureRecord>

export const ShortRecord = z.object({ attempt: z.number(), closedMs: z.number(), reason: z.string() })
export type ShortRecord = z.infer<typeof ShortRecord>

/** The set of updates to merge. Immutable, except on an edge controller that reopens the round. */
export const CommitRecord = z.object({
  closedMs: z.number(),
  /** Participants that were still working when the round had enough updates. They are neither late nor failed. */
  cutOff: z.array(z.string()).optional(),
  updates: z.array(
    UpdateRecord.omit({ countsIn: true, size: true, acceptedMs: true }).extend({
      /** The round that the update was trained from. Defaults to the round being merged. */
      trainedFrom: z.number().optional(),
    }),
  ),
})
export type CommitRecord = z.infer<typeof CommitRecord>

export const ResultRecord = z.object({
  parameters: BlobRecord,
  /** The strategy's state vectors after this merge, by name. */
  state: ServerState,
  deltas: Deltas.default([]),
  /** Only with adaptive clipping. */
  nextClippingNorm: z.number().optional(),
  /** The `sumLength` of the next round. If absent, that of this round applies again. */
  nextSumLength: z.number().optional(),
  /** The activation ranges with which nodes build the quantized form of these parameters. */
  ranges: z.object({ values: z.array(z.number()) }).optional(),
  mergedMs: z.number(),
  evaluationDeadlineMs: z.number(),
  evaluators: z.array(z.string()),
  /** Edge controller only: the zone's nodes that the hub cut off. */
  cutOff: z.array(z.string()).optional(),
})
export type ResultRecord = z.infer<typeof ResultRecord>

/** A published version of a model. */
export const VersionRecord = z.object({
  version: z.number(),
  digest: z.string(),
  size: z.number(),
  /** Absent for ONNX. */
  format: z.literal('safetensors').optional(),
  /** The TensorFlow Lite form. Only versions that descend from a .tflite source have one. */
  tflite: BlobRecord.optional(),
  /** Why such a version has no TensorFlow Lite form. */
  tfliteOmission: z.string().optional(),
  /** Only for a quantized source. Unless the version's form is offered, `tflite` is that of an earlier version. */
  quantization: QuantizationVerdict.optional(),
  parentDigest: z.string(),
  createdMs: z.number(),
  campaign: z.string(),
  round: z.number(),
  metrics: Metrics,
  coverage: Coverage.optional(),
  participants: z.number(),
  samples: z.number(),
  manifest: BlobRecord,
  /** Absent for a trained version, and in records of 0.2.0 and older. */
  origin: VersionOrigin.optional(),
  /** The model's earlier imports, as the manifest lists them. */
  imports: z.array(ImportEntry).optional(),
  /** If absent, that of the admission record. */
  parameterCount: z.number().optional(),
  /** As in the manifest. An imported version without it has not been checked yet. */
  untrained: UntrainedParts.optional(),
  /** What an imported file lacks that a campaign would have learned. */
  warning: z.string().optional(),
  /** Absent if neither the version nor an ancestor was trained with a guarantee. */
  privacy: VersionPrivacy.optional(),
  /** Those of the campaign that trained the version. */
  checks: DataChecks.optional(),
  /** Quantized deltas that lead from an older version's parameters to this version's. */
  rounding: z
    .object({
      baseDigest: z.string(),
      /** Graph descriptor of the campaign. */
      manifest: BlobRecord,
      /** The deltas in order. The first delta applies to the older version. */
      deltas: z.array(BlobRecord),
    })
    .optional(),
  /** A re-signed manifest. An agent needs it if the agent's installed version has a newer signature. */
  renewed: z.object({ manifest: BlobRecord, createdMs: z.number() }).optional(),
})
export type VersionRecord = z.infer<typeof VersionRecord>
