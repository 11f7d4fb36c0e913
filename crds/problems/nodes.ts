// Advice for the reasons in status.participants and status.agents. {node} is the first node with the reason.
import { type Advice, info, warning } from './advice.ts'
import { DESCRIBE_CAMPAIGN, DESCRIBE_NODE, HUB_LOG, VERSIONS } from './commands.ts'

const ON_NODE = '--field-selector spec.nodeName={node}'
const POD = `-n {namespace} -l tributary.dev/federated-round={uid},app.kubernetes.io/component=training ${ON_NODE}`
export const DESCRIBE_POD = `kubectl describe $(kubectl get pods ${POD} -o name) -n {namespace}`
const POD_LOG = `kubectl logs -n {namespace} $(kubectl get pods ${POD} -o name) --all-containers --tail=50`
const DELETE_POD = `kubectl delete pods ${POD}`
const systemLog = (component: string): string =>
  `kubectl logs -n {system} $(kubectl get pods -n {system} -l app.kubernetes.io/component=${component} ${ON_NODE} -o name) --tail=50`
export const DESCRIBE_AGENT = `kubectl describe -n {system} $(kubectl get pods -n {system} -l app.kubernetes.io/component=agent ${ON_NODE} -o name)`
const AGENT_LOG = systemLog('agent')
const FETCHER_LOG = systemLog('agent-fetcher')

const NODE_UNREACHABLE = info('The node is unreachable.', 'Check its power and network.', DESCRIBE_NODE)
const OUTDATED_POD = warning(
  'The pod runs an older release that cannot do this task.',
  'Delete the pod, so that it is created again.',
  DELETE_POD,
)
const trainerProblem = (cause: string): Advice => warning(cause, "Read the trainer's log.", POD_LOG)
const outOfMemory = (cause: string, field: string, note = ''): Advice =>
  warning(cause, `Raise ${field}.${note}`, DESCRIBE_POD)
const NEW_TRAINER = ' To change spec.trainer, create another FederatedRound.'
const POD_MEMORY = 'spec.template.resources.limits.memory'

/** A campaign's pods are deleted when it ends, except those that a container trainer's message points to. */
export function withoutPod(advice: Advice): Advice {
  if (!advice.command?.includes(POD)) return advice
  const needsPod = /read the|delete the pod,/i.test(advice.next)
  const next = needsPod
    ? "Correct what the node's message says."
    : advice.next.replace(', then delete the pod', '')
  return { ...advice, next, command: DESCRIBE_CAMPAIGN }
}

/** These also occur on healthy nodes, so they explain a problem only if no other reason does. */
export const WEAK_REASONS = ['Late', 'PodPending', 'NotLoadedYet', 'Held']

export const PARTICIPANT_ADVICE: Readonly<Record<string, Advice>> = {
  KeysChanged: warning(
    'The training pod trusts an earlier certificate of the hub, and cannot connect.',
    'Delete the pod, so that it is created again. It keeps its finished updates.',
    DELETE_POD,
  ),
  NodeUnreachable: NODE_UNREACHABLE,
  NodeNotReady: info(
    'The node is not Ready, is cordoned, or has a taint that the campaign does not tolerate.',
    'Repair or uncordon the node, or add its taint to spec.template.tolerations.',
    DESCRIBE_NODE,
  ),
  TooSlow: info(
    'The node cannot make the deadline, so it is not asked.',
    'To include it, raise spec.completion.deadlineSeconds, or recreate the campaign with a smaller codec in spec.transfer.',
    DESCRIBE_CAMPAIGN,
  ),
  DataAllowanceUsed: info(
    "A round would exceed the node's data allowance, so it is not asked.",
    "To ask it more often, raise the DeviceProfile's spec.link.bytesPerDay.",
    DESCRIBE_CAMPAIGN,
  ),
  TooManyRefusals: warning(
    "Too many of the node's updates were rejected, so it is not asked.",
    'Find out why: it is faulty or hostile. To admit it again, add it to spec.participants.readmit with its count from status.rejections.',
    DESCRIBE_CAMPAIGN,
  ),
  LowCharge: info(
    "The node's battery is low, so it is not asked.",
    'Connect it to mains power, or lower spec.participants.minCharge.',
    DESCRIBE_CAMPAIGN,
  ),
  OutsideWindow: info(
    'The node is not asked until the next window.',
    'Wait until status.nextStart, or change spec.participants.windows.',
    DESCRIBE_CAMPAIGN,
  ),
  NodeGone: info('The node was deleted, or no longer matches.', 'Check its labels.', DESCRIBE_NODE),
  PodPending: info(
    'The training pod is not running yet.',
    "If this lasts, read the pod's events.",
    DESCRIBE_POD,
  ),
  PodFailed: warning(
    'The training pod failed, or its node rejected it.',
    "Read the pod's events.",
    DESCRIBE_POD,
  ),
  NotConnected: info(
    'The training pod is running, but is not connected to the hub.',
    "If the pod has just started, as after a resume, wait. Otherwise check that the node reaches the chart's hub.address, and that no proxy inspects TLS.",
    POD_LOG,
  ),
  Late: info(
    'The update did not arrive before the round closed.',
    'Raise spec.completion.deadlineSeconds, or set spec.lateUpdates. To change spec.lateUpdates, create another FederatedRound.',
  ),
  ColumnsDiffer: warning(
    "The node's columns differ from those of most nodes.",
    'Correct its data, or list the columns in spec.inputs of EdgeModel {model}. To change spec.inputs, create another EdgeModel.',
  ),
  SummaryRefused: warning('The hub rejected invalid data statistics.', "Check the node's data.", POD_LOG),
  EvaluationRefused: warning('The hub rejected invalid metrics.', "Check the node's data.", POD_LOG),
  TaskNotSupported: OUTDATED_POD,
  TrainerNotSupported: OUTDATED_POD,
  ProtectionNotSupported: {
    ...OUTDATED_POD,
    cause: "The pod or its edge controller lacks the campaign's clipping or privacy settings.",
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
  MaskMessageRejected: warning("The hub rejected the node's keys or shares.", "Read the pod's log.", POD_LOG),
  MaskingStalled: warning(
    'The pod was connected, but did not send its shares or masked update in time.',
    "Check the node's load and link, or raise spec.completion.deadlineSeconds.",
    POD_LOG,
  ),
  TrainerNotAllowed: info(
    "The container trainer may not read the node's data set.",
    "Set allowTrainers on the profile's data set, and list the image in the chart's trainers.allowed.",
  ),
  TrainerNotStarted: warning(
    'The container trainer cannot start.',
    "Check its image and command in spec.trainer.container, and that the data set's file exists. To change spec.trainer, create another FederatedRound.",
    DESCRIBE_POD,
  ),
  TrainerOutOfMemory: outOfMemory(
    'The container trainer ran out of memory.',
    'spec.trainer.container.resources.limits.memory',
    NEW_TRAINER,
  ),
  TrainerExited: trainerProblem('The container trainer exited, or keeps crashing.'),
  DatasetUnreadable: warning(
    'Data set {dataset} cannot be read.',
    "On the node, check that the path in the profile's spec.datasets exists, is readable and has valid rows.",
    'kubectl get devprof -n {namespace} {profile} -o jsonpath={.spec.datasets}',
  ),
  DatasetMismatch: warning(
    'Data set {dataset} does not fit the model.',
    "Make the columns and labels in the profile's spec.datasets agree with spec.inputs and spec.outputs of EdgeModel {model}. To change spec.inputs or spec.outputs, create another EdgeModel.",
  ),
  TrainingDiverged: warning(
    'The loss or a parameter became infinite or NaN.',
    "Lower spec.training.optimizer.learningRate, or scale the columns in the EdgeModel's spec.inputs. To change spec.training, create another FederatedRound. To change spec.inputs, create another EdgeModel.",
  ),
  GraphsUnusable: warning(
    'The training pod cannot load the compiled model.',
    'Check that the edge image is of the same release as the hub.',
    POD_LOG,
  ),
  DatasetTooSmall: warning(
    'The node has fewer training samples than the Rows guarantee assumes.',
    'Add data, or start a campaign with a lower spec.privacy.guarantee.rows.minRows. To change spec.privacy, create another FederatedRound.',
  ),
  DatasetNotProtected: warning(
    "A Rows guarantee cannot cover the node's data set.",
    'Train on files that do not change, with one sample per row and no missing or undeclared label, in a new campaign.',
  ),
  AssignmentRejected: warning(
    "The hub asked for work that the pod's own privacy settings do not allow.",
    'Check that hub and edge controllers are of this release. After a restore of the hub, start a new campaign.',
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
  DiskUnusable: warning(
    "The node's disk is full or not writable.",
    'Free space on the node, or repair its disk.',
    DESCRIBE_NODE,
  ),
  UpdateRefused: warning('The hub rejected the update.', "Read the pod's log.", POD_LOG),
  MaskingRejected: warning(
    'The pod rejected a step of secure aggregation.',
    'The next attempt usually succeeds. If the hub was restored from a backup, create a new FederatedRound.',
    POD_LOG,
  ),
  TrainerCrashed: outOfMemory(
    'Training crashed, usually for lack of memory.',
    `${POD_MEMORY}, or that of spec.trainer.container`,
    NEW_TRAINER,
  ),
  TrainerFailed: trainerProblem('The container trainer reported an error.'),
  TrainerResultInvalid: trainerProblem("The container trainer's result does not match the model."),
  TrainerUnresponsive: trainerProblem('The container trainer did not ask for its task in time.'),
  TrainerHung: trainerProblem('The container trainer stopped responding. Its pod is being replaced.'),
  TrainerKilled: warning(
    'Training crashed the pod twice, usually for lack of memory, and the pod has given up.',
    `Raise ${POD_MEMORY} as the message says, then delete the pod.`,
    DELETE_POD,
  ),
  InternalError: warning('The training pod had an unexpected error.', "Read the pod's log.", POD_LOG),
}

const BAD_VERSION = [
  "Check the chart's agent.resources.limits.memory, or return to the previous version with rollout undo.",
  VERSIONS,
] as const
const agentProblem = (cause: string): Advice => warning(cause, "Read the agent's log.", AGENT_LOG)

const NO_IMAGE = warning(
  "The agent's pod cannot get its image.",
  "Check the chart's image.edgeAgent, and that the node has that image or can pull it.",
  DESCRIBE_AGENT,
)

export const AGENT_ADVICE: Readonly<Record<string, Advice>> = {
  NodeUnreachable: NODE_UNREACHABLE,
  NodeNotReady: info('The node is not Ready.', 'Check its kubelet.', DESCRIBE_NODE),
  NoAgent: info(
    'No agent has reported from the node.',
    "If this lasts, check that the chart's agent.nodeSelector and agent.tolerations cover the node.",
    `kubectl get pods -n {system} ${ON_NODE}`,
  ),
  NotLoadedYet: info(
    'The node has not loaded the version yet.',
    "If this lasts, read its fetcher's log.",
    FETCHER_LOG,
  ),
  Held: info(
    'The node is held at its version.',
    'To release it, remove the label tributary.dev/hold or the local override (docs/guides/edge.md).',
  ),
  HubDataLost: warning(
    'The node serves a version that the hub lost, and cannot upload it.',
    "Restore the hub's volume, or set spec.recovery.skipVersions (docs/guides/backup.md).",
  ),
  AgentOutdated: warning(
    'The agent is too old to install this version.',
    'Upgrade the agents.',
    'kubectl rollout status -n {system} daemonset/tributary-agent',
  ),
  NotConnected: warning(
    'The agent is not connected to the hub.',
    "Check that the node reaches the chart's hub.address.",
    FETCHER_LOG,
  ),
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
    'If the signing key was replaced, restart the hub and then the agents (docs/guides/operations.md), or restore the Secrets (docs/guides/backup.md).',
    AGENT_LOG,
  ),
  ManifestMismatch: agentProblem('The version is signed for another model.'),
  VersionRollback: agentProblem('The agent refuses a version that is older than its own.'),
  VersionConflict: agentProblem('The agent already has other bytes under this version number.'),
  DigestMismatch: agentProblem('The downloaded file does not match its signature.'),
  ModelUnusable: warning('The agent cannot load or run the version.', ...BAD_VERSION),
  WeightsInvalid: agentProblem("The version's safetensors header is invalid."),
  ModelSetAside: warning('The version crashed the agent repeatedly.', ...BAD_VERSION),
  ModelFailing: agentProblem('The version failed most requests, and the node rolled it back.'),
  LoadInterrupted: agentProblem('Loading was interrupted. The agent retries.'),
  DiskUnusable: warning(
    "The node's disk is full or not writable.",
    'Free space on the node, or repair its disk.',
    DESCRIBE_NODE,
  ),
  AgentSilent: agentProblem("The node's model server does not respond."),
  ErrImagePull: NO_IMAGE,
  ErrImageNeverPull: NO_IMAGE,
  ImagePullBackOff: NO_IMAGE,
  CrashLoopBackOff: agentProblem("The agent's pod keeps crashing."),
  InternalError: agentProblem('The agent had an unexpected error.'),
}
