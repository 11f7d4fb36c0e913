// Lists the ATTENTION text of every reason that the user must act on. All other reasons leave the column empty.
import { describe, expect, it } from 'vitest'
import { AGENT_ADVICE, PARTICIPANT_ADVICE } from '../nodes/reasons.ts'
import { REASONS } from '../problems.ts'
import type { Rows } from '../row.ts'
import { aCondition, showCampaign, showModel, showProfile } from '../../testing/attention.ts'

type Texts = Record<string, string>

const CAMPAIGN: Texts = {
  ModelNotFound: 'EdgeModel digits not found',
  ProfileNotFound: 'a DeviceProfile is not found',
  DatasetNotFound: 'no profile has data set digits',
  DataMismatch: 'data set and model do not fit together',
  PrivacyConflict: 'privacy conflict',
  TrainerNotAllowed: 'trainer not allowed',
  LinkUnknown: 'a profile lacks link.bandwidth',
  ModelRefused: 'EdgeModel digits was rejected',
  TrainingNotPossible: 'the model cannot be compiled for training',
  VersionNotFound: 'version not found',
  NotEnoughNodes: 'too few nodes can train',
  TooSlow: "the nodes' links are too slow for the deadline",
  AwaitingApproval: 'waits for sites to accept it',
  SiteRefused: 'site refused',
  ReleaseTooOld: 'sites run a release that is too old',
  DataAllowanceTooSmall: 'data allowance too small',
  TooManyRefusals: 'too many nodes had their updates rejected',
  LowCharge: 'waits for nodes to charge',
  WindowInvalid: 'one of its windows can never open',
  StartDeadlineExceeded: 'timed out while waiting',
  PrivacyBudgetExceeded: 'privacy budget exceeded',
  GuaranteeMissing: 'a PrivacyBudget requires a guarantee',
  BudgetUnreadable: 'budget unreadable',
  ReservationRejected: 'cannot reserve rounds in the PrivacyBudget',
  HubUnreachable: 'hub unreachable',
  ModelReplaced: 'its EdgeModel was deleted and recreated',
  DeadlineExceeded: 'activeDeadlineSeconds has passed',
  RetryingRound: 'too few updates arrived in time; repeats the round',
  QuorumNotReached: 'too few updates arrived in time',
  BaseReplaced: 'an import replaced its base version',
  MergeDiverged: 'the merged model is NaN or infinite',
  SumOverflow: 'sum overflow',
  DiskFull: "the hub's disk is full",
  HubDataLost: 'hub data lost',
  ControllersMissing: 'a zone has no edge controller',
  NoZones: 'no node has the zone label',
  NamespaceTerminating: 'namespace terminating',
  PodsGivenUp: 'its pods may still run on offline nodes',
  HubOutdated: 'hub outdated',
  HubRejected: 'the hub rejects this object',
  PodsRejected: 'the API server rejects its pods',
  Suspended: 'waits until spec.suspend is false',
  NoiseDrownsLearning: "too few nodes for the guarantee's noise",
  GroupsChange: 'changing groups weaken the masks',
  MembersChanged: 'changing members weaken the masks',
  ModelNotFinite: 'the model is NaN or infinite',
  NoEvaluations: 'no evaluations',
  MetricMissing: 'metric missing',
  NoAnomalyThreshold: 'no anomaly threshold',
  NoBetterThanBaseline: 'no better than baseline',
  GroupsDivided: 'groups are both trained on and held out',
  OriginalSplitKept: "the retraining's split is unsuitable",
  SortedByLabel: 'the data is sorted by label',
  NodesNeverCounted: 'a node was asked, but never counted',
  HeldOutChanged: 'held-out rows changed between rounds',
  EvaluatorsMissing: 'evaluators missing',
  NotImproved: 'not published: no better than its base',
  NotCompared: 'not published: evaluators sent no scores',
  LocalStateLost: 'local state lost',
  SamePartition: 'all nodes read the same partition',
  MissedFirstRound: 'missed first round',
  KeyNotSent: 'the trainer asked for a missing config key',
  UntestedVersion: 'untested Flower or NVFlare release',
  PartialModel: 'partial model',
  StatisticsOmitted: 'statistics omitted',
  PodMemoryLow: "the pods' memory limit may be too low",
  AgentMemoryLow: "the agents' memory limit is too low",
  EditIgnored: 'edit has no effect; recreate the campaign',
  PodsOutdated: 'pods lack the last edit; delete them',
  CompilerWarning: 'compiler warning',
}

const MODEL: Texts = {
  ModelRefused: 'the hub rejected the model file',
  HubDataLost: 'hub data lost',
  AdoptionRequired: 'earlier versions exist; adopt or discard them',
  AwaitingPush: 'has no model file; push one',
  SourceUnreachable: 'cannot fetch spec.source',
  SourceRejected: 'the hub rejected the new spec.source',
  AlreadyInLineage: 'spec.source is an old version; not imported',
  ConfigMapChanged: 'ConfigMap changed; raise spec.source.revision to import',
  HubUnreachable: 'hub unreachable',
  HubRejected: 'the hub rejects this object',
  HubOutdated: 'hub outdated',
  NoMatchingNodes: "the first step's selector matches no node",
  CanariesLost: 'v5 has lost its canary pi-2',
  AwaitingConfirmation: 'waits for confirmation on the nodes',
  AwaitingPin: 'v5 waits to be promoted',
  Paused: 'paused; v5 waits',
  ProgressDeadlineExceeded: 'v5 is stuck: pi-2 is disconnected',
  RollingBack: 'v5 failed the gate errorRate',
  RolledBack: 'v5 failed the gate errorRate',
  DiskFull: "the hub's disk is full",
  InternalError: 'internal error in the hub',
  VersionNotFound: 'the pinned version does not exist',
  AgentsNotConnected: 'agents not connected',
  AgentsFailing: 'agents failing',
  NameConflict: 'another model on its nodes has this name',
  KeysChanged: 'keys changed',
  AgentMemoryLow: "the agents' memory limit is too low",
  NoPredictions: 'a safetensors model makes no predictions',
  VolumeAlmostFull: "the hub's disk is almost full",
  Drifted: 'predictions have drifted',
  CampaignNotFound: 'the campaign to repeat is not found',
  CampaignOfOtherModel: 'the campaign to repeat trains another model',
  PrivacyConflict: 'the campaign to repeat cannot give its privacy',
  ScheduleUnusable: 'the retraining schedule never fires',
  CredentialsMissing: 'no credentials for spec.publishTo',
  PublishDenied: 'spec.publishTo denies access',
  VersionTaken: 'spec.publishTo has another file of this version',
  PublishFailed: 'cannot export to spec.publishTo',
  TfliteOmitted: 'tflite omitted',
  TfliteWithheld: 'tflite withheld',
  UnprotectedAncestors: 'earlier training had no guarantee',
}

const PROFILE: Texts = {
  NoNodesMatched: 'no node matches spec.nodeSelector',
  NamespaceTerminating: 'namespace terminating',
  SpecWarnings: 'part of the spec cannot work as written',
  ModelNotFound: 'an EdgeModel that it names is not found',
  ModelMismatch: 'the model does not fit',
  CollectorsFailing: 'collectors failing',
  SourceUnreachable: 'cannot connect to the device or broker',
  SecretNotFound: 'its Secret is missing',
  MessagesRefused: 'messages refused',
  ReadingsDropped: 'readings dropped',
  ValuesUnavailable: 'values unavailable',
  CameraFrozen: 'camera frozen',
  PayloadMismatch: 'payload mismatch',
  SiteCollectorsFailing: "a site's collector is missing or has a problem",
  NoReadings: 'no device sends readings',
  DiskFull: 'disk full',
  StoreFailed: 'cannot store readings',
  StoreReplaced: 'corrupt readings were set aside',
  AgentUnreachable: 'agent unreachable',
  HubRejected: 'the hub rejects this object',
  HubUnreachable: 'hub unreachable',
  ReleaseTooOld: 'a collector runs a release that is too old',
  DownloadsNotAllowed: 'agent.tfliteDownloads lacks the model',
  ModelNotServed: 'model not served',
  NoTfliteForm: 'no tflite form',
  PortUnavailable: 'port unavailable',
  TwinsDropped: 'twins dropped',
  NodesSilent: 'nodes silent',
  NoPredictions: 'no predictions',
}

const PARTICIPANT: Texts = {
  NodeUnreachable: 'pi-2 is offline',
  NodeNotReady: 'pi-2 is not Ready',
  NodeGone: 'pi-2 was deleted or no longer matches',
  PodFailed: 'pi-2: pod failed',
  TrainerNotStarted: 'the trainer cannot start on pi-2',
  TrainerOutOfMemory: 'pi-2: trainer out of memory',
  TrainerExited: 'pi-2: trainer exited',
  NotConnected: 'pi-2 is not connected to the hub',
  ColumnsDiffer: 'pi-2 has other columns',
  KeysChanged: 'pi-2: keys changed',
  TooManyRefusals: 'pi-2: too many refusals',
  SiteRefused: 'pi-2: site refused',
  SummaryRefused: 'pi-2: summary refused',
  EvaluationRefused: 'pi-2: evaluation refused',
  ReleaseTooOld: 'pi-2 depends on a release that is too old',
  ProtectionNotSupported: 'the pod on pi-2 has other privacy settings',
  GroupNotOpened: 'pi-2: group not opened',
  GroupSumImplausible: 'pi-2: group sum implausible',
  MaskMessageRejected: 'pi-2: mask message rejected',
  MaskingStalled: 'pi-2: masking stalled',
  TrainerNotAllowed: 'pi-2 does not allow the trainer',
  DatasetUnreadable: 'pi-2 has no data, or it is invalid',
  DatasetMismatch: 'the data of pi-2 does not fit the model',
  TrainingDiverged: 'pi-2: training diverged',
  GraphsUnusable: 'pi-2: graphs unusable',
  DatasetTooSmall: 'pi-2 has too little data',
  DatasetNotProtected: 'pi-2: dataset not protected',
  AssignmentRejected: 'pi-2: assignment rejected',
  EvaluatorHasTrained: 'pi-2: evaluator has trained',
  GpuUnusable: 'pi-2: gpu unusable',
  BlobRefused: 'pi-2: blob refused',
  DiskUnusable: 'the disk of pi-2 is full or not writable',
  UpdateRefused: 'pi-2: update refused',
  MaskingRejected: 'pi-2: masking rejected',
  TrainerCrashed: 'training crashed on pi-2; check its memory',
  TrainerFailed: 'pi-2: trainer failed',
  TrainerResultInvalid: 'pi-2: trainer result invalid',
  TrainerUnresponsive: 'pi-2: trainer unresponsive',
  TrainerHung: 'pi-2: trainer hung',
  TrainerKilled: 'training crashed on pi-2; check its memory',
  InternalError: 'pi-2: internal error',
}

const AGENT: Texts = {
  NodeUnreachable: 'pi-2 is offline',
  NodeNotReady: 'pi-2 is not Ready',
  NotConnected: 'pi-2 is not connected to the hub',
  NoAgent: 'no agent has connected from pi-2',
  Held: 'pi-2 is held at its version',
  HubDataLost: 'pi-2: hub data lost',
  AgentUpdateBlocked: 'pi-2: agent update blocked',
  ReleaseTooOld: 'the agent or fetcher on pi-2 needs an upgrade',
  DownloadFailed: 'pi-2: download failed',
  KeysChanged: 'pi-2: keys changed',
  ManifestUntrusted: 'pi-2: manifest untrusted',
  ManifestMismatch: 'pi-2: manifest mismatch',
  VersionRollback: 'pi-2: version rollback',
  VersionConflict: 'pi-2: version conflict',
  DigestMismatch: 'pi-2: digest mismatch',
  ModelUnusable: 'pi-2 cannot run the version',
  WeightsInvalid: 'pi-2: weights invalid',
  ModelSetAside: 'the version crashes the agent on pi-2',
  ModelFailing: 'the version fails requests on pi-2',
  LoadInterrupted: 'pi-2: load interrupted',
  DiskUnusable: 'the disk of pi-2 is full or not writable',
  AgentSilent: 'pi-2: agent silent',
  ErrImagePull: "pi-2 cannot get the agent's image",
  ErrImageNeverPull: "pi-2 cannot get the agent's image",
  ImagePullBackOff: "pi-2 cannot get the agent's image",
  CrashLoopBackOff: 'the agent on pi-2 keeps crashing',
  InternalError: 'pi-2: internal error',
}

const rollout = {
  heldNodes: 0,
  candidateVersion: 5,
  rejection: { version: 5, reason: 'GateFailed', gate: 'errorRate' },
}

describe.each([
  ['FederatedRound', CAMPAIGN, showCampaign],
  ['EdgeModel', MODEL, showModel],
  ['DeviceProfile', PROFILE, showProfile],
] as const)('a condition of a %s', (kind, texts, show) => {
  const rows: Rows = REASONS[kind]

  it.each(Object.entries(rows))('with the reason %s has the text of the table', (reason, { conditions }) => {
    const type = Object.keys(conditions).at(-1) ?? ''
    const isBlocked = ['CanariesLost', 'ProgressDeadlineExceeded'].includes(reason)
    const stepNodes = [{ name: 'pi-2', state: isBlocked ? 'Disconnected' : 'Serving' }]
    const status = { conditions: [aCondition(type, reason)], rollout: { ...rollout, stepNodes } }
    expect(show(status)).toBe(texts[reason])
  })

  it('has a text for every warning, unless it only points to another condition', () => {
    const urgent = Object.keys(rows).filter((reason) => (rows[reason]?.advice?.severity ?? 'Info') !== 'Info')
    expect(urgent.filter((reason) => !texts[reason] && !/^(WaitingFor|Failed$)/.test(reason))).toEqual([])
  })
})

it.each(Object.keys(PARTICIPANT_ADVICE))(
  'a participant with the reason %s has the text of the table',
  (reason) => {
    expect(showCampaign({ participants: [{ node: 'pi-2', reason, message: '' }] })).toBe(PARTICIPANT[reason])
  },
)

it.each(Object.keys(AGENT_ADVICE))('an agent with the reason %s has the text of the table', (reason) => {
  expect(showModel({ agents: [{ node: 'pi-2', version: 4, reason, message: '' }] })).toBe(AGENT[reason])
})
