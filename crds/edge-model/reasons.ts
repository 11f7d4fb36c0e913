// The condition reasons of an EdgeModel, in the format defined in crds/reasons.ts.

export const MODEL_REASONS = {
  Admitting: {
    conditions: ['Admitted', 'RolledOut'],
    meaning: 'The hub is reading the file; there is no version yet.',
  },
  ModelRefused: {
    conditions: ['Admitted'],
    meaning:
      'The model cannot be served. The message gives the cause; correct `spec.source`, or push a file. If memory is the cause, raise `hub.resources.limits.memory`; the hub then retries.',
  },
  HubDataLost: {
    conditions: ['Admitted', 'RolledOut'],
    meaning:
      'The hub lacks a version that the status or a node has. Nodes keep serving and upload it. If none can, see [backup.md](../guides/backup.md).',
  },
  AdoptionRequired: {
    conditions: ['Admitted', 'RolledOut'],
    meaning:
      'The hub or the nodes have versions of an earlier EdgeModel with this name. Nodes keep serving them. Set `recovery.adopt` or `recovery.discard` to the UID in the message.',
  },
  NameConflict: {
    conditions: ['ShortNameAmbiguous'],
    meaning:
      'Another EdgeModel on the same nodes has the same short name, so requests with that name fail. Use `<namespace>.<name>`.',
  },
  AwaitingPush: {
    conditions: ['Admitted'],
    meaning: 'The model has no `spec.source` and no version. Set the field, or run `kubectl tributary push`.',
  },
  SourceUnreachable: {
    conditions: ['Admitted', 'SourceImported'],
    meaning: 'The hub cannot fetch the file. It retries. Existing versions keep serving and training.',
  },
  Importing: { conditions: ['SourceImported'], meaning: 'The hub is reading a changed `spec.source`.' },
  SourceRejected: {
    conditions: ['SourceImported'],
    meaning:
      'The file cannot be served, or [does not fit](../guides/versions.md#files-that-do-not-fit) the current version. The message gives the difference. Existing versions keep serving.',
  },
  AlreadyInLineage: {
    conditions: ['SourceImported'],
    meaning:
      'An earlier version has the file, so no version was made. To return to it, pin that version or set `source.force`.',
  },
  SourceNotRead: {
    conditions: ['SourceImported'],
    meaning:
      'The model has continued earlier versions, and a restore never makes a version. To import the source, change `source.revision`.',
  },
  Imported: { conditions: ['SourceImported'] },
  HubUnreachable: {
    conditions: ['Admitted', 'RolledOut', 'Published', 'Drifted'],
    meaning: 'The hub does not respond: see [operations.md](../guides/operations.md).',
  },
  KeysChanged: {
    conditions: ['HubTrusted'],
    meaning:
      'The hub and the operator have different certificates. `UPDATED` is empty, because agents that have restarted may serve nothing. Restore the Secrets, or finish [replacing the keys](../guides/operations.md#replace-keys).',
  },
  AgentMemoryLow: {
    conditions: ['FitsMemory'],
    meaning:
      "The newest version is too large for the chart's `agent.resources.limits.memory`. The message gives the limit that agents need. This warning does not affect `Ready`.",
  },
  NoPredictions: {
    conditions: [
      'SettingsSupported',
      'RolledOut',
      'GatesPassed',
      'ThreadsApplied',
      'Drifted',
      'RetrainingReady',
    ],
    meaning:
      'The model is a [safetensors file](../guides/edge.md#use-safetensors-versions-in-your-own-server), which agents deliver but do not run. Remove the fields that the message names. Gates block a rollout until then.',
  },
  HistoryLimited: { conditions: ['HistoryLimited'] },
  VolumeAlmostFull: {
    conditions: ['StorageAvailable'],
    meaning:
      "The hub's volume is almost full. [Limit the history](../guides/versions.md#limit-the-history), or expand the volume.",
  },
  ThreadsDiffer: {
    conditions: ['ThreadsApplied'],
    meaning:
      'Some agents do not have `serving.threads`: they are still reloading, have fewer CPUs, or they or their fetchers are outdated. They keep serving.',
  },
  ThreadsApplied: { conditions: ['ThreadsApplied'] },
  HubOutdated: {
    conditions: ['Admitted', 'RolledOut', 'Published', 'HistoryLimited', 'ThreadsApplied'],
    meaning:
      'The hub is too old to support `spec.rollout`, `spec.publishTo`, or another field that the message names. Upgrade it. A hub without any `rollout` support publishes no version until then.',
  },
  RollingOut: { conditions: ['RolledOut'], meaning: 'Agents are loading or shadowing the version.' },
  NoMatchingNodes: {
    conditions: ['RolledOut'],
    meaning: 'The `nodeSelector` of the first step matches no serving node. Label one, or edit the step.',
  },
  CanariesLost: {
    conditions: ['RolledOut'],
    meaning:
      'Nodes disconnected soon after they received the version, which may be the cause. The step waits for them. To continue, [abort or promote](../guides/rollouts.md#abort-reject-retry-and-promote) it.',
  },
  Soaking: {
    conditions: ['RolledOut'],
    meaning: 'The nodes of the step have not yet served the version for `minReadySeconds`.',
  },
  Measuring: {
    conditions: ['RolledOut'],
    meaning: 'The gates have not decided yet. `GatesPassed` shows what they need.',
  },
  WaitingForWindow: { conditions: ['RolledOut'], meaning: 'Nodes switch when the next window opens.' },
  AwaitingConfirmation: {
    conditions: ['RolledOut'],
    meaning:
      'Nodes wait for a [local confirmation](../guides/edge.md#override-a-rollout-on-one-node) of the version.',
  },
  AwaitingPin: {
    conditions: ['RolledOut'],
    meaning:
      'The last step has ended, and the remaining nodes still serve the previous version. Promote or pin the new one to update them.',
  },
  Paused: { conditions: ['RolledOut'], meaning: '`rollout.paused` is true. Nodes still roll back.' },
  ProgressDeadlineExceeded: {
    conditions: ['RolledOut'],
    meaning:
      'The step exceeded `progressDeadlineSeconds`. It continues if more results arrive; otherwise abort or promote it.',
  },
  RollingBack: {
    conditions: ['RolledOut'],
    meaning: 'The version failed, or was aborted or rejected. Its nodes roll back to the stable version.',
  },
  RolledBack: {
    conditions: ['RolledOut'],
    meaning:
      'The fleet has rolled back; the message gives the cause. The next version starts its own rollout; `rollout.retry` repeats this one.',
  },
  DiskFull: {
    conditions: ['RolledOut'],
    meaning:
      "The hub's volume has no space to persist the rollout's progress. Free some, and the rollout resumes.",
  },
  InternalError: {
    conditions: ['RolledOut'],
    meaning: 'The hub cannot continue the rollout, and retries. Its log has the cause.',
  },
  VersionNotFound: {
    conditions: ['RolledOut'],
    meaning: 'The version in `rollout.version` does not exist on the hub. See `status.versions`.',
  },
  GateFailed: {
    conditions: ['GatesPassed'],
    meaning: 'The version performs worse than a gate allows: see `status.rollout.gates`.',
  },
  NotEnoughData: {
    conditions: ['GatesPassed', 'Drifted'],
    meaning: 'Too few responses were counted to decide. More requests are needed.',
  },
  NoMeasurements: {
    conditions: ['GatesPassed'],
    meaning:
      'A gate has no measurements: the model receives no requests or no labels, or the agents are outdated.',
  },
  Drifted: {
    conditions: ['Drifted'],
    meaning:
      "Predictions have drifted from the version's first day on as many nodes as `retraining.drift` requires. A campaign starts automatically.",
  },
  CampaignNotFound: {
    conditions: ['RetrainingReady'],
    meaning: 'The FederatedRound in `retraining.federatedRoundRef` does not exist. Create it.',
  },
  CampaignOfOtherModel: {
    conditions: ['RetrainingReady'],
    meaning: 'The referenced FederatedRound trains another EdgeModel. Refer to one that trains this model.',
  },
  ScheduleUnusable: {
    conditions: ['RetrainingReady'],
    meaning: 'The schedule never fires, such as on 30 February, or its time zone does not exist.',
  },
  NodesNotReady: {
    conditions: ['RolledOut'],
    meaning: 'All nodes that still lack the version are not Ready.',
  },
  AgentsNotConnected: {
    conditions: ['RolledOut'],
    meaning: 'Some agents have been disconnected for two minutes, although their nodes are Ready.',
  },
  AgentsFailing: {
    conditions: ['RolledOut'],
    meaning: 'Some agents cannot load the version: see `status.agents`.',
  },
  AwaitingRollout: {
    conditions: ['Published'],
    meaning: 'A version is exported once `RolledOut` is True for it.',
  },
  Publishing: { conditions: ['Published'], meaning: 'The hub is exporting the version.' },
  CredentialsMissing: {
    conditions: ['Published'],
    meaning:
      'The installation has no credentials for the server: see [publishing](../guides/export.md). The message names the Secret to fix.',
  },
  PublishDenied: {
    conditions: ['Published'],
    meaning:
      'The server rejects the credentials, or they lack the permission to write. The message says which.',
  },
  VersionTaken: {
    conditions: ['Published'],
    meaning:
      'The target name is taken, or the pointer names a later version that the hub lacks, for example one of an earlier EdgeModel with this name. The hub never overwrites either: delete it, or change `storageUri`.',
  },
  PublishFailed: {
    conditions: ['Published'],
    meaning: 'The server cannot be reached, or returns an error. The hub retries.',
  },
  TfliteOmitted: {
    conditions: ['TfliteAvailable'],
    meaning:
      'The newest version is published as ONNX only, although the model has or had a `.tflite` source. The message gives the cause. Agents serve the version; microcontrollers cannot get it.',
  },
  UnprotectedAncestors: {
    conditions: ['OutsideGuarantee'],
    meaning:
      'The version names a [guarantee](../guides/versions.md#guarantees), but it or an ancestor may have been trained without one. The condition exists only while it is True, and does not affect `Ready`.',
  },
  UnprotectedReleases: {
    conditions: ['OutsideGuarantee'],
    meaning:
      'The model is trained with a guarantee, which [does not cover](../concepts/threat-model.md#outside-every-guarantee) the gates, drift trigger or personalized serving that the message names.',
  },
  TfliteAvailable: { conditions: ['TfliteAvailable'] },
  Admitted: { conditions: ['Admitted'] },
  AllAgentsUpdated: { conditions: ['RolledOut'] },
  Pinned: { conditions: ['RolledOut'] },
  GatesPassed: { conditions: ['GatesPassed'] },
  RetrainingReady: { conditions: ['RetrainingReady'] },
  NotDrifted: { conditions: ['Drifted'] },
  NotServed: { conditions: ['RolledOut'] },
  Published: { conditions: ['Published'] },
} as const
