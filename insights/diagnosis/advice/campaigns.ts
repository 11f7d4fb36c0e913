// Advice for each condition reason of a FederatedRound.
import type { REASONS } from '#crds/reasons.ts'
import { type AdviceTable, critical, HUB_LOG, info, LIST_NODES, warning } from './advice.ts'
import { BUDGET_ADVICE } from './budgets.ts'
import { HUB_ADVICE } from './hub.ts'

export const DESCRIBE_CAMPAIGN = 'kubectl describe fr -n {namespace} {name}'
export const EDIT_CAMPAIGN = 'kubectl edit fr -n {namespace} {name}'
export const LIST_PODS = 'kubectl get pods -n {namespace} -l tributary.dev/federated-round={uid} -o wide'
const EDIT_PROFILE = 'kubectl edit devprof -n {namespace} {profile}'
const WHY_MODEL = 'kubectl tributary why -n {namespace} em/{model}'
const LIST_VERSIONS = 'kubectl tributary versions -n {namespace} {model}'

export const CAMPAIGN_ADVICE: AdviceTable<keyof typeof REASONS.FederatedRound> = {
  ...BUDGET_ADVICE,
  HubUnreachable: HUB_ADVICE.HubUnreachable,
  HubDataLost: HUB_ADVICE.HubDataLost,
  HubOutdated: { ...HUB_ADVICE.HubOutdated, severity: 'Critical' },
  DiskFull: {
    ...HUB_ADVICE.DiskFull,
    byCondition: {
      ControllersAvailable: critical(
        "An edge controller's disk is full, so its zone accepts no updates.",
        'Free space on the node that status.tiers names. The round then resumes.',
        DESCRIBE_CAMPAIGN,
      ),
    },
  },
  ModelNotFound: critical(
    'EdgeModel {model} does not exist in this namespace.',
    'Create it, or recreate the campaign with the right spec.modelRef.name.',
    'kubectl get em -n {namespace}',
  ),
  ProfileNotFound: critical(
    'A DeviceProfile that the campaign names does not exist in this namespace.',
    'Create it, or correct spec.participants.profiles.',
    'kubectl get devprof -n {namespace}',
  ),
  DatasetNotFound: critical(
    'No DeviceProfile of the campaign declares data set {dataset}, or the data set of its labels.',
    "Add it to the profile's spec.datasets, or recreate the campaign with the right spec.dataset.",
    EDIT_PROFILE,
  ),
  DataMismatch: critical(
    'Data set {dataset}, the model and spec.training.augmentation do not fit together.',
    'Correct the field that the message names.',
  ),
  PrivacyConflict: critical(
    'The privacy settings cannot hold with this model, data set or epsilon.',
    'Make the change that the message names (docs/guides/privacy.md).',
  ),
  NoiseDrownsLearning: warning(
    'A round has too few updates for the noise of the guarantee, so the model will hardly learn.',
    'Add nodes or raise spec.participants.perRound, or recreate the campaign with fewer trained parameters, fewer maxRounds or type Rows.',
    DESCRIBE_CAMPAIGN,
  ),
  RowsNotIndependent: warning(
    'A setting lets one row decide about others, so the campaign can reveal more than its epsilon states.',
    'Remove the setting that the message names, and recreate the campaign (docs/guides/privacy.md).',
    DESCRIBE_CAMPAIGN,
  ),
  GroupsChange: warning(
    "The masked groups change between rounds, so the hub can estimate each node's update from their sums.",
    'Remove spec.participants.perRound, or recreate the campaign with a Rows guarantee (docs/guides/secure-aggregation.md).',
    DESCRIBE_CAMPAIGN,
  ),
  TrainerNotAllowed: critical(
    'The container trainer is not allowed to run, or to read the data set.',
    "Add its image to the chart's trainers.allowed, and set allowTrainers on the profile's data set.",
    EDIT_PROFILE,
  ),
  LinkUnknown: critical(
    'spec.transfer.linkFraction needs a bandwidth that a DeviceProfile does not state.',
    'Set spec.link.bandwidth in the profiles that the message names.',
    EDIT_PROFILE,
  ),
  ModelNotReady: info('The hub has not admitted EdgeModel {model} yet.', 'Check the model.', WHY_MODEL),
  ModelCompiling: info(
    'The hub is compiling the model to learn its size.',
    "If this lasts, read the hub's log.",
    HUB_LOG,
  ),
  WaitingForModel: warning('The campaign is waiting for EdgeModel {model}.', 'Check the model.', WHY_MODEL),
  ModelRefused: critical(
    'The hub rejected EdgeModel {model}.',
    "Correct the model's spec.source, or push another file.",
    WHY_MODEL,
  ),
  ModelReplaced: critical(
    'EdgeModel {model} was deleted and created again while the campaign ran.',
    'Check that the new model is the intended one.',
    LIST_VERSIONS,
  ),
  TrainingNotPossible: critical(
    'The hub cannot compile the model for training with these settings.',
    'Change the field of spec.training or the memory limit that the message names.',
  ),
  VersionNotFound: critical(
    'The hub does not have the version to evaluate.',
    'Set spec.task.evaluation.version to a version that exists.',
    LIST_VERSIONS,
  ),
  NotEnoughNodes: critical(
    'Fewer nodes can take part than a round needs.',
    "Label more nodes to match the profile's spec.nodeSelector, or lower spec.completion.minUpdates.",
    LIST_NODES,
  ),
  TooSlow: critical(
    'Too few nodes have a link that can make the deadline.',
    'Raise spec.completion.deadlineSeconds, or recreate the campaign with the codec that the message names in spec.transfer.',
    DESCRIBE_CAMPAIGN,
  ),
  DataAllowanceUsed: info(
    'The campaign is waiting for the data allowance of its nodes.',
    "Wait until status.nextStart, or raise the DeviceProfile's spec.link.bytesPerDay. If nextStart keeps moving, another campaign uses the allowance first: suspend it.",
  ),
  DataAllowanceTooSmall: critical(
    'One round needs more data than the nodes may use in a day.',
    "Raise the DeviceProfile's spec.link.bytesPerDay, or recreate the campaign with a smaller codec in spec.transfer.",
    DESCRIBE_CAMPAIGN,
  ),
  TooManyRefusals: critical(
    'Too few nodes are left, because the updates of the others kept being rejected.',
    'Fix the cause that status.rejections names. Then raise spec.participants.maxRefusals, or list the nodes in spec.participants.readmit.',
    DESCRIBE_CAMPAIGN,
  ),
  LowCharge: info(
    'The campaign is waiting for its nodes to charge.',
    'Connect the nodes to mains power, or lower spec.participants.minCharge.',
  ),
  OutsideWindow: info(
    'The campaign is waiting for its next window.',
    'Wait until status.nextStart, or change spec.participants.windows.',
  ),
  WindowInvalid: critical(
    'A window of the campaign can never open.',
    'Correct the entry of spec.participants.windows that the message names.',
  ),
  WaitingForNodes: warning(
    'The campaign is waiting for nodes or DeviceProfiles.',
    'Read the condition ParticipantsAvailable.',
    DESCRIBE_CAMPAIGN,
  ),
  StartDeadlineExceeded: critical(
    'The campaign waited too long for its model or its nodes.',
    'Provide what the message names, or raise spec.startDeadlineSeconds.',
  ),
  DeadlineExceeded: critical(
    'The campaign did not finish in the time allowed.',
    'Raise spec.activeDeadlineSeconds, or lower spec.rounds.',
  ),
  RetryingRound: warning(
    'The round received too few updates and is being repeated.',
    'Check the training pods. If they are only slow, raise spec.completion.deadlineSeconds.',
    LIST_PODS,
  ),
  QuorumNotReached: critical(
    'No attempt at a round received enough updates.',
    'Raise spec.completion.deadlineSeconds, or lower spec.completion.minUpdates.',
    DESCRIBE_CAMPAIGN,
  ),
  BaseReplaced: critical(
    'An imported version replaced the one that the campaign started from, so its result was not published.',
    'Check that the imported version is the one to continue from.',
    LIST_VERSIONS,
  ),
  MergeDiverged: critical(
    'The merged parameters became infinite or NaN.',
    'Check the data of the nodes in status.outliers, or lower spec.training.optimizer.learningRate.',
    DESCRIBE_CAMPAIGN,
  ),
  ModelNotFinite: critical(
    'Nodes evaluate the merged model as NaN or infinite, so these rounds are not published.',
    "Lower the learning rates and check the nodes' data. For a container trainer, list BatchNormalization's statistics in spec.trainer.container.runningState.",
    DESCRIBE_CAMPAIGN,
  ),
  ControllersStarting: info('Edge controllers are starting.', 'Wait, or check their pods.', LIST_PODS),
  ControllersMissing: warning(
    'Some zones have no working edge controller. Their nodes wait, or use the hub directly.',
    'Check the controllers that status.tiers lists.',
    LIST_PODS,
  ),
  NoZones: warning(
    'No node has the zone label, so all nodes use the hub directly.',
    'Give the nodes the label that the message names.',
    LIST_NODES,
  ),
  AwaitingPods: info(
    'The campaign is deleted, and waits for its pods to stop.',
    'Wait for their nodes to return, or for spec.maxOfflineSeconds.',
    LIST_PODS,
  ),
  PodsGivenUp: warning(
    'The deleted campaign stopped waiting for pods on unreachable nodes. They may still run.',
    'Check these nodes when they return.',
    LIST_PODS,
  ),
  PodsRejected: critical(
    "The API server rejects the campaign's pods.",
    "Change the namespace's quota or Pod Security level, or spec.template.resources. The operator retries.",
    'kubectl describe namespace {namespace}',
  ),
  Suspended: info(
    'The campaign is suspended.',
    'To resume it, set spec.suspend to false.',
    `kubectl patch fr -n {namespace} {name} --type=merge -p '{"spec":{"suspend":false}}'`,
  ),
  Failed: critical('The campaign has failed.', 'Read the condition Failed.', DESCRIBE_CAMPAIGN),
  NoEvaluations: warning(
    'No node evaluated the last round, so it has no metrics.',
    'Check spec.evaluation, and that the nodes have enough rows to hold some out.',
  ),
  MetricMissing: warning(
    'The last round lacks a metric that the spec asks for.',
    'Correct spec.evaluation.metrics or spec.until.metric (docs/guides/metrics.md).',
  ),
  NoAnomalyThreshold: warning(
    'No node sent anomaly scores, so the version has no threshold and cannot classify.',
    'Hold out more samples with spec.evaluation, or lower spec.survey.minSamples.',
  ),
  NoBetterThanBaseline: warning(
    'The model does not beat a trivial predictor.',
    'Check the labels and their scale. For rare classes, set spec.training.classWeights.',
  ),
  GlobalModelServed: info(
    'The metrics describe personalized models, but nodes serve the global one.',
    'To serve them, train with spec.personalization.serve: Personalized.',
  ),
  GlobalModelEvaluated: info(
    'The metrics describe the global model, but nodes serve personalized ones.',
    'For the served models, use the metrics of the campaign that trained the version.',
    LIST_VERSIONS,
  ),
  GroupsDivided: warning(
    'Rows of one group are both trained on and held out, so the metrics may be too good for new groups.',
    'Train with spec.evaluation.split: Groups.',
  ),
  SortedByLabel: warning(
    'The data is sorted by label, so nodes evaluate other classes than they train on.',
    'Train with spec.evaluation.split: Stratified.',
  ),
  HeldOutChanged: warning(
    'The rounds were evaluated on different samples, so none is the best.',
    'Remove spec.until.patience and spec.publish: BestRound, or train on files that do not change.',
  ),
  LocalStateLost: warning(
    "A node's campaign directory was deleted or damaged, so it trained without its local state.",
    'Check the disk and the cleanup jobs of the node that the message names (docs/guides/edge.md).',
  ),
  SamePartition: warning(
    'The Flower app read its partition, which is the same on every node.',
    'Load the data from node_config["data-path"], or use --node-config (docs/guides/flower-nvflare.md).',
  ),
  MissedFirstRound: warning(
    'The NVFlare script started after round 0, so it skipped any setup of that round.',
    'If it sets up a protection there, do that in its first training instead, and train again.',
  ),
  StatisticsOmitted: warning(
    'The statistics leave out part of the data.',
    'Use fewer or wider bins in spec.task.statistics.',
  ),
  PodMemoryLow: warning(
    'Training may need more memory than its pods have.',
    'Raise spec.template.resources.limits.memory to the estimate in the message.',
    EDIT_CAMPAIGN,
  ),
  AgentMemoryLow: warning(
    "The model's versions are too large for the agents' memory.",
    "Raise the chart's agent.resources.limits.memory to the value in the message.",
  ),
  CompilerWarning: warning(
    'The model trains, but perhaps not as intended.',
    'Check the parameters or operators that the message names.',
    'tributary model inspect MODEL_FILE',
  ),
  Restored: info(
    'The campaign completed before a restore, and was not run again.',
    'To train again, delete the FederatedRound and apply it again.',
  ),
  ModelReady: null,
  EnoughNodes: null,
  AllConnected: null,
  RoundPlanned: null,
  RoundRunning: null,
  RoundsDone: null,
  TargetReached: null,
  StoppedImproving: null,
  Completed: null,
  InProgress: null,
  NotFailed: null,
}
