// The reasons of a node that the operator and the hub observe themselves. A row makes the message from the facts of
// classify.ts, and has the advice for status.participants and for status.agents. Rows without advice are the API's.
import { HOLD_LABEL } from '../../common/names.ts'
import { info, warning } from '../advice.ts'
import type { Brief } from '../brief.ts'
import { DESCRIBE_NODE, PREFLIGHT } from '../commands.ts'
import { DESCRIBE_POD, FETCHER_LOG, needsPod, type NodeAdvice, ON_NODE, type Trait } from './row.ts'

/** The statuses and the `nodes` API word some facts differently. */
export type Wording = 'Status' | 'Api'

export interface ObservedRow {
  readonly message: (facts: never, wording: Wording) => string
  readonly traits?: readonly Trait[]
  readonly brief?: Brief
  readonly participant?: NodeAdvice
  readonly agent?: NodeAdvice
}

/** A reason with a text that comes from elsewhere: a pod, the kubelet or the planner. */
export interface Cause {
  reason: string
  message: string
}

type Rows = typeof OBSERVED
type Facts<Row> = Row extends { message: (facts: infer Given, wording: Wording) => string } ? Given : never
export type ProblemOf<Reason> = Reason extends keyof Rows ? { reason: Reason } & Facts<Rows[Reason]> : never

export type NodeProblem = (ProblemOf<keyof Rows> | Cause | { reason: string; agentPod: Pod }) & {
  /** Set if the message should point to the pod of a container trainer. */
  trainerPod?: { namespace: string; name: string }
  /** How the trainer ended, if the reason is a failure that its pod reported. */
  exit?: TrainerProblem | undefined
}

export type TrainerProblem = ProblemOf<'TrainerNotStarted' | 'TrainerOutOfMemory' | 'TrainerExited'> & Exit

interface Exit {
  /** The kubelet's reason and the exit code; never a message. */
  code: string
  /** Whether the log is that of the container before the current one. */
  isPrevious?: boolean
}

export interface VersionFacts {
  version: number
  targetVersion: number | undefined
  /** Whether the node may keep serving its version. */
  isAllowed: boolean
  isPrepared?: boolean
  failure: Cause | undefined
  isOverridden: boolean
  overriddenSince?: string
  hasHoldLabel: boolean
  isSite?: boolean
}

/** Why the scheduler would not place a pod on a Ready node. */
export type Obstacle =
  | { system: string }
  | { isCordoned: true }
  | { taint: { key: string; value?: string | undefined; effect: string } }

type Pod = Cause & { name: string }
type Offline = Pick<LastSeen, 'since' | 'servedVersion'>
interface LastSeen {
  since: string
  servedVersion?: number | undefined
  failure?: Cause | undefined
  fetcher?: Pod | undefined
}

function formatLastSeen({ fetcher, failure, servedVersion }: Partial<LastSeen>): string {
  if (fetcher) return `; fetcher pod ${fetcher.name} is not running: ${fetcher.reason}`
  if (failure) return `; last reported ${failure.reason}: ${failure.message}`
  return servedVersion ? `; last seen serving version ${servedVersion}` : ''
}

const formatSince = (facts: LastSeen, wording: Wording): string =>
  facts.since === '' && wording === 'Api' ? '' : ` since ${facts.since}${formatLastSeen(facts)}`

function describeObstacle(obstacle: Obstacle): string {
  if ('system' in obstacle) return `the node runs ${obstacle.system}, and training pods need linux`
  if ('isCordoned' in obstacle) return 'the node is cordoned'
  const { key, value, effect } = obstacle.taint
  return `the node has the taint ${key}${value ? `=${value}` : ''}:${effect}, which spec.template.tolerations does not tolerate`
}

const UNREACHABLE = info('The node is unreachable.', 'Check its power and network.', DESCRIBE_NODE)
const OFFLINE = ['Offline', 'Unreachable', 'Benign', 'WithoutHub', 'Unselected'] as const

export const OBSERVED = {
  NodeUnreachable: {
    message: (facts: Offline, wording: Wording) =>
      `the node has been unreachable${formatSince(facts, wording)}`,
    traits: OFFLINE,
    brief: '{node} is offline',
    participant: UNREACHABLE,
    agent: UNREACHABLE,
  },
  NodeNotReady: {
    message: (facts: Offline | Obstacle, wording: Wording) =>
      'since' in facts
        ? `the node has not been Ready${formatSince(facts, wording)}`
        : describeObstacle(facts),
    traits: OFFLINE,
    brief: ({ isOffline = true }) => `{node} is ${isOffline ? 'not Ready' : 'cordoned or tainted'}`,
    participant: info(
      'The node is not Ready, is cordoned, or has a taint that the campaign does not tolerate.',
      'Repair or uncordon the node, or add its taint to spec.template.tolerations.',
      DESCRIBE_NODE,
    ),
    agent: info('The node is not Ready.', 'Check its kubelet.', DESCRIBE_NODE),
  },
  NodeGone: {
    message: () => 'the node was deleted or no longer matches',
    brief: '{node} was deleted or no longer matches',
    participant: info('The node was deleted, or no longer matches.', 'Check its labels.', DESCRIBE_NODE),
  },
  PodPending: {
    message: ({ pod }: { pod: Cause | undefined }) =>
      pod
        ? [pod.reason, pod.message].filter(Boolean).join(': ') || 'the training pod is starting'
        : 'the training pod has not been created yet',
    traits: ['Quiet', 'Weak', 'WithoutHub'],
    participant: {
      ...needsPod(
        'The training pod is not running yet.',
        "If this lasts, read the pod's events.",
        DESCRIBE_POD,
      ),
      severity: 'Info',
    },
  },
  PodFailed: {
    message: ({ pod }: { pod: Cause }) => pod.message || pod.reason,
    participant: needsPod(
      'The training pod failed, or its node rejected it.',
      "Read the pod's events.",
      DESCRIBE_POD,
    ),
  },
  TrainerNotStarted: {
    brief: ({ cause }) => `the trainer cannot start on {node}${cause ? `: ${cause}` : ''}`,
    message: (facts: Exit | { awaitedFile: string }) =>
      'code' in facts
        ? `the trainer cannot start (${facts.code}): check ${facts.code.includes('Image') ? 'its image and template.imagePullSecrets' : 'its command'}`
        : `the pod has not started: unless its node is still pulling an image, the data set is missing or not a regular file at ${facts.awaitedFile}`,
    participant: warning(
      'The container trainer cannot start.',
      "Check its image and command in spec.trainer.container, and that the data set's file exists. To change spec.trainer, create another FederatedRound.",
      DESCRIBE_POD,
    ),
  },
  TrainerOutOfMemory: {
    message: ({ code }: Exit) =>
      `the trainer ran out of memory (${code}): create the campaign with a higher trainer.container.resources.limits.memory`,
    participant: warning(
      'The container trainer ran out of memory.',
      'Raise spec.trainer.container.resources.limits.memory. To change spec.trainer, create another FederatedRound.',
      DESCRIBE_POD,
    ),
  },
  TrainerExited: {
    message: ({ code }: Exit) => `the trainer exited (${code})`,
    participant: needsPod('The container trainer exited, or keeps crashing.', "Read the trainer's log."),
  },
  NotConnected: {
    message: ({ program, lastSeen }: { program: string; lastSeen?: LastSeen }, wording: Wording) =>
      lastSeen
        ? `${program} has been disconnected from the hub${formatSince(lastSeen, wording)}`
        : `${program} ${wording === 'Status' ? 'is running but ' : ''}is not connected to the hub`,
    traits: ['Quiet', 'Unreachable', 'Benign'],
    brief: '{node} is not connected to the hub',
    participant: info(
      'The training pod is running, but is not connected to the hub.',
      "If the pod has just started, as after a resume, wait. Otherwise check that the node reaches the chart's hub.address, and that no proxy inspects TLS.",
      PREFLIGHT,
    ),
    agent: warning(
      'The agent is not connected to the hub.',
      "Check that the node reaches the chart's hub.address.",
      FETCHER_LOG,
    ),
  },
  Late: {
    message: ({ round, hasClosedEarly }: { round: number; hasClosedEarly: boolean }) =>
      hasClosedEarly
        ? `was still working when round ${round} closed early, because too many other nodes had failed`
        : `sent no update before round ${round} closed`,
    traits: ['Weak'],
    participant: info(
      'The update did not arrive before the round closed.',
      'Raise spec.completion.deadlineSeconds, or set spec.lateUpdates. To change spec.lateUpdates, create another FederatedRound.',
    ),
  },
  ColumnsDiffer: {
    message: (_: unknown, wording: Wording) =>
      `its column names or order differ from those of most nodes${wording === 'Status' ? ": list the columns in the EdgeModel's spec.inputs, or correct the data" : ''}`,
    brief: '{node} has other columns',
    participant: warning(
      "The node's columns differ from those of most nodes.",
      'Correct its data, or list the columns in spec.inputs of EdgeModel {model}. To change spec.inputs, create another EdgeModel.',
    ),
  },
  NoAgent: {
    message: (facts: Pick<LastSeen, 'fetcher'>) =>
      `no agent has reported from this node${formatLastSeen(facts)}`,
    traits: ['Unreachable'],
    brief: 'no agent has connected from {node}',
    agent: info(
      'No agent has reported from the node.',
      "If this lasts, check that the chart's agent.nodeSelector and agent.tolerations cover the node.",
      `kubectl get pods -n {system} ${ON_NODE}`,
    ),
  },
  NotLoadedYet: {
    message: ({ version, targetVersion = 0, isPrepared }: VersionFacts, wording: Wording) =>
      isPrepared
        ? `version ${targetVersion} is ready, and not active yet`
        : `${wording === 'Status' ? `has loaded version ${version}; ` : ''}waiting for version ${targetVersion}`,
    traits: ['Behind', 'Benign', 'Weak'],
    agent: info(
      'The node has not loaded the version yet.',
      "If this lasts, read its fetcher's log.",
      FETCHER_LOG,
    ),
  },
  Held: {
    message: ({ isOverridden, overriddenSince = '', isSite, version }: VersionFacts, wording: Wording) => {
      if (wording !== 'Status')
        return `held by ${isOverridden ? 'a local override' : "the node's hold label"}`
      const local = isSite ? "the site's owner" : `a local override since ${overriddenSince}`
      return `held by ${isOverridden ? local : `the label ${HOLD_LABEL}`}; serving version ${version}`
    },
    traits: ['Behind', 'Benign', 'Weak'],
    brief: '{node} is held at its version',
    agent: info(
      'The node is held at its version.',
      'To release it, remove the label tributary.dev/hold or the local override (docs/kinds/edgemodel.md#override-a-rollout-on-one-node). At a site, its owner may have to accept the version.',
    ),
  },
  Starting: { message: ({ program }: { program: string }) => `${program} has not connected to the hub yet` },
  Reconnecting: { message: ({ program }: { program: string }) => `${program} has just disconnected` },
  NoVersion: { message: () => 'the hub has no version for the node' },
  Suspended: { message: () => 'the campaign is suspended' },
  TaintNotTolerated: {
    message: () => "the node has a taint that the chart's collector.tolerations does not tolerate",
  },
} satisfies Record<string, ObservedRow>
