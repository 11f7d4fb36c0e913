// The reasons of an EdgeModel's optional features, such as exports and retraining, and its warnings.
import { info, warning } from '../advice.ts'
import { formatWithheldScores } from '../campaign/withheld.ts'
import { DESCRIBE_MODEL, EDIT_MODEL, FOLLOW, HUB_LOG, VERSIONS } from '../commands.ts'
import { HUB_ADVICE } from '../hub.ts'
import type { Rows } from '../row.ts'

const describeDrift = (drifted: number, serving: number, version: number): string =>
  `predictions on ${drifted} of ${serving} nodes have drifted since the first period of version ${version}`

const describeExportFailure = (version: number, uri: string, cause: string): string =>
  `failed to export version ${version} to ${uri}: ${cause}; the hub will retry`

export const FEATURES = {
  NameConflict: {
    conditions: { ShortNameAmbiguous: 'Warning' },
    message: (others: string, name: string, oldest?: string) =>
      oldest === undefined
        ? `nodes of this model also serve ${others}; clients must use qualified names, here ${name}`
        : `nodes of this model also serve ${others}; the older ${oldest} answers the short name there, so clients of this model must use ${name}`,
    brief: 'another model on its nodes has this name',
    advice: warning(
      'An EdgeModel of another namespace has the same name and is served on the same nodes. On these nodes, a request without the namespace does not reach this model.',
      'Make clients request {namespace}.{name}, or separate the models with spec.serving.nodeSelector.',
    ),
  },
  KeysChanged: {
    conditions: { HubTrusted: 'Warning' },
    advice: HUB_ADVICE.KeysChanged,
    note: 'The column `UPDATED` is empty meanwhile.',
  },
  ResultWithheld: {
    conditions: { Improved: 'Warning' },
    message: (campaign: string, cause: string) => `FederatedRound "${campaign}": ${cause}`,
    brief: (facts) => `result not published: ${formatWithheldScores(facts, 'see its campaign')}`,
    advice: warning(
      "A campaign's result was not published, so the nodes keep their version.",
      'Correct the campaign that the message names, and create it again. To publish its result, set its spec.publishAnyway to true. To dismiss this warning, delete it.',
      'kubectl get fr -n {namespace}',
    ),
  },
  AgentMemoryLow: {
    conditions: { FitsMemory: 'Warning' },
    brief: "the agents' memory limit is too low",
    advice: warning(
      "The newest version is too large for the agents' memory.",
      "Raise the chart's agent.resources.limits.memory to the value in the message.",
    ),
  },
  NoPredictions: {
    conditions: {
      SettingsSupported: 'Warning',
      RolledOut: 'Warning',
      GatesPassed: 'None',
      ThreadsApplied: 'None',
      Drifted: 'None',
      RetrainingReady: 'Warning',
    },
    message: (consequence: string) =>
      `agents compute no predictions with a safetensors model, so ${consequence}`,
    phase: 'RollingOut',
    brief: 'a safetensors model makes no predictions',
    advice: warning(
      'Agents do not run a safetensors model, so settings that need predictions cannot work.',
      'Remove the fields that the message names.',
      EDIT_MODEL,
    ),
    note: 'A rollout with gates cannot advance until you remove the gates.',
  },
  HistoryLimited: {
    conditions: { HistoryLimited: 'None' },
    message: (stored: number, pruned: number, extra: number) =>
      `versions: ${stored} stored, ${pruned} pruned${extra > 0 ? `; ${extra} beyond the limit will be pruned once nothing needs them` : ''}`,
  },
  VolumeAlmostFull: {
    conditions: { StorageAvailable: 'Warning' },
    brief: "the hub's disk is almost full",
    advice: HUB_ADVICE.VolumeAlmostFull,
  },
  ThreadsDiffer: {
    conditions: { ThreadsApplied: 'None' },
    advice: info(
      'Some agents do not use the requested number of threads. They keep serving.',
      'If this lasts, lower spec.serving.threads, or give the agents more CPUs.',
    ),
    note: 'Such an agent is still reloading the model, or has too few CPUs.',
  },
  ThreadsApplied: { conditions: { ThreadsApplied: 'None' } },
  Drifted: {
    conditions: { Drifted: 'None' },
    message: describeDrift,
    brief: 'predictions have drifted',
    advice: warning(
      'Predictions have drifted: they differ from those in the first period that this version was served. A campaign starts automatically.',
      'Check the sensors. Also check that status.retraining names a new campaign.',
      DESCRIBE_MODEL,
    ),
  },
  CampaignNotFound: {
    conditions: { RetrainingReady: 'Warning' },
    message: (name: string) => `FederatedRound "${name}" not found`,
    brief: 'the campaign to repeat is not found',
    advice: warning(
      'The model is never retrained, because the campaign to repeat does not exist.',
      'Create it, or correct spec.retraining.federatedRoundRef.',
      'kubectl get fr -n {namespace}',
    ),
  },
  CampaignOfOtherModel: {
    conditions: { RetrainingReady: 'Warning' },
    brief: 'the campaign to repeat trains another model',
    advice: warning(
      'The model is never retrained, because the campaign to repeat trains another model.',
      'Correct spec.retraining.federatedRoundRef.',
      EDIT_MODEL,
    ),
  },
  PrivacyConflict: {
    conditions: { RetrainingReady: 'Warning' },
    message: (name: string, conflict: string) =>
      `a copy of FederatedRound "${name}" would fail: ${conflict}; then name it in spec.retraining.federatedRoundRef`,
    brief: 'the campaign to repeat cannot give its privacy',
    advice: warning(
      'The model is never retrained, because the campaign to repeat cannot give the privacy that its spec asks for.',
      'Create the campaign that the message describes, and name it in spec.retraining.federatedRoundRef.',
      EDIT_MODEL,
    ),
  },
  ScheduleUnusable: {
    conditions: { RetrainingReady: 'Warning' },
    brief: 'the retraining schedule never fires',
    advice: warning(
      'The retraining schedule never fires.',
      'Correct the schedule or its time zone in spec.retraining.',
      EDIT_MODEL,
    ),
  },
  AwaitingRollout: {
    conditions: { Published: 'None' },
    message: () => 'no version is rolled out yet',
    advice: info('The version is exported once it is rolled out.', ...FOLLOW),
  },
  Publishing: {
    conditions: { Published: 'None' },
    message: (place?: { next: number; storageUri: string }) =>
      place ? `exporting version ${place.next} to ${place.storageUri}` : 'sending spec.publishTo to the hub',
    advice: info('The hub is exporting the version.', "Wait. If it takes long, read the hub's log.", HUB_LOG),
  },
  CredentialsMissing: {
    conditions: { Published: 'Warning' },
    message: describeExportFailure,
    brief: 'no credentials for spec.publishTo',
    advice: warning(
      'Versions are not exported, because the hub has no credentials for spec.publishTo.',
      'Add them to the Secret that the message names (docs/kinds/edgemodel.md#exports).',
    ),
  },
  PublishDenied: {
    conditions: { Published: 'Warning' },
    message: describeExportFailure,
    brief: 'spec.publishTo denies access',
    advice: warning(
      "Versions are not exported, because the server of spec.publishTo denies the hub's request.",
      "Renew the hub's credentials, or give them write access to the destination (docs/kinds/edgemodel.md#exports).",
    ),
  },
  VersionTaken: {
    conditions: { Published: 'Warning' },
    message: describeExportFailure,
    brief: 'spec.publishTo has another file of this version',
    advice: warning(
      'The version is not exported, because the destination already has a different file for this version number.',
      'Delete that file, or change storageUri in spec.publishTo.',
      EDIT_MODEL,
    ),
    note: "This reason also appears if the destination's pointer file names a later version that this EdgeModel does not have.",
  },
  PublishFailed: {
    conditions: { Published: 'Warning' },
    message: describeExportFailure,
    brief: 'cannot export to spec.publishTo',
    advice: warning(
      'Versions are not exported, because the server of spec.publishTo fails or is unreachable. The hub retries.',
      'Check that the server works and that the hub can reach it.',
      HUB_LOG,
    ),
  },
  TfliteOmitted: {
    conditions: { TfliteAvailable: 'Warning' },
    advice: warning(
      'The newest version has no .tflite form, so microcontrollers cannot get it.',
      'Remove the cause that the message names, and publish a new version (docs/guides/tflite.md).',
    ),
  },
  TfliteWithheld: {
    conditions: { TfliteAvailable: 'Warning' },
    advice: warning(
      'The quantized .tflite file of this version is too inaccurate or was not evaluated, so devices keep the last good file.',
      'Remove the cause, or relax the check with spec.quantization.worseByAtMost or spec.quantization.offerUnevaluated. Then publish a new version (docs/guides/tflite.md).',
    ),
  },
  UnprotectedAncestors: {
    conditions: { OutsideGuarantee: 'Warning' },
    brief: 'earlier training had no guarantee',
    advice: warning(
      'The current version has a privacy guarantee, but some of its earlier training may have had none.',
      'The message names that training. If it used the data that you want to protect, create another EdgeModel from the untrained file.',
      VERSIONS,
    ),
  },
  UnprotectedReleases: {
    conditions: { OutsideGuarantee: 'Warning' },
    advice: info(
      'The privacy guarantee covers training. It does not cover the reports and predictions that nodes send while they serve the model.',
      'If requests for predictions contain the protected data, turn off the features that the message names. See docs/concepts/threat-model.md.',
      DESCRIBE_MODEL,
    ),
  },
  TfliteAvailable: { conditions: { TfliteAvailable: 'None' } },
  RetrainingReady: { conditions: { RetrainingReady: 'None' } },
  NotDrifted: { conditions: { Drifted: 'None' }, message: describeDrift },
  Published: {
    conditions: { Published: 'Normal' },
    message: (addresses: readonly string[]) => addresses.join(', '),
  },
} satisfies Rows
