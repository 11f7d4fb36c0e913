// Every reason that a condition can have: in which conditions it stands, and what it means. The tables of reasons in docs/api.md
// are made of it, and a condition of the operator cannot have another reason.

import { MODEL_REASONS } from './model-reasons.ts'
import { PROFILE_REASONS } from './profile-reasons.ts'

export interface Row {
  /** `Ready` has the reasons of all others. */
  readonly conditions: readonly string[]
  /** And what to do. Absent: all is well. */
  readonly meaning?: string
}

export const REASONS = {
  FederatedRound: {
    HubUnreachable: {
      conditions: ['ModelReady', 'ControllersAvailable', 'Progressing'],
      meaning:
        'The hub does not answer. The message says what is wrong with its pod or node: see [operations.md](operations.md).',
    },
    ModelNotFound: {
      conditions: ['ModelReady'],
      meaning: 'No EdgeModel of this name exists in the namespace. Create it.',
    },
    ProfileNotFound: {
      conditions: ['ParticipantsAvailable'],
      meaning: 'No DeviceProfile of this name exists in the namespace. Create it.',
    },
    DatasetNotFound: {
      conditions: ['ParticipantsAvailable'],
      meaning: 'No DeviceProfile of the campaign has this data set, or the one that its labels come from.',
    },
    LinkUnknown: {
      conditions: ['ParticipantsAvailable'],
      meaning: '`transfer.linkFraction` needs `link.bandwidth` in each DeviceProfile.',
    },
    ModelNotReady: {
      conditions: ['ModelReady'],
      meaning: 'The hub is still reading the model. See the EdgeModel.',
    },
    WaitingForModel: {
      conditions: ['Progressing'],
      meaning: 'The campaign waits for its EdgeModel. `ModelReady` says why.',
    },
    ModelRefused: {
      conditions: ['ModelReady', 'Failed'],
      meaning:
        'The hub has refused the model. The message says why. Make another EdgeModel and FederatedRound.',
    },
    ModelReplaced: {
      conditions: ['Failed'],
      meaning:
        'Someone deleted the EdgeModel and made a new one of the same name. Create the FederatedRound again.',
    },
    TrainingNotPossible: {
      conditions: ['ModelReady', 'Failed'],
      meaning: 'The hub cannot compile the training. The message names the field or memory limit to change.',
    },
    NotEnoughNodes: {
      conditions: ['ParticipantsAvailable'],
      meaning:
        'Fewer nodes than `completion.minUpdates` can train. `status.participants` says why each cannot.',
    },
    WaitingForNodes: {
      conditions: ['Progressing'],
      meaning: 'The campaign waits for nodes, or for what names them. `ParticipantsAvailable` says why.',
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
        'An attempt had too few updates. The next one starts after 10 s; the pause doubles each time, up to 10 minutes.',
    },
    QuorumNotReached: {
      conditions: ['Failed'],
      meaning:
        'All `maxAttempts` attempts had too few updates, or more than the strategy can merge. The message has the first failure that a node reported.',
    },
    MergeDiverged: {
      conditions: ['Failed'],
      meaning: 'The merged parameters were not finite numbers. Lower the learning rate.',
    },
    DiskFull: {
      conditions: ['ControllersAvailable', 'Progressing'],
      meaning:
        "The hub's volume, or a controller's node, has no room. Free some: the round goes on by itself, and no accepted update is lost.",
    },
    HubDataLost: {
      conditions: ['Failed'],
      meaning: 'The hub has lost a campaign that had begun, or some of its rounds. Create it again.',
    },
    ControllersStarting: {
      conditions: ['ControllersAvailable'],
      meaning: 'Some edge controllers have not reached the hub yet.',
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
      meaning: 'That time is over. The object goes; the named pods may still run.',
    },
    HubOutdated: {
      conditions: ['Progressing'],
      meaning:
        'The EdgeModel has `rollout`, and the hub is of an older release that does not know it: it would send a new version to all nodes at once. Upgrade the hub; the campaign then publishes its version.',
    },
    PodsRejected: {
      conditions: ['Progressing'],
      meaning:
        'The API server rejects pods of the campaign, for example because of a ResourceQuota or Pod Security. The message quotes it; the operator retries.',
    },
    Suspended: { conditions: ['Progressing'], meaning: '`spec.suspend` is true. Accepted updates are kept.' },
    Failed: {
      conditions: ['Progressing'],
      meaning: 'The campaign has ended. The condition `Failed` says why.',
    },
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
    Completed: { conditions: ['Progressing'] },
    InProgress: { conditions: ['Complete'] },
    NotFailed: { conditions: ['Failed'] },
  },
  EdgeModel: MODEL_REASONS,
  DeviceProfile: PROFILE_REASONS,
} as const satisfies Readonly<Record<string, Readonly<Record<string, Row>>>>

type Reasons = typeof REASONS
export type Reason = { [Kind in keyof Reasons]: keyof Reasons[Kind] }[keyof Reasons]

/** Whether the condition of a FederatedRound can have the reason. */
export function isReasonOf(condition: string, reason: Reason): boolean {
  const rows: Partial<Record<Reason, Row>> = REASONS.FederatedRound
  return rows[reason]?.conditions.includes(condition) ?? false
}
