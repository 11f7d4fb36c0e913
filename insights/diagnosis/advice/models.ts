// Advice for each condition reason of an EdgeModel.
import type { REASONS } from '#crds/reasons.ts'
import { type AdviceTable, critical, HUB_LOG, info, LIST_NODES, VERSIONS, warning } from './advice.ts'
import { HUB_ADVICE } from './hub.ts'

export const DESCRIBE_MODEL = 'kubectl describe em -n {namespace} {name}'
const EDIT = 'kubectl edit em -n {namespace} {name}'
const rollout = (action: string): string => `kubectl tributary rollout ${action} -n {namespace} {name}`
/** A command that changes something is offered only where the next step has no condition. */
const SHOW_ROLLOUT = rollout('status --watch=false')
const FOLLOW = ['No action is needed. Follow the rollout.', rollout('status')] as const
const CHECK_SOURCE = 'Check spec.source.storageUri, its credentials, and that the hub can reach it.'

export const MODEL_ADVICE: AdviceTable<keyof typeof REASONS.EdgeModel> = {
  ...HUB_ADVICE,
  UnprotectedAncestors: warning(
    'The guarantee of the current version does not cover all of its training.',
    'If the message names training on the same data, create another EdgeModel from the untrained file.',
    VERSIONS,
  ),
  UnprotectedReleases: info(
    'The guarantee covers training, but not what nodes report or answer while they serve the model.',
    'If requests contain the protected data, remove what the message names: see docs/concepts/threat-model.md.',
    DESCRIBE_MODEL,
  ),
  Admitting: info(
    'The hub is reading the model file.',
    "Wait. If it takes long, read the hub's log.",
    HUB_LOG,
  ),
  ModelRefused: critical(
    'The hub rejected the model file, so the model has no version.',
    "Correct spec.source, or push another file. If memory is the cause, raise the chart's hub.resources.limits.memory.",
    EDIT,
  ),
  AdoptionRequired: critical(
    'The hub or the nodes have versions of an earlier EdgeModel with this name. Running agents keep serving them.',
    'Set spec.recovery.adopt to the UID in the message to keep them, or spec.recovery.discard to delete them.',
    EDIT,
  ),
  NameConflict: warning(
    'Another EdgeModel on the same nodes has this name, so requests for the short name fail.',
    'Make clients request {namespace}.{name}, or separate the models with spec.serving.nodeSelector.',
  ),
  AwaitingPush: warning(
    'The model has no file yet.',
    'Push one, or set spec.source.',
    'kubectl tributary push -n {namespace} {name} MODEL_FILE',
  ),
  SourceUnreachable: {
    ...critical('The hub cannot fetch the model file. It retries.', CHECK_SOURCE, EDIT),
    byCondition: {
      SourceImported: warning(
        'The hub cannot fetch the changed source. It retries; existing versions keep serving.',
        CHECK_SOURCE,
        EDIT,
      ),
    },
  },
  Importing: info('The hub is reading the changed source.', 'Wait for the new version.', VERSIONS),
  SourceRejected: warning(
    'The hub rejected the changed source. Existing versions keep serving.',
    'Set spec.source to a file that fits the current version (docs/guides/versions.md).',
    EDIT,
  ),
  AlreadyInLineage: info(
    'An earlier version already has the file of spec.source, so no version was made.',
    'To return to that version, set spec.rollout.version or spec.source.force.',
    VERSIONS,
  ),
  SourceNotRead: info(
    'The model continued its earlier versions after a restore, and did not import spec.source.',
    'To import it, change spec.source.revision.',
    EDIT,
  ),
  AgentMemoryLow: warning(
    "The newest version is too large for the agents' memory.",
    "Raise the chart's agent.resources.limits.memory to the value in the message.",
  ),
  NoPredictions: warning(
    'Agents do not run a safetensors model, so settings that need predictions cannot work.',
    'Remove the fields that the message names.',
    EDIT,
  ),
  ThreadsDiffer: info(
    'Some agents do not use the requested number of threads. They keep serving.',
    'If this lasts, lower spec.serving.threads, or upgrade the agents.',
  ),
  RollingOut: info('Nodes are loading the version.', ...FOLLOW),
  NoMatchingNodes: warning(
    "The rollout cannot start, because its first step's selector matches no serving node.",
    'Label a node, or change spec.rollout.steps[0].nodeSelector.',
    LIST_NODES,
  ),
  CanariesLost: critical(
    'Nodes disconnected soon after they received the version, which may have crashed them. The rollout waits.',
    'Check these nodes. If the version is the cause, use rollout abort; otherwise rollout promote.',
    SHOW_ROLLOUT,
  ),
  Soaking: info("The step's nodes serve the version, and wait for minReadySeconds.", ...FOLLOW),
  Measuring: info('The gates are measuring the version.', ...FOLLOW),
  WaitingForWindow: info('Nodes switch when the next of spec.rollout.windows opens.', ...FOLLOW),
  AwaitingConfirmation: info(
    'Nodes wait for a local confirmation of the version.',
    'Confirm it on each node (docs/guides/edge.md), or unset spec.rollout.requireConfirmation.',
  ),
  AwaitingPin: info(
    'The last step has ended. The remaining nodes still serve the previous version.',
    'Promote the version to update them.',
    rollout('promote'),
  ),
  Paused: info('The rollout is paused.', 'Promote it to resume.', rollout('promote')),
  ProgressDeadlineExceeded: warning(
    'The rollout is stuck: its step has taken longer than spec.rollout.progressDeadlineSeconds.',
    'See what the step waits for, then abort or promote it.',
    SHOW_ROLLOUT,
  ),
  RollingBack: warning('The version was rejected, and its nodes are rolling back.', ...FOLLOW),
  RolledBack: warning(
    'The version was rejected and rolled back.',
    'Publish a corrected version. If the version was not at fault, use rollout retry.',
    SHOW_ROLLOUT,
  ),
  InternalError: critical('The hub cannot continue the rollout. It retries.', "Read the hub's log.", HUB_LOG),
  VersionNotFound: critical(
    'The pinned version does not exist, so the rollout has stopped.',
    'Set spec.rollout.version to a version that exists, or remove it.',
    VERSIONS,
  ),
  GateFailed: info(
    'The last measured version failed a gate.',
    'Compare status.rollout.gates with spec.rollout.gates.',
    DESCRIBE_MODEL,
  ),
  NotEnoughData: info(
    'The model has answered too few requests for a decision.',
    'Wait for more requests, or add nodes in spec.rollout.steps.',
  ),
  NoMeasurements: info(
    'A gate has no measurements: the model gets no requests or no labels, or its agents are outdated.',
    "Send requests to the step's nodes, or remove the gate from spec.rollout.gates.",
  ),
  Drifted: warning(
    "Predictions have drifted since the version's first day. A campaign starts automatically.",
    'Check the sensors, and that status.retraining names a new campaign.',
    DESCRIBE_MODEL,
  ),
  CampaignNotFound: warning(
    'The model is never retrained, because the campaign to repeat does not exist.',
    'Create it, or correct spec.retraining.federatedRoundRef.',
    'kubectl get fr -n {namespace}',
  ),
  CampaignOfOtherModel: warning(
    'The model is never retrained, because the campaign to repeat trains another model.',
    'Correct spec.retraining.federatedRoundRef.',
    EDIT,
  ),
  ScheduleUnusable: warning(
    'The retraining schedule never fires.',
    'Correct the schedule or its time zone in spec.retraining.',
    EDIT,
  ),
  NodesNotReady: info(
    'The nodes that still lack the version are offline. They load it when they return.',
    'Check their power and network.',
    'kubectl get nodes',
  ),
  AgentsNotConnected: warning(
    'Ready nodes have no agent that is connected to the hub. Running agents keep serving, but get no new version.',
    "Check that the nodes have agent pods and reach the chart's hub.address, and read the fetchers' logs.",
    'kubectl get pods -n {system} -l app.kubernetes.io/component=agent-fetcher -o wide',
  ),
  AgentsFailing: critical('Agents cannot load the version.', 'Read status.agents.', DESCRIBE_MODEL),
  AwaitingRollout: info('The version is exported once it is rolled out.', ...FOLLOW),
  Publishing: info(
    'The hub is exporting the version.',
    "Wait. If it takes long, read the hub's log.",
    HUB_LOG,
  ),
  CredentialsMissing: warning(
    'Versions are not exported, because the hub has no credentials for spec.publishTo.',
    'Add them to the Secret that the message names (docs/guides/export.md).',
  ),
  PublishDenied: warning(
    "Versions are not exported, because the server of spec.publishTo denies the hub's request.",
    'Renew the credentials, or let them write there (docs/guides/export.md).',
  ),
  VersionTaken: warning(
    'The version is not exported, because the destination already has another file under its name.',
    'Delete that file, or change storageUri in spec.publishTo.',
    EDIT,
  ),
  PublishFailed: warning(
    'Versions are not exported, because the server of spec.publishTo fails or is unreachable. The hub retries.',
    'Check the server, and that the hub can reach it.',
    HUB_LOG,
  ),
  TfliteOmitted: warning(
    'The newest version has no .tflite form, so microcontrollers cannot get it.',
    'Remove the cause that the message names, and publish a new version (docs/guides/tflite.md).',
  ),
  Imported: null,
  HistoryLimited: null,
  ThreadsApplied: null,
  TfliteAvailable: null,
  Admitted: null,
  AllAgentsUpdated: null,
  Pinned: null,
  GatesPassed: null,
  RetrainingReady: null,
  NotDrifted: null,
  NotServed: null,
  Published: null,
}
