// The reasons that describe a campaign's rounds, edge controllers and end.
import { countOf } from '#util/text/count.ts'
import { critical, info, warning } from '../advice.ts'
import type { BriefFacts } from '../brief.ts'
import { DESCRIBE_CAMPAIGN, LIST_NODES, LIST_PODS, LIST_VERSIONS, PREFLIGHT, WHY_MODEL } from '../commands.ts'
import { HUB_ADVICE, hubRejected } from '../hub.ts'
import { NAMESPACE_TERMINATING } from '../namespace.ts'
import type { Rows } from '../row.ts'

type ShortRound = Readonly<Record<'round' | 'attempt' | 'received' | 'minimumUpdates', number>>

const describeShortRound = ({ receivedUpdates = 0, requiredUpdates = Infinity }: BriefFacts): string =>
  receivedUpdates < requiredUpdates
    ? 'too few updates arrived in time'
    : `the strategy cannot merge ${receivedUpdates} updates`

export const PROGRESS = {
  HubUnreachable: {
    conditions: {
      ModelReady: 'None',
      ParticipantsAvailable: 'None',
      ControllersAvailable: 'None',
      Progressing: 'Warning',
    },
    advice: HUB_ADVICE.HubUnreachable,
    note: "The message describes the problem with the hub's pod or node.",
  },
  WaitingForModel: {
    conditions: { Progressing: 'None' },
    brief: '',
    advice: warning('The campaign is waiting for EdgeModel {model}.', 'Check the model.', WHY_MODEL),
  },
  ModelReplaced: {
    brief: 'its EdgeModel was deleted and recreated',
    conditions: { Failed: 'Warning' },
    message: (model: string) =>
      `EdgeModel ${model} was deleted and recreated after the campaign started: create a new FederatedRound`,
    advice: critical(
      'EdgeModel {model} was deleted and created again while the campaign ran.',
      'Check that the new model is the intended one.',
      LIST_VERSIONS,
    ),
  },
  WaitingForNodes: {
    conditions: { Progressing: 'None' },
    brief: '',
    advice: warning(
      'The campaign is waiting for nodes or DeviceProfiles.',
      'Read the condition ParticipantsAvailable.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  DeadlineExceeded: {
    conditions: { Failed: 'Warning' },
    message: (seconds: number) => `the campaign did not complete within ${seconds} s (activeDeadlineSeconds)`,
    brief: 'activeDeadlineSeconds has passed',
    advice: critical(
      'The campaign did not finish in the time allowed.',
      'Raise spec.activeDeadlineSeconds, or lower spec.rounds.',
    ),
  },
  RetryingRound: {
    conditions: { Progressing: 'None' },
    message: (short: ShortRound, blocker: string, time: string) =>
      `round ${short.round}, attempt ${short.attempt} received ${short.received} of ${short.minimumUpdates} required updates${blocker}; retrying at ${time}`,
    brief: (facts) => `${describeShortRound(facts)}; repeats the round`,
    advice: warning(
      'The round received too few updates and is being repeated.',
      'Check the training pods. If they are only slow, raise spec.completion.deadlineSeconds.',
      LIST_PODS,
    ),
    note: 'The next attempt starts after 10 s. The backoff doubles each time, up to 10 minutes.',
  },
  QuorumNotReached: {
    conditions: { Failed: 'Warning' },
    message: (short: ShortRound, required: number, causes: string) =>
      `round ${short.round} received ${short.received} of ${required} required updates after ${countOf(short.attempt, 'attempt')}${causes}`,
    brief: describeShortRound,
    advice: critical(
      'A round failed, because none of its attempts received enough updates.',
      'Raise spec.completion.deadlineSeconds, or lower spec.completion.minUpdates.',
      DESCRIBE_CAMPAIGN,
    ),
    note: 'This reason also appears if the quorum was reached, but the strategy cannot work with that number of updates.',
  },
  BaseReplaced: {
    conditions: { Failed: 'Warning' },
    brief: 'an import replaced its base version',
    advice: critical(
      "The campaign's result was not published, because an imported version has replaced the version that the campaign started from.",
      'Check that you want further training to start from the imported version.',
      LIST_VERSIONS,
    ),
  },
  MixedColumns: {
    conditions: { Failed: 'Warning' },
    brief: "the nodes' columns differ",
    advice: critical(
      "The EdgeModel names no inputs, and the nodes' files have different columns or another order, so the result is not published.",
      'Give all files the same columns in the same order, or create another EdgeModel that lists them in spec.inputs.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  MergeDiverged: {
    brief: 'the merged model is NaN or infinite',
    conditions: { Failed: 'Warning' },
    advice: critical(
      'The merged parameters became infinite or NaN.',
      'Check the data of the nodes in status.outliers, or lower spec.training.optimizer.learningRate. To change spec.training, create another FederatedRound.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  SumOverflow: {
    conditions: { Failed: 'Warning' },
    advice: critical(
      "The sum of the nodes' histograms does not fit into 32-bit integers.",
      'Create another FederatedRound with fewer nodes per round, or with fewer rows on the nodes. A round can sum about 16 million rows. If the nodes have far fewer rows in total, one node is sending wrong values.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  DiskFull: {
    conditions: { ControllersAvailable: 'Warning', Progressing: 'Warning' },
    message: (round: number, cause: string) =>
      `round ${round}: ${cause}; accepted updates are kept; free up disk space to resume the round`,
    brief: ({ type }) =>
      `${type === 'ControllersAvailable' ? "an edge controller's" : "the hub's"} disk is full`,
    advice: {
      ...HUB_ADVICE.DiskFull,
      byCondition: {
        ControllersAvailable: critical(
          "An edge controller's disk is full, so its zone accepts no updates.",
          'Free space on the node that status.tiers names. The round then resumes.',
          DESCRIBE_CAMPAIGN,
        ),
      },
    },
  },
  HubDataLost: {
    conditions: { Failed: 'Warning' },
    advice: HUB_ADVICE.HubDataLost,
  },
  ControllersStarting: {
    conditions: { ControllersAvailable: 'None' },
    advice: info('Edge controllers are starting.', 'Wait, or check their pods.', LIST_PODS),
  },
  ControllersMissing: {
    conditions: { ControllersAvailable: 'Warning' },
    brief: 'a zone has no edge controller',
    advice: warning(
      'Some zones have no working edge controller. Their nodes wait, or use the hub directly.',
      'Check the controllers that status.tiers lists.',
      LIST_PODS,
    ),
  },
  NoZones: {
    conditions: { ControllersAvailable: 'Warning' },
    message: (label: string) =>
      `no matching node has the label ${label}; all nodes connect directly to the hub`,
    brief: 'no node has the zone label',
    advice: warning(
      'No node has the zone label, so all nodes use the hub directly.',
      'Give the nodes the label that the message names.',
      LIST_NODES,
    ),
  },
  AwaitingPods: {
    conditions: { Progressing: 'None' },
    message: (time: string, pods: string) =>
      `deleting; waiting until ${time} for these pods to terminate: ${pods}`,
    advice: info(
      'The campaign is being deleted, and waits for its pods to stop.',
      "Wait until the pods' nodes are back online, or until spec.maxOfflineSeconds has passed.",
      LIST_PODS,
    ),
  },
  NamespaceTerminating: { conditions: { Progressing: 'None' }, ...NAMESPACE_TERMINATING },
  PodsGivenUp: {
    brief: 'its pods may still run on offline nodes',
    conditions: { Progressing: 'Warning' },
    message: (seconds: number, pods: string) =>
      `deletion timed out after ${seconds} s (maxOfflineSeconds); these pods may still be running: ${pods}`,
    advice: warning(
      'The deleted campaign stopped waiting for pods on unreachable nodes. These pods may still be running.',
      'Check these nodes when they return.',
      LIST_PODS,
    ),
  },
  HubOutdated: {
    conditions: {
      ModelReady: 'None',
      ParticipantsAvailable: 'None',
      ControllersAvailable: 'None',
      Progressing: 'Warning',
    },
    advice: HUB_ADVICE.HubOutdated,
  },
  HubRejected: hubRejected({
    ModelReady: 'None',
    ParticipantsAvailable: 'None',
    ControllersAvailable: 'None',
    Progressing: 'Warning',
  }),
  PodsRejected: {
    conditions: { Progressing: 'Warning' },
    brief: 'the API server rejects its pods',
    advice: critical(
      "The API server rejects the campaign's pods.",
      "Check the namespace's quota, its Pod Security level and its annotation tributary.dev/host-paths. If the pods exceed the quota, you can also lower spec.template.resources. The operator retries.",
      PREFLIGHT,
    ),
  },
  Suspended: {
    conditions: { Progressing: 'Normal' },
    message: () => 'spec.suspend is true; accepted updates are kept',
    brief: 'waits until spec.suspend is false',
    advice: info(
      'The campaign is suspended.',
      'To resume it, set spec.suspend to false.',
      `kubectl patch fr -n {namespace} {name} --type=merge -p '{"spec":{"suspend":false}}'`,
    ),
  },
  Failed: {
    conditions: { Progressing: 'None' },
    brief: '',
    advice: critical('The campaign has failed.', 'Read the condition Failed.', DESCRIBE_CAMPAIGN),
  },
  AllConnected: { conditions: { ControllersAvailable: 'None' } },
  RoundPlanned: {
    conditions: { Progressing: 'None' },
    message: (round: number, attempt: number, nodes: number, problem: string) =>
      `round ${round}, attempt ${attempt}: starting with ${nodes} nodes${problem && `; the hub cannot open the round yet: ${problem}`}`,
  },
  RoundRunning: { conditions: { Progressing: 'None' } },
  Restored: {
    conditions: { Complete: 'Normal' },
    advice: info(
      'The campaign was restored from a backup. It had already completed, so it was not run again.',
      'To train again, delete the FederatedRound and apply it again.',
    ),
    note: 'The operator recognizes the campaign by its namespace, name and spec.',
  },
  RoundsDone: { conditions: { Complete: 'Normal' } },
  TargetReached: {
    conditions: { Complete: 'Normal', Progressing: 'None' },
    message: (metric: string, value: number, target: string, round: number) =>
      `${metric} ${value.toFixed(4)} is ${target} after round ${round}`,
  },
  StoppedImproving: {
    conditions: { Complete: 'Normal' },
    message: (metric: string, from: number, to: number) =>
      `${metric} has not improved from round ${from} to round ${to} (until.patience)`,
  },
  Completed: { conditions: { Progressing: 'None' } },
  InProgress: { conditions: { Complete: 'None' }, message: () => 'the campaign is not complete' },
  NotFailed: { conditions: { Failed: 'None' }, message: () => 'the campaign has not failed' },
} satisfies Rows
