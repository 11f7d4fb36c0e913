// The reasons for which a campaign has or lacks its model and its nodes.
import { countOf } from '#util/text/count.ts'
import { critical, info } from '../advice.ts'
import { toWords } from '../brief.ts'
import {
  DESCRIBE_CAMPAIGN,
  EDIT_PROFILE,
  HUB_LOG,
  LIST_NODES,
  LIST_VERSIONS,
  WHY_MODEL,
} from '../commands.ts'
import type { Rows } from '../row.ts'

export const PREREQUISITES = {
  ModelNotFound: {
    conditions: { ModelReady: 'Warning' },
    message: (model: string, namespace?: string) =>
      `EdgeModel ${model} not found in ${namespace === undefined ? 'this namespace' : `namespace ${namespace}`}`,
    brief: ({ model }) => `EdgeModel ${model} not found`,
    advice: critical(
      'EdgeModel {model} does not exist in this namespace.',
      'Create it, or recreate the campaign with the right spec.modelRef.name.',
      'kubectl get em -n {namespace}',
    ),
  },
  ProfileNotFound: {
    conditions: { ParticipantsAvailable: 'Warning' },
    message: (profiles: readonly string[], namespace: string) =>
      `DeviceProfile ${profiles.join(', ')} not found in namespace ${namespace}`,
    brief: 'a DeviceProfile is not found',
    advice: critical(
      'A DeviceProfile that the campaign names does not exist in this namespace.',
      'Create it, or correct spec.participants.profiles or spec.evaluators.profiles.',
      'kubectl get devprof -n {namespace}',
    ),
  },
  DatasetNotFound: {
    conditions: { ParticipantsAvailable: 'Warning' },
    message: (dataset: string, profiles: readonly string[], labels?: string) =>
      labels === undefined
        ? `data set ${dataset} not found in DeviceProfile ${profiles.join(', ')}`
        : `the EdgeModel's outputs.later reads labels from data set ${labels} of the same DeviceProfile: ${profiles.join(', ')} must have both ${dataset} and ${labels}`,
    brief: ({ dataset }) => `no profile has data set ${dataset}`,
    advice: critical(
      "The campaign's DeviceProfiles lack data set {dataset}, or they lack the separate data set from which the model reads its labels.",
      "Add the missing data set to the profile's spec.datasets, or recreate the campaign with the right spec.dataset.",
      EDIT_PROFILE,
    ),
  },
  DataMismatch: {
    conditions: { ParticipantsAvailable: 'Warning', Failed: 'Warning' },
    brief: 'data set and model do not fit together',
    advice: critical(
      'Data set {dataset}, the model and spec.training.augmentation do not fit together.',
      'Correct the field that the message names.',
    ),
  },
  PrivacyConflict: {
    conditions: { ParticipantsAvailable: 'Warning', Failed: 'Warning' },
    advice: critical(
      'The campaign cannot give the privacy that its spec asks for, because of its model, its data set or its guarantee.',
      'Make the change that the message names (docs/guides/privacy.md).',
    ),
  },
  TrainerNotAllowed: {
    conditions: { ParticipantsAvailable: 'Warning' },
    advice: critical(
      'The container trainer is not allowed to run, or to read the data set.',
      "Add the trainer's image to the chart's trainers.allowed, and set allowTrainers to true in the profile's data set.",
      EDIT_PROFILE,
    ),
  },
  LinkUnknown: {
    conditions: { ParticipantsAvailable: 'Warning' },
    message: (profiles: readonly string[]) =>
      `transfer.linkFraction needs link.bandwidth of DeviceProfile ${profiles.join(', ')}`,
    brief: 'a profile lacks link.bandwidth',
    advice: critical(
      'The campaign sets spec.transfer.linkFraction, but a DeviceProfile does not state the bandwidth of its nodes.',
      'Set spec.link.bandwidth in the profiles that the message names.',
      EDIT_PROFILE,
    ),
  },
  ModelNotReady: {
    conditions: { ModelReady: 'None' },
    message: (model: string, cause: string) => `EdgeModel ${model} is not admitted yet: ${cause}`,
    brief: ({ model, cause }) => (cause ? `waits for EdgeModel ${model} (${toWords(cause)})` : ''),
    advice: info('The hub has not admitted EdgeModel {model} yet.', 'Check the model.', WHY_MODEL),
  },
  ModelCompiling: {
    conditions: { ModelReady: 'None' },
    message: (problem: string) =>
      `the hub is compiling the model, whose size decides which nodes are asked${problem && `: ${problem}`}`,
    advice: info(
      'The hub is compiling the model to learn its size.',
      "If this lasts, read the hub's log.",
      HUB_LOG,
    ),
    note: 'With `participants.selection` or `link.bytesPerDay`, the size decides which nodes are asked.',
  },
  ModelRefused: {
    conditions: { ModelReady: 'None', Failed: 'Warning' },
    message: (model: string, cause: string) => `EdgeModel ${model} was rejected: ${cause}`,
    brief: ({ model }) => `EdgeModel ${model} was rejected`,
    advice: critical(
      'The hub rejected EdgeModel {model}.',
      "Correct the model's spec.source, or push another file.",
      WHY_MODEL,
    ),
  },
  TrainingNotPossible: {
    conditions: { ModelReady: 'None', Failed: 'Warning' },
    brief: 'the model cannot be compiled for training',
    advice: critical(
      'The hub cannot compile the model for training with these settings.',
      'The message names what to change: a memory limit, or a field of spec.training. To change spec.training, create another FederatedRound.',
    ),
  },
  VersionNotFound: {
    conditions: { ModelReady: 'None', Failed: 'Warning' },
    advice: critical(
      'The hub does not have the version to evaluate.',
      'Set spec.task.evaluation.version to a version that exists. To change spec.task, create another FederatedRound.',
      LIST_VERSIONS,
    ),
  },
  NotEnoughNodes: {
    conditions: { ParticipantsAvailable: 'Warning' },
    brief: ({ matchingNodes = 0, requiredUpdates = 0 }) =>
      matchingNodes < requiredUpdates
        ? `selectors match ${countOf(matchingNodes, 'node')}; a round needs ${requiredUpdates}`
        : 'too few nodes can train',
    advice: critical(
      'Fewer nodes can take part than a round needs.',
      "Label more nodes to match the profile's spec.nodeSelector, or lower spec.completion.minUpdates.",
      LIST_NODES,
    ),
    note: '`status.participants` gives the reasons.',
  },
  TooSlow: {
    conditions: { ParticipantsAvailable: 'Warning' },
    brief: "the nodes' links are too slow for the deadline",
    advice: critical(
      "Too few nodes have a network link that is fast enough for the round's deadline.",
      'Raise spec.completion.deadlineSeconds. Or recreate the campaign, and set spec.transfer to use the codec that the message names.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  DataAllowanceUsed: {
    conditions: { ParticipantsAvailable: 'None', Progressing: 'Normal' },
    message: (time: string, counts: string) => `${counts}; the next round starts at ${time}`,
    advice: info(
      "The campaign is waiting, because another round would exceed its nodes' daily allowance of network traffic.",
      "Wait until status.nextStart, or raise the DeviceProfile's spec.link.bytesPerDay. If status.nextStart keeps moving, another campaign is using up the allowance. Suspend that campaign.",
    ),
  },
  AwaitingApproval: {
    conditions: { ParticipantsAvailable: 'None', Progressing: 'Normal' },
    message: (sites: string, counts: string) => `${counts}; waiting for the answer of ${sites}`,
    brief: 'waits for sites to accept it',
    advice: info(
      'The campaign is waiting for sites to accept it.',
      'Ask their owners to run tributary site pending.',
    ),
    note: 'This wait does not count toward `startDeadlineSeconds`.',
  },
  SiteRefused: {
    conditions: { ParticipantsAvailable: 'Warning' },
    advice: critical(
      'Too few nodes remain, because sites have refused the campaign.',
      "Change what the message names, talk to the sites' owners, or lower spec.completion.minUpdates.",
    ),
  },
  ReleaseTooOld: {
    conditions: { ParticipantsAvailable: 'Warning' },
    brief: 'sites run a release that is too old',
    advice: critical(
      'Too few nodes remain, because sites run a release that the center no longer supports.',
      "Ask the sites' owners to upgrade them, or lower spec.completion.minUpdates.",
    ),
  },
  DataAllowanceTooSmall: {
    conditions: { ParticipantsAvailable: 'Warning' },
    advice: critical(
      'One round needs more network traffic than the nodes may use in a day.',
      "Raise the DeviceProfile's spec.link.bytesPerDay, or recreate the campaign with a codec in spec.transfer that compresses more.",
      DESCRIBE_CAMPAIGN,
    ),
  },
  TooManyRefusals: {
    conditions: { ParticipantsAvailable: 'Warning' },
    brief: 'too many nodes had their updates rejected',
    advice: critical(
      'Too few nodes are left, because the campaign has excluded nodes whose updates were rejected too often.',
      'Fix the cause that status.rejections names. Then raise spec.participants.maxRefusals, or list the nodes in spec.participants.readmit.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  LowCharge: {
    conditions: { ParticipantsAvailable: 'None', Progressing: 'Normal' },
    message: (counts: string) => `${counts}; waiting for nodes to charge`,
    brief: 'waits for nodes to charge',
    advice: info(
      'The campaign is waiting for its nodes to charge.',
      'Connect the nodes to mains power, or lower spec.participants.minCharge.',
    ),
  },
  OutsideWindow: {
    conditions: { ParticipantsAvailable: 'None', Progressing: 'Normal' },
    message: (time: string, counts: string) =>
      `outside spec.participants.windows; the next round starts at ${time}; ${counts}`,
    advice: info(
      'The campaign is waiting for the next time window in which it may train.',
      'Wait until status.nextStart, or change spec.participants.windows.',
    ),
  },
  WindowInvalid: {
    brief: 'one of its windows can never open',
    conditions: { ParticipantsAvailable: 'Warning' },
    advice: critical(
      "One of the campaign's time windows can never open.",
      'Correct the entry of spec.participants.windows that the message names.',
    ),
    note: 'Its time zone is unknown, or its schedule never fires.',
  },
  StartDeadlineExceeded: {
    conditions: { ParticipantsAvailable: 'Warning', Failed: 'Warning' },
    message: (seconds: number, cause: string) =>
      `timed out after ${seconds} s (startDeadlineSeconds): ${cause}`,
    brief: ({ cause }) => `timed out while waiting${cause ? ` (${toWords(cause)})` : ''}`,
    advice: critical(
      'The campaign waited too long for its model or its nodes.',
      'The message names what the campaign waited for. Provide that, or raise spec.startDeadlineSeconds.',
    ),
  },
  ModelReady: {
    conditions: { ModelReady: 'None' },
    message: (model: string) => `EdgeModel ${model} is admitted`,
  },
  EnoughNodes: { conditions: { ParticipantsAvailable: 'None' } },
} satisfies Rows
