// The reasons of a node whose message comes from elsewhere: a training pod, an agent, the kubelet or the planner.
import { info, warning } from '../advice.ts'
import { DESCRIBE_CAMPAIGN, DESCRIBE_NODE, HUB_LOG, PREFLIGHT, VERSIONS, DESCRIBE_SITE } from '../commands.ts'
import {
  AGENT_LOG,
  DELETE_CAMPAIGN_PODS,
  DELETE_POD,
  DESCRIBE_AGENT,
  DESCRIBE_POD,
  FETCHER_LOG,
  needsPod,
  type NodeAdvice,
  POD_LOG,
} from './row.ts'

const DISK_UNUSABLE: NodeAdvice = {
  brief: 'the disk of {node} is full or not writable',
  ...warning(
    "The node's disk is full or not writable.",
    'Free space on the node, or repair its disk.',
    DESCRIBE_NODE,
  ),
}
const trainerProblem = (cause: string): NodeAdvice => ({
  ...needsPod(cause, "Read the trainer's log."),
  traits: ['Logged'],
})
const excluded = (cause: string, next: string, rate = info): NodeAdvice => ({
  ...rate(cause, next, DESCRIBE_CAMPAIGN),
  traits: ['Excluded'],
})
const POD_MEMORY = 'spec.template.resources.limits.memory'

export const OF_PARTICIPANTS: Readonly<Record<string, NodeAdvice>> = {
  KeysChanged: {
    ...needsPod(
      'The training pod trusts an earlier certificate of the hub, and cannot connect.',
      'Delete the pod, so that it is created again. It keeps its finished updates.',
      DELETE_POD,
    ),
    traits: ['WithoutHub'],
  },
  TooSlow: excluded(
    'The node cannot make the deadline, so it is not asked.',
    'To include it, raise spec.completion.deadlineSeconds, or recreate the campaign with a smaller codec in spec.transfer.',
  ),
  DataAllowanceUsed: excluded(
    "A round would exceed the node's data allowance, so it is not asked.",
    "To ask it more often, raise the DeviceProfile's spec.link.bytesPerDay.",
  ),
  TooManyRefusals: excluded(
    "Too many of the node's updates were rejected, so it is not asked.",
    'Find out why: it is faulty or hostile. To admit it again, add it to spec.participants.readmit with its count from status.rejections.',
    warning,
  ),
  LowCharge: excluded(
    "The node's battery is low, so it is not asked.",
    'Connect it to mains power, or lower spec.participants.minCharge.',
  ),
  AwaitingApproval: {
    ...info(
      'The site has not accepted the campaign yet, so it is not asked.',
      'Ask its owner to run tributary site pending.',
      DESCRIBE_SITE,
    ),
    traits: ['Excluded', 'Quiet'],
  },
  SiteRefused: {
    ...warning(
      'The site has refused the campaign.',
      "Change what the message names, or talk to the site's owner.",
      DESCRIBE_SITE,
    ),
    traits: ['Excluded'],
  },
  OutsideWindow: {
    ...info(
      'The node is not asked until the next window.',
      'Wait until status.nextStart, or change spec.participants.windows.',
      DESCRIBE_CAMPAIGN,
    ),
    traits: ['Excluded', 'Quiet'],
  },
  SummaryRefused: warning('The hub rejected invalid data statistics.', "Check the node's data.", POD_LOG),
  EvaluationRefused: warning('The hub rejected invalid metrics.', "Check the node's data.", POD_LOG),
  ReleaseTooOld: {
    brief: '{node} depends on a release that is too old',
    ...needsPod(
      'The training pod, its edge controller or the site is too old for this campaign, so the node gets no work.',
      "Delete the campaign's pods, so that they are created again. If the reason stays, remove or update the tag in the chart's image.edgeAgent, and check that the node has the new image.",
      DELETE_CAMPAIGN_PODS,
    ),
  },
  ProtectionNotSupported: {
    brief: 'the pod on {node} has other privacy settings',
    ...needsPod(
      "The pod's privacy settings are not the campaign's.",
      'Delete the pod, so that it is created again.',
      DELETE_POD,
    ),
  },
  GroupNotOpened: warning(
    "Too few members of the node's group stayed connected to unmask its sum, so their updates were dropped.",
    'Check the links of these nodes, or raise spec.completion.deadlineSeconds.',
    DESCRIBE_CAMPAIGN,
  ),
  GroupSumImplausible: warning(
    "A member of the node's group sent an invalid masked update, so the group's updates were dropped.",
    'Masks hide which member it was. Look for a node that is in all such groups, and remove it from the profile.',
    DESCRIBE_CAMPAIGN,
  ),
  MaskMessageRejected: needsPod("The hub rejected the node's keys or shares."),
  MaskingStalled: warning(
    'The pod was connected, but did not send its shares or masked update in time.',
    "Check the node's load and link, or raise spec.completion.deadlineSeconds.",
    POD_LOG,
  ),
  TrainerNotAllowed: {
    brief: '{node} does not allow the trainer',
    ...info(
      "The container trainer may not read the node's data set.",
      "Set allowTrainers on the profile's data set, and list the image in the chart's trainers.allowed.",
    ),
    traits: ['Unselected', 'WithoutHub'],
  },
  DatasetUnreadable: {
    brief: '{node} has no data, or it is invalid',
    ...warning(
      'Data set {dataset} cannot be read.',
      "On the node, check that the path in the profile's spec.datasets exists, is readable and has valid rows.",
      PREFLIGHT,
    ),
    traits: ['Lasting'],
  },
  DatasetMismatch: {
    brief: 'the data of {node} does not fit the model',
    ...warning(
      'Data set {dataset} does not fit the model.',
      "Make the columns and labels in the profile's spec.datasets agree with spec.inputs and spec.outputs of EdgeModel {model}. To change spec.inputs or spec.outputs, create another EdgeModel.",
      PREFLIGHT,
    ),
    traits: ['Lasting'],
  },
  TrainingDiverged: {
    ...warning(
      'The loss or a parameter became infinite or NaN.',
      "Lower spec.training.optimizer.learningRate, or scale the columns in the EdgeModel's spec.inputs. To change spec.training, create another FederatedRound. To change spec.inputs, create another EdgeModel.",
    ),
    traits: ['Logged'],
  },
  GraphsUnusable: warning(
    'The training pod cannot load the compiled model.',
    'Check that the edge image is of the same release as the hub.',
    POD_LOG,
  ),
  DatasetTooSmall: {
    brief: '{node} has too little data',
    ...warning(
      "The node has fewer samples or people than the site's policy requires.",
      'Add data. At a site, small classes and uneven weights also lower the count, so talk to its owner.',
    ),
    traits: ['Lasting'],
  },
  DatasetNotProtected: {
    ...warning(
      "A Rows guarantee cannot cover the node's data set.",
      'Make the change that the message names, and train on files that do not change, in a new campaign.',
    ),
    traits: ['Lasting'],
  },
  AssignmentRejected: warning(
    "The hub asked for work that the pod's own privacy settings do not allow.",
    'Check that hub and edge controllers are of this release. After a restore of the hub, start a new campaign.',
    POD_LOG,
  ),
  EvaluatorHasTrained: warning(
    "The node trained in this campaign while no evaluators' profile selected it, so the model may have seen its rows.",
    'Create the campaign again, or change the labels so that the node is no evaluator.',
    POD_LOG,
  ),
  GpuUnusable: warning(
    'The training pod finds no GPU, or the GPU fails with this model.',
    'Give the pod a GPU in spec.template, or set spec.training.device to Auto. To change spec.training, create another FederatedRound.',
  ),
  BlobRefused: warning(
    'The hub does not provide a file that the round needs.',
    "Read the hub's log.",
    HUB_LOG,
  ),
  DiskUnusable: { ...DISK_UNUSABLE, traits: ['Lasting'] },
  UpdateRefused: needsPod('The hub rejected the update.'),
  MaskingRejected: warning(
    'The pod rejected a step of secure aggregation.',
    'The next attempt usually succeeds. If the hub was restored from a backup, create a new FederatedRound.',
    POD_LOG,
  ),
  TrainerCrashed: {
    brief: 'training crashed on {node}; check its memory',
    ...warning(
      'Training crashed, usually for lack of memory.',
      `Raise ${POD_MEMORY}, or that of spec.trainer.container. To change spec.trainer, create another FederatedRound.`,
      DESCRIBE_POD,
    ),
    traits: ['Logged'],
  },
  TrainerFailed: trainerProblem('The container trainer reported an error.'),
  TrainerResultInvalid: trainerProblem("The container trainer's result does not match the model."),
  TrainerUnresponsive: trainerProblem('The container trainer did not ask for its task in time.'),
  TrainerHung: trainerProblem('The container trainer stopped responding. Its pod is being replaced.'),
  TrainerKilled: {
    brief: 'training crashed on {node}; check its memory',
    ...warning(
      'Training crashed the pod twice, usually for lack of memory, and the pod has given up.',
      `Raise ${POD_MEMORY} as the message says, then delete the pod.`,
      DELETE_POD,
    ),
    nextWithoutPod: `Raise ${POD_MEMORY} as the message says.`,
  },
  InternalError: needsPod('The training pod had an unexpected error.'),
}

const BAD_VERSION = [
  "Check the chart's agent.resources.limits.memory, or return to the previous version with rollout undo.",
  VERSIONS,
] as const
const agentProblem = (cause: string): NodeAdvice => warning(cause, "Read the agent's log.", AGENT_LOG)

const NO_IMAGE = {
  brief: "{node} cannot get the agent's image",
  ...warning(
    "The agent's pod cannot get its image.",
    "Check the chart's image.edgeAgent, and that the node has that image or can pull it.",
    DESCRIBE_AGENT,
  ),
}

export const OF_AGENTS: Readonly<Record<string, NodeAdvice>> = {
  HubDataLost: warning(
    'The node serves a version that the hub lost, and cannot upload it.',
    "Restore the hub's volume, or set spec.recovery.skipVersions (docs/guides/backup.md).",
  ),
  AgentUpdateBlocked: warning(
    'The new agent cannot start, so the old one keeps serving and the update of the agents waits.',
    "Read the new pod's log. If it is Pending, make room for two agents. To replace the old pod anyway, delete it.",
    AGENT_LOG,
  ),
  ReleaseTooOld: {
    brief: 'the agent or fetcher on {node} needs an upgrade',
    ...warning(
      "The agent or its fetcher is too old for this model, or the agent's release is unknown. It keeps serving, but gets no new version.",
      "With agent.updateStrategy OnDelete, delete the node's agent and fetcher pods. Otherwise remove or update the tag in the chart's image.edgeAgent, and check that the node has the new image.",
      DESCRIBE_AGENT,
    ),
  },
  DownloadFailed: warning(
    'The node cannot download the version. It retries.',
    'Check its link.',
    FETCHER_LOG,
  ),
  KeysChanged: warning(
    'The fetcher trusts an earlier certificate of the hub, and cannot connect.',
    'Restart the agents and their fetchers (docs/guides/operations.md), or restore the Secrets (docs/guides/backup.md).',
    'kubectl get secrets,pods -n {system}',
  ),
  ManifestUntrusted: warning(
    'The agent does not trust the key that signed the version.',
    'After a rotation, the node catches up within a few minutes. If it does not, `tributary keys status` names the pod that lacks the key.',
    AGENT_LOG,
  ),
  ManifestMismatch: agentProblem('The version is signed for another model.'),
  VersionRollback: agentProblem('The agent refuses a version that is older than its own.'),
  VersionConflict: agentProblem('The agent already has other bytes under this version number.'),
  DigestMismatch: agentProblem('The downloaded file does not match its signature.'),
  ModelUnusable: {
    brief: '{node} cannot run the version',
    ...warning('The agent cannot load or run the version.', ...BAD_VERSION),
  },
  WeightsInvalid: agentProblem("The version's safetensors header is invalid."),
  ModelSetAside: {
    brief: 'the version crashes the agent on {node}',
    ...warning('The version crashed the agent repeatedly.', ...BAD_VERSION),
  },
  ModelFailing: {
    brief: 'the version fails requests on {node}',
    ...agentProblem('The version failed most requests, and the node rolled it back.'),
  },
  LoadInterrupted: agentProblem('Loading was interrupted. The agent retries.'),
  DiskUnusable: DISK_UNUSABLE,
  AgentSilent: agentProblem("The node's model server does not respond."),
  ErrImagePull: NO_IMAGE,
  ErrImageNeverPull: NO_IMAGE,
  ImagePullBackOff: NO_IMAGE,
  CrashLoopBackOff: {
    brief: 'the agent on {node} keeps crashing',
    ...agentProblem("The agent's pod keeps crashing."),
  },
  InternalError: agentProblem('The agent had an unexpected error.'),
}
