// Every reason that a condition can have: in which conditions it stands, and what it means. The tables of reasons in docs/api.md
// are made of it, and a condition of the operator cannot have another reason.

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
      meaning: 'The hub does not know a campaign that had begun. Create it again.',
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
  EdgeModel: {
    Admitting: {
      conditions: ['Admitted', 'RolledOut'],
      meaning: 'The hub reads the file; there is no version yet.',
    },
    ModelRefused: {
      conditions: ['Admitted'],
      meaning:
        'The model cannot be served. The message says why: make another EdgeModel. If memory is the cause, raise `hub.resources.limits.memory`; the hub tries again.',
    },
    HubDataLost: {
      conditions: ['Admitted', 'RolledOut'],
      meaning:
        'The hub lacks a version that the status or a node has. Nodes keep serving and upload it. If none can, see [backup.md](backup.md).',
    },
    AdoptionRequired: {
      conditions: ['Admitted', 'RolledOut'],
      meaning:
        'The hub or the nodes have versions of an earlier EdgeModel with this name. Nodes keep serving them. Set `recovery.adopt` or `recovery.discard` to the UID in the message.',
    },
    NameConflict: {
      conditions: ['ShortNameAmbiguous'],
      meaning:
        'Another EdgeModel on the same nodes answers to the same short name, so requests with that name fail. Use `<namespace>.<name>`.',
    },
    SourceUnreachable: {
      conditions: ['Admitted'],
      meaning: 'The hub cannot fetch the file. It tries again.',
    },
    HubUnreachable: {
      conditions: ['Admitted', 'RolledOut', 'Published', 'Drifted'],
      meaning: 'The hub does not answer: see [operations.md](operations.md).',
    },
    HubOutdated: {
      conditions: ['RolledOut', 'Published'],
      meaning:
        'The hub is of an older release that does not know `spec.rollout` or `spec.publishTo`. Upgrade it; with `rollout`, there is no new version until then.',
    },
    RollingOut: { conditions: ['RolledOut'], meaning: 'Agents are loading the version.' },
    Soaking: {
      conditions: ['RolledOut'],
      meaning: 'The nodes of the step answer with the version, but not yet for `minReadySeconds`.',
    },
    Measuring: {
      conditions: ['RolledOut'],
      meaning: 'The gates have not decided yet. `GatesPassed` says what they wait for.',
    },
    WaitingForWindow: { conditions: ['RolledOut'], meaning: 'Nodes switch when the next window opens.' },
    AwaitingConfirmation: {
      conditions: ['RolledOut'],
      meaning: 'Nodes wait until somebody [confirms](edge.md#the-owners-word) the version there.',
    },
    AwaitingPin: {
      conditions: ['RolledOut'],
      meaning:
        'The last step has ended, and other nodes still have the version before. Set `rollout.version` to bring it to them.',
    },
    Paused: { conditions: ['RolledOut'], meaning: '`rollout.paused` is true. Nodes still go back.' },
    ProgressDeadlineExceeded: {
      conditions: ['RolledOut'],
      meaning:
        'The step has not ended within `progressDeadlineSeconds`. It goes on if answers come; else pin a version.',
    },
    RollingBack: {
      conditions: ['RolledOut'],
      meaning: 'The version failed. Nodes that have it go back to the one before.',
    },
    RolledBack: {
      conditions: ['RolledOut'],
      meaning:
        'The fleet has given the version back, and the message says why. The next one is tried anew; `rollout.version` brings this one to all nodes.',
    },
    DiskFull: {
      conditions: ['RolledOut'],
      meaning:
        "The hub's volume has no room to write down how far the rollout is. Free some: it goes on by itself.",
    },
    InternalError: {
      conditions: ['RolledOut'],
      meaning: "The hub cannot go on with the rollout, and tries again. The hub's log says why.",
    },
    VersionNotFound: {
      conditions: ['RolledOut'],
      meaning: 'The hub has no version of the number in `rollout.version`. See `status.versions`.',
    },
    GateFailed: {
      conditions: ['GatesPassed'],
      meaning: 'The version answers worse than a gate allows: see `status.rollout.gates`.',
    },
    NotEnoughData: {
      conditions: ['GatesPassed', 'Drifted'],
      meaning: 'Too few answers were counted to decide. More requests do.',
    },
    NoMeasurements: {
      conditions: ['GatesPassed'],
      meaning:
        'Nothing was counted for a gate: nobody asks the model, no labels come, or agents are of an older release.',
    },
    Drifted: {
      conditions: ['Drifted'],
      meaning:
        'The model answers otherwise than on the first day of its version, on as many nodes as `retraining.drift` says. A campaign starts by itself.',
    },
    CampaignNotFound: {
      conditions: ['RetrainingReady'],
      meaning:
        'No FederatedRound has the name in `retraining.federatedRoundRef`, so nothing can be copied. Create it.',
    },
    CampaignOfOtherModel: {
      conditions: ['RetrainingReady'],
      meaning: 'That FederatedRound trains another EdgeModel. Name one that trains this model.',
    },
    ScheduleUnusable: {
      conditions: ['RetrainingReady'],
      meaning: 'The schedule never comes, such as on 30 February, or its time zone does not exist.',
    },
    NodesNotReady: { conditions: ['RolledOut'], meaning: 'Only nodes that are not Ready are behind.' },
    AgentsNotConnected: {
      conditions: ['RolledOut'],
      meaning: 'The hub has not heard some agents for two minutes although their nodes are Ready.',
    },
    AgentsFailing: {
      conditions: ['RolledOut'],
      meaning: 'Some agents cannot load the version: see `status.agents`.',
    },
    AwaitingRollout: {
      conditions: ['Published'],
      meaning: 'A version is copied once `RolledOut` is True for it.',
    },
    Publishing: { conditions: ['Published'], meaning: 'The hub copies the version.' },
    CredentialsMissing: {
      conditions: ['Published'],
      meaning:
        'The installation does not name the server: see [publishing](rollouts.md#copies-in-a-registry-or-bucket). The message says which Secret needs what.',
    },
    PublishDenied: {
      conditions: ['Published'],
      meaning: 'The server knows the hub, and does not let it write there. Change the rights of its user.',
    },
    VersionTaken: {
      conditions: ['Published'],
      meaning:
        'Something else has the name of the version, such as a version of an earlier EdgeModel of this name. The hub replaces nothing: delete it, or change the `storageUri`.',
    },
    PublishFailed: {
      conditions: ['Published'],
      meaning: 'The server cannot be reached, or answers with an error. The hub tries again.',
    },
    Admitted: { conditions: ['Admitted'] },
    AllAgentsUpdated: { conditions: ['RolledOut'] },
    Pinned: { conditions: ['RolledOut'] },
    GatesPassed: { conditions: ['GatesPassed'] },
    RetrainingReady: { conditions: ['RetrainingReady'] },
    NotDrifted: { conditions: ['Drifted'] },
    NotServed: { conditions: ['RolledOut'] },
    Published: { conditions: ['Published'] },
  },
  DeviceProfile: PROFILE_REASONS,
} as const satisfies Readonly<Record<string, Readonly<Record<string, Row>>>>

type Reasons = typeof REASONS
export type Reason = { [Kind in keyof Reasons]: keyof Reasons[Kind] }[keyof Reasons]

/** Whether the condition of a FederatedRound can have the reason. */
export function isReasonOf(condition: string, reason: Reason): boolean {
  const rows: Partial<Record<Reason, Row>> = REASONS.FederatedRound
  return rows[reason]?.conditions.includes(condition) ?? false
}
