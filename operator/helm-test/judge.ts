// Judges the state of `helm test`: which steps have passed, and what holds up the next one. Pure.
import { HELM_TEST_NAME, LABELS } from '#crds/common/names.ts'
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { findRow } from '#crds/problems/advice.ts'
import { listNodeReasons } from '#crds/problems/nodes/reasons.ts'
import { PredictionCheck } from '#federation/wire/reports/prediction-check.ts'
import { tryParseJson } from '#util/attempt.ts'
import { countOf } from '#util/text/count.ts'
import type { Pod } from '../kube/resources.ts'
import { isConditionTrue } from '../runtime/conditions.ts'
import { toPodView } from '../runtime/views.ts'

export interface TestState {
  readonly nodes: readonly string[]
  /** How many of the nodes train in a round. */
  readonly trainers: number
  /** False if the chart has no agents. */
  readonly isServed: boolean
  /** The pods of the operator, the hub and the test. */
  readonly pods: readonly Pod[]
  readonly model: EdgeModelStatus
  readonly campaign: FederatedRoundStatus
}

export interface TestVerdict {
  readonly passed: readonly string[]
  /** What holds up the next step. Empty if the test has passed. */
  readonly problems: readonly string[]
  /** True if waiting will not help. */
  readonly isFinal: boolean
}

type Step = string | { problems: string[]; isFinal?: boolean }
type NodeEntry = { node: string; reason: string; message?: string | undefined }

export const CHECK_CONTAINER = 'check'

/** The kubelet's reasons for a container whose image the node cannot get. */
const IMAGE_FAILURES = ['ErrImageNeverPull', 'ImagePullBackOff', 'InvalidImageName']
const IMAGE_REMEDY = "Import the edge image on the node, or correct the chart's image.edgeAgent."
const HUB_REMEDY = "Check that the node and its pods can reach the chart's hub.address."
const REMEDIES: Readonly<Record<string, string>> = { NotConnected: HUB_REMEDY, NoAgent: HUB_REMEDY }
/** Reasons that do not indicate a fault, because a healthy node also has them while it waits for another node. */
const WEAK_REASONS = listNodeReasons('Weak')

export function judgeTest(state: TestState): TestVerdict {
  const steps = [checkCloud, checkImport, checkPods, checkTraining, ...(state.isServed ? [checkServing] : [])]
  const passed: string[] = []
  for (const step of steps.map((check) => check(state))) {
    if (typeof step !== 'string') return { passed, isFinal: false, ...step }
    passed.push(step)
  }
  return { passed, problems: [], isFinal: true }
}

function checkCloud({ pods }: TestState): Step {
  const problems = ['operator', 'hub'].flatMap((component) => {
    const own = pods.filter(({ metadata }) => metadata.labels?.[LABELS.component] === component)
    if (own.some(({ status }) => isConditionTrue(status?.conditions, 'Ready'))) return []
    const [pod] = own
    if (!pod) return [`The ${component} has no pod. Check the replicas and events of tributary-${component}.`]
    return [`${toPodView(pod).node || 'No node'}: the ${component}'s ${describePod(pod)}`]
  })
  return problems.length > 0 ? { problems } : 'The operator and the hub are ready.'
}

function checkImport({ model }: TestState): Step {
  if (model.versions?.length) return 'The hub has imported the model.'
  return { problems: [describeObject('EdgeModel', model)] }
}

function checkPods({ nodes, pods }: TestState): Step {
  const byNode = indexTestPods(pods)
  const problems = nodes.flatMap((node) => {
    const pod = byNode.get(node)
    if (!pod) return [`${node}: the DaemonSet ${HELM_TEST_NAME} has no pod there. Read its events.`]
    const writer = pod.status?.containerStatuses?.find(({ name }) => name !== CHECK_CONTAINER)
    if (writer?.state?.running) return []
    return [`${node}: ${describePod(pod)}${lacksImage(pod) ? ` ${IMAGE_REMEDY}` : ''}`]
  })
  // Give up early only if every problem is a missing image, so that a pod that is still starting is not blamed.
  const isFinal = nodes.filter((node) => lacksImage(byNode.get(node))).length === problems.length
  return problems.length > 0 ? { problems, isFinal } : 'Each node has generated its data.'
}

function checkTraining({ campaign, trainers }: TestState): Step {
  const { phase, history = [], modelVersion, participants = [] } = campaign
  const updates = history[0]?.updates ?? 0
  if (phase === 'Completed' && updates >= trainers)
    return `${countOf(updates, 'node')} trained ${modelVersion} in ${countOf(history.length, 'round')}, with accuracy ${campaign.metric}.`
  const isFinal = phase === 'Completed' || phase === 'Failed'
  if (!isFinal && participants.length > 0) return { problems: participants.map(describeEntry) }
  const summary =
    phase === 'Completed'
      ? `Only ${updates} of ${countOf(trainers, 'node')} sent an update in the last round.`
      : describeObject('FederatedRound', campaign)
  return { problems: [...participants.map(describeEntry), summary], isFinal }
}

function checkServing({ nodes, pods, model, campaign }: TestState): Step {
  const byNode = indexTestPods(pods)
  const entries = new Map(model.agents?.map((entry) => [entry.node, entry]))
  const problems = nodes.flatMap((node) => {
    const entry = entries.get(node)
    const { version, problem } = readCheck(byNode.get(node)) ?? {}
    if (entry && !(problem && WEAK_REASONS.includes(entry.reason))) return [describeEntry(entry)]
    if (problem) return [`${node}: ${problem}.`]
    if (`v${version}` === campaign.modelVersion) return []
    return [`${node}: the test's pod has no prediction of ${campaign.modelVersion} yet.`]
  })
  if (problems.length > 0) return { problems }
  return `On each node, a pod got the right predictions from ${campaign.modelVersion}.`
}

/** The check's container exits with its result and is restarted, so the result may be in `lastState`. */
function readCheck(pod: Pod | undefined): PredictionCheck | undefined {
  const status = pod?.status?.containerStatuses?.find(({ name }) => name === CHECK_CONTAINER)
  const exit = status?.state?.terminated ?? status?.lastState?.terminated
  if (!exit) return undefined
  const { data } = PredictionCheck.safeParse(tryParseJson(exit.message ?? ''))
  return data ?? { formatVersion: 1, problem: `the check failed with ${exit.reason}: ${exit.message ?? ''}` }
}

/** Maps each node to its pod of the test's DaemonSet. Terminating pods are left over from an earlier `helm test`. */
function indexTestPods(pods: readonly Pod[]): Map<string, Pod> {
  const own = pods.filter(
    ({ metadata }) =>
      metadata.deletionTimestamp === undefined && metadata.ownerReferences?.[0]?.name === HELM_TEST_NAME,
  )
  return new Map(own.map((pod) => [toPodView(pod).node, pod]))
}

const lacksImage = (pod: Pod | undefined): boolean =>
  pod !== undefined && IMAGE_FAILURES.includes(toPodView(pod).reason)

function describePod(pod: Pod): string {
  const { name, reason, message } = toPodView(pod)
  return reason === ''
    ? `pod ${name} is not ready. Read its events.`
    : `pod ${name} is not ready (${reason}: ${message}).`
}

function describeEntry({ node, reason, message }: NodeEntry): string {
  return [`${node}: ${message ?? ''} (${reason}).`, findRow(REMEDIES, reason) ?? []].flat().join(' ')
}

function describeObject(kind: string, { conditions = [] }: EdgeModelStatus | FederatedRoundStatus): string {
  const ready = conditions.find(({ type }) => type === 'Ready')
  if (!ready) return `The operator has not written the ${kind}'s status. Read the operator's log.`
  return `The ${kind} reports: ${ready.message} (${ready.reason}).`
}
