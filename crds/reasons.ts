// Every condition reason that the operator may set. This file is the source of docs/reference/api.md's tables.

import { MODEL_REASONS } from './edge-model/reasons.ts'
import { PRIVACY_REASONS } from './federated-round/privacy-reasons.ts'
import { CAMPAIGN_WARNING_REASONS } from './federated-round/reasons.ts'
import { BUDGET_REASONS, CAMPAIGN_BUDGET_REASONS } from './privacy-budget/reasons.ts'
import { PROFILE_REASONS } from './device-profile/reasons.ts'

export interface Row {
  /** The conditions that use this reason. `Ready` is omitted, because it can repeat any other condition's reason. */
  readonly conditions: readonly string[]
  /** The meaning and the remedy. Absent for healthy states. */
  readonly meaning?: string
}

export const REASONS = {
  FederatedRound: {
    HubUnreachable: {
      conditions: ['ModelReady', 'ParticipantsAvailable', 'ControllersAvailable', 'Progressing'],
      meaning:
        'The hub does not respond. The message describes the problem with its pod or node: see [operations.md](../guides/operations.md).',
    },
    ModelNotFound: {
      conditions: ['ModelReady'],
      meaning: 'The EdgeModel does not exist in the namespace. Create it.',
    },
    ProfileNotFound: {
      conditions: ['ParticipantsAvailable'],
      meaning: 'The DeviceProfile does not exist in the namespace. Create it.',
    },
    DatasetNotFound: {
      conditions: ['ParticipantsAvailable'],
      meaning: "None of the campaign's DeviceProfiles has the data set, or the data set of its labels.",
    },
    DataMismatch: {
      conditions: ['ParticipantsAvailable', 'Failed'],
      meaning:
        'The data set, the EdgeModel and `training.augmentation` do not fit together, such as an image model and a table. The message names the field.',
    },
    ...PRIVACY_REASONS,
    TrainerNotAllowed: {
      conditions: ['ParticipantsAvailable'],
      meaning:
        "The chart's `trainers.allowed` does not list the container trainer, or no data set has `allowTrainers`. No trainer runs. The message says what to add.",
    },
    LinkUnknown: {
      conditions: ['ParticipantsAvailable'],
      meaning: '`transfer.linkFraction` requires `link.bandwidth` in each DeviceProfile.',
    },
    ModelNotReady: {
      conditions: ['ModelReady'],
      meaning: 'The hub is still reading the model. See the EdgeModel.',
    },
    ModelCompiling: {
      conditions: ['ModelReady'],
      meaning:
        'The hub is compiling the model. With `participants.selection` or `link.bytesPerDay`, its size decides which nodes are asked.',
    },
    WaitingForModel: {
      conditions: ['Progressing'],
      meaning: 'The campaign is waiting for its EdgeModel. See `ModelReady`.',
    },
    ModelRefused: {
      conditions: ['ModelReady', 'Failed'],
      meaning: 'The hub rejected the model; see the message. Create a new EdgeModel and FederatedRound.',
    },
    ModelReplaced: {
      conditions: ['Failed'],
      meaning: 'The EdgeModel was deleted and recreated with the same name. Recreate the FederatedRound.',
    },
    TrainingNotPossible: {
      conditions: ['ModelReady', 'Failed'],
      meaning:
        'The hub cannot compile the training graphs. The message names the field or memory limit to change.',
    },
    VersionNotFound: {
      conditions: ['ModelReady', 'Failed'],
      meaning: "The hub does not have `task.evaluation.version`. The EdgeModel's status lists its versions.",
    },
    NotEnoughNodes: {
      conditions: ['ParticipantsAvailable'],
      meaning: 'Fewer than `completion.minUpdates` nodes can train. `status.participants` gives the reasons.',
    },
    TooSlow: {
      conditions: ['ParticipantsAvailable'],
      meaning:
        'Too few nodes have a link that can make the deadline. The message names a codec that would fit, if there is one.',
    },
    DataAllowanceUsed: {
      conditions: ['ParticipantsAvailable', 'Progressing'],
      meaning:
        'Too few nodes have enough of `link.bytesPerDay` left. The campaign continues at `status.nextStart`.',
    },
    DataAllowanceTooSmall: {
      conditions: ['ParticipantsAvailable'],
      meaning:
        'On too many nodes, one round needs more than `link.bytesPerDay`. Raise it, or use a smaller codec.',
    },
    TooManyRefusals: {
      conditions: ['ParticipantsAvailable'],
      meaning:
        'Too few nodes are left, because others have reached `participants.maxRefusals`. `status.rejections` gives the reasons.',
    },
    LowCharge: {
      conditions: ['ParticipantsAvailable', 'Progressing'],
      meaning:
        'Too few nodes are on mains power or have `participants.minCharge`. The campaign waits for them.',
    },
    OutsideWindow: {
      conditions: ['ParticipantsAvailable', 'Progressing'],
      meaning:
        'No round can start in `participants.windows` now. The campaign continues at `status.nextStart`.',
    },
    WindowInvalid: {
      conditions: ['ParticipantsAvailable'],
      meaning: 'An entry of `participants.windows` has an unknown time zone, or a schedule that never fires.',
    },
    WaitingForNodes: {
      conditions: ['Progressing'],
      meaning: 'The campaign is waiting for nodes or DeviceProfiles. See `ParticipantsAvailable`.',
    },
    StartDeadlineExceeded: {
      conditions: ['ParticipantsAvailable', 'Failed'],
      meaning: 'The campaign waited longer than `startDeadlineSeconds` for its model or nodes.',
    },
    DeadlineExceeded: {
      conditions: ['Failed'],
      meaning: 'The campaign ran longer than `activeDeadlineSeconds`.',
    },
    RetryingRound: {
      conditions: ['Progressing'],
      meaning:
        'An attempt had too few updates. The next starts after 10 s; the backoff doubles each time, up to 10 minutes.',
    },
    QuorumNotReached: {
      conditions: ['Failed'],
      meaning:
        'All `maxAttempts` attempts had too few updates, or more than the strategy can merge. The message has the first failure that a node reported.',
    },
    BaseReplaced: {
      conditions: ['Failed'],
      meaning:
        'An [imported version](../guides/versions.md#running-campaigns) has replaced the one that the campaign started from, so its result is not published. Recreate the campaign.',
    },
    MergeDiverged: {
      conditions: ['Failed'],
      meaning:
        'The merged parameters were infinite or NaN. Check `status.outliers`, or lower the learning rate.',
    },
    ModelNotFinite: {
      conditions: ['Evaluated', 'Failed'],
      meaning:
        'Nodes evaluate the merged model as NaN or infinite, so it is [not published](../guides/campaigns.md#models-that-are-not-finite). The campaign fails if no round was finite.',
    },
    DiskFull: {
      conditions: ['ControllersAvailable', 'Progressing'],
      meaning:
        "The hub's volume or a controller's disk is full. Free some space: the round resumes, and no accepted update is lost.",
    },
    HubDataLost: {
      conditions: ['Failed'],
      meaning: 'The hub lost a started campaign, or some of its rounds. Recreate the campaign.',
    },
    ControllersStarting: {
      conditions: ['ControllersAvailable'],
      meaning: 'Some edge controllers have not connected to the hub yet.',
    },
    ControllersMissing: {
      conditions: ['ControllersAvailable'],
      meaning:
        'Some zones have no working edge controller. Their nodes wait for it, or train through the hub. See `status.tiers`.',
    },
    NoZones: {
      conditions: ['ControllersAvailable'],
      meaning: 'No node has the zone label. All nodes train through the hub.',
    },
    AwaitingPods: {
      conditions: ['Progressing'],
      meaning: 'The deleted campaign waits for pods on unreachable nodes, at most `maxOfflineSeconds`.',
    },
    PodsGivenUp: {
      conditions: ['Progressing'],
      meaning: 'The wait for pods timed out. The object is deleted; the named pods may still be running.',
    },
    HubOutdated: {
      conditions: ['Progressing'],
      meaning:
        "The hub is too old for a field that the message names, such as `task`, `trainer` or the EdgeModel's `rollout`, and would ignore it. Upgrade the hub; the campaign then continues.",
    },
    PodsRejected: {
      conditions: ['Progressing'],
      meaning:
        'The API server rejects pods of the campaign, for example because of a ResourceQuota or Pod Security. The message quotes it; the operator retries.',
    },
    Suspended: { conditions: ['Progressing'], meaning: '`spec.suspend` is true. Accepted updates are kept.' },
    Failed: {
      conditions: ['Progressing'],
      meaning: 'The campaign has failed. See the `Failed` condition.',
    },
    ...CAMPAIGN_WARNING_REASONS,
    ...CAMPAIGN_BUDGET_REASONS,
    ModelReady: { conditions: ['ModelReady'] },
    EnoughNodes: { conditions: ['ParticipantsAvailable'] },
    AllConnected: { conditions: ['ControllersAvailable'] },
    RoundPlanned: { conditions: ['Progressing'] },
    RoundRunning: { conditions: ['Progressing'] },
    Restored: {
      conditions: ['Complete'],
      meaning:
        'A FederatedRound with this namespace, name and spec completed before a restore. To train again, delete the object and create it again.',
    },
    RoundsDone: { conditions: ['Complete'] },
    TargetReached: { conditions: ['Complete', 'Progressing'] },
    StoppedImproving: { conditions: ['Complete'] },
    Completed: { conditions: ['Progressing'] },
    InProgress: { conditions: ['Complete'] },
    NotFailed: { conditions: ['Failed'] },
  },
  EdgeModel: MODEL_REASONS,
  DeviceProfile: PROFILE_REASONS,
  PrivacyBudget: BUDGET_REASONS,
} as const satisfies Readonly<Record<string, Readonly<Record<string, Row>>>>

type Reasons = typeof REASONS
export type Reason = { [Kind in keyof Reasons]: keyof Reasons[Kind] }[keyof Reasons]

export function isValidReason(condition: string, reason: Reason): boolean {
  const rows: Partial<Record<Reason, Row>> = REASONS.FederatedRound
  return rows[reason]?.conditions.includes(condition) ?? false
}
