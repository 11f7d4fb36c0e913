// The reasons that describe the rollout of an EdgeModel's version.
import { critical, info, warning } from '../advice.ts'
import { type BriefFacts, nameNodes } from '../brief.ts'
import { DESCRIBE_MODEL, FOLLOW, HUB_LOG, LIST_NODES, SHOW_ROLLOUT, VERSIONS, rollout } from '../commands.ts'
import { HUB_ADVICE } from '../hub.ts'
import type { Rows } from '../row.ts'

function describeLoss({ rollout }: BriefFacts): string {
  const lost = rollout?.stepNodes?.filter(({ state }) => state === 'Disconnected') ?? []
  return nameNodes(
    `v${rollout?.candidateVersion} has lost its canary {node}`,
    lost[0]?.name,
    lost.length,
  ).trim()
}

/** Says why a rollout is stuck. Offline nodes hold up a step only if none of its nodes serves the new version. */
function describeStall({ rollout }: BriefFacts): string {
  const { candidateVersion, stepNodes = [], gates } = rollout ?? {}
  const isServed = stepNodes.some(({ state }) => state === 'Serving')
  const node = stepNodes.find(({ state }) => !isServed || state === 'Pending' || state === 'Failed')
  const gate = gates?.find(({ verdict }) => verdict !== 'Passed')
  const cause = node
    ? `${node.name} is ${node.state.toLowerCase()}`
    : gate && `too few measurements of ${gate.metric}`
  return `v${candidateVersion} is stuck${cause ? `: ${cause}` : ''}`
}

/** Says what a paused rollout holds back: a new version, or else the stable version, which some nodes still lack. */
function describePause({ rollout }: BriefFacts): string {
  const version = rollout?.candidateVersion ?? rollout?.waitingVersions?.at(-1)
  return version === undefined
    ? `paused; some nodes lack v${rollout?.stableVersion}`
    : `paused; v${version} waits`
}

const REJECTIONS: Partial<Record<string, string>> = { NodesFailed: 'failed on nodes', Aborted: 'was aborted' }

function describeRejection({ rollout }: BriefFacts): string {
  if (!rollout?.rejection) return 'the newest version was rejected'
  const { version, reason, gate } = rollout.rejection
  return `v${version} ${gate ? `failed the gate ${gate}` : (REJECTIONS[reason] ?? 'was rejected')}`
}

export const ROLLOUT = {
  RollingOut: {
    conditions: { RolledOut: 'None' },
    phase: 'RollingOut',
    advice: info('Nodes are loading the version.', ...FOLLOW),
  },
  NoMatchingNodes: {
    conditions: { RolledOut: 'Warning' },
    phase: 'RollingOut',
    brief: "the first step's selector matches no node",
    advice: warning(
      "The rollout cannot start, because its first step's selector matches no serving node.",
      'Label a node, or change spec.rollout.steps[0].nodeSelector.',
      LIST_NODES,
    ),
  },
  CanariesLost: {
    conditions: { RolledOut: 'Warning' },
    phase: 'RollingOut',
    brief: describeLoss,
    advice: critical(
      'Nodes disconnected after they received the new version. The version may have crashed them, so the rollout waits.',
      'Check these nodes. If the version is the cause, run tributary rollout abort. Otherwise label the nodes tributary.dev/hold=yes, so that other nodes replace them. To end the step without them, run tributary rollout promote.',
      SHOW_ROLLOUT,
    ),
  },
  Soaking: {
    conditions: { RolledOut: 'None' },
    phase: 'RollingOut',
    advice: info(
      'The nodes of the current step serve the new version. The rollout waits until they have served it for minReadySeconds.',
      ...FOLLOW,
    ),
  },
  Measuring: {
    conditions: { RolledOut: 'None' },
    phase: 'RollingOut',
    advice: info('The gates are measuring the version.', ...FOLLOW),
  },
  WaitingForWindow: {
    conditions: { RolledOut: 'None' },
    phase: 'RollingOut',
    advice: info(
      'Nodes switch to the new version when the next time window in spec.rollout.windows opens.',
      ...FOLLOW,
    ),
  },
  AwaitingConfirmation: {
    conditions: { RolledOut: 'Normal' },
    phase: 'RollingOut',
    brief: 'waits for confirmation on the nodes',
    advice: info(
      'Nodes wait for a local confirmation of the version.',
      'Confirm it on each node (docs/kinds/edgemodel.md#override-a-rollout-on-one-node), or unset spec.rollout.requireConfirmation.',
    ),
  },
  AwaitingPin: {
    conditions: { RolledOut: 'Normal' },
    phase: 'RollingOut',
    brief: ({ rollout }) => `v${rollout?.candidateVersion} waits to be promoted`,
    advice: info(
      'The last step has ended, but the steps did not cover all nodes. The remaining nodes still serve the previous version.',
      'To update these nodes, promote the new version.',
      rollout('promote'),
    ),
  },
  Paused: {
    conditions: { RolledOut: 'Normal' },
    phase: 'Paused',
    brief: describePause,
    advice: info('The rollout is paused.', 'To resume the rollout, promote it.', rollout('promote')),
    note: 'A version that fails is still rolled back.',
  },
  ProgressDeadlineExceeded: {
    conditions: { RolledOut: 'Warning' },
    phase: 'RollingOut',
    brief: describeStall,
    advice: warning(
      'The rollout is stuck: its step has taken longer than spec.rollout.progressDeadlineSeconds.',
      'Find out what the step is waiting for. Then abort or promote the rollout.',
      SHOW_ROLLOUT,
    ),
    note: 'The step still continues if the cause goes away.',
  },
  RollingBack: {
    conditions: { RolledOut: 'Warning' },
    phase: 'RollingBack',
    brief: describeRejection,
    advice: warning('The version was rejected, and the nodes that received it are rolling back.', ...FOLLOW),
  },
  RolledBack: {
    conditions: { RolledOut: 'Warning' },
    brief: describeRejection,
    advice: warning(
      'The version was rejected, and the connected nodes have rolled back.',
      'Publish a corrected version. If the rejected version was not at fault, run tributary rollout retry.',
      SHOW_ROLLOUT,
    ),
    note: 'The next version starts its own rollout.',
  },
  DiskFull: {
    conditions: { RolledOut: 'Warning' },
    brief: "the hub's disk is full",
    advice: HUB_ADVICE.DiskFull,
  },
  InternalError: {
    conditions: { RolledOut: 'Warning' },
    brief: 'internal error in the hub',
    advice: critical('The hub cannot continue the rollout. It retries.', "Read the hub's log.", HUB_LOG),
  },
  VersionNotFound: {
    conditions: { RolledOut: 'Warning' },
    brief: 'the pinned version does not exist',
    advice: critical(
      'The pinned version does not exist, so the rollout has stopped.',
      'Set spec.rollout.version to a version that exists, or remove the field.',
      VERSIONS,
    ),
  },
  GateFailed: {
    conditions: { GatesPassed: 'Warning' },
    message: (gates: readonly string[]) => `threshold violated for ${gates.join(', ')}`,
    advice: info(
      'The last measured version failed a gate.',
      'Compare status.rollout.gates with spec.rollout.gates.',
      DESCRIBE_MODEL,
    ),
  },
  NotEnoughData: {
    conditions: { GatesPassed: 'None', Drifted: 'None' },
    message: (gates?: readonly string[]) =>
      gates
        ? `too few predictions to evaluate ${gates.join(', ')}`
        : "no node has made enough predictions yet on both the version's first period and a later one",
    advice: info(
      'The model has answered too few requests to evaluate a gate or to detect drift.',
      'Wait for more requests, or add nodes in spec.rollout.steps.',
    ),
  },
  NoMeasurements: {
    conditions: { GatesPassed: 'None' },
    message: (gates: readonly string[]) => `no measurements recorded for ${gates.join(', ')}`,
    advice: info(
      'A gate has no measurements: the model gets no requests or no labels.',
      "Send requests to the step's nodes, or remove the gate from spec.rollout.gates.",
    ),
  },
  NodesNotReady: {
    conditions: { RolledOut: 'None' },
    message: (count: string) => `${count}; the remaining nodes are not Ready`,
    phase: 'RollingOut',
    advice: info(
      'The nodes that still lack the version are offline. They load it when they return.',
      'Check their power and network.',
      'kubectl get nodes',
    ),
  },
  AgentsNotConnected: {
    conditions: { RolledOut: 'None' },
    message: (count: string) => `${count}; the others are not connected to the hub, see status.agents`,
    phase: 'NotConnected',
    advice: warning(
      'Some nodes are Ready, but have no agent that is connected to the hub. Running agents keep serving, but get no new version.',
      "Check that the nodes have agent pods and can reach the chart's hub.address. Also read the fetchers' logs.",
      'kubectl get pods -n {system} -l app.kubernetes.io/component=agent-fetcher -o wide',
    ),
    note: 'The reason appears after two minutes without a connection.',
  },
  AgentsFailing: {
    conditions: { RolledOut: 'None' },
    message: (count: string) => `${count}; see status.agents for the failures`,
    phase: 'Degraded',
    advice: critical('Agents cannot load the version.', 'Read status.agents.', DESCRIBE_MODEL),
  },
  AllAgentsUpdated: { conditions: { RolledOut: 'Normal' } },
  Pinned: { conditions: { RolledOut: 'Normal' } },
  GatesPassed: {
    conditions: { GatesPassed: 'None' },
    message: (gates: readonly string[]) => `passed: ${gates.join(', ')}`,
  },
  AwaitingTraining: {
    conditions: { Ready: 'Normal' },
    message: (version: number, cause: string) =>
      `the model waits for ${version === 1 ? 'its first' : 'a'} campaign, and answers no requests; version ${version} ${cause}`,
    note: 'The current version is [untrained](../kinds/edgemodel.md#untrained-versions), so agents answer with status 503. `Ready` is True all the same, and the phase is `Untrained`.',
  },
  NotServed: { conditions: { RolledOut: 'Normal' }, message: () => 'spec.serving is not set' },
} satisfies Rows
