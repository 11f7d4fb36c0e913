// Follows the campaign that `helm test` has created, and prints the result. It only reads.
import { HELM_TEST_NAME, LABELS } from '#crds/common/names.ts'
import { classifyReadiness } from '#crds/problems/nodes/classify.ts'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'
import { getErrorMessage } from '#util/errors.ts'
import { formatList } from '#util/text/shorten.ts'
import type { KubeClient } from '../kube/api.ts'
import { nodes, pods } from '../kube/resources.ts'
import { findObstacle } from '../pods/taints.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '../runtime/custom-resources.ts'
import { matchesSelector } from '../runtime/selector.ts'
import { toNodeView } from '../runtime/views.ts'
import { judgeTest, type TestState, type TestVerdict } from './judge.ts'

export interface HelmTestContext {
  readonly client: KubeClient
  readonly namespace: string
  readonly print: (line: string) => void
  /** Milliseconds on a monotonic clock. */
  readonly now: () => number
  readonly sleep: (ms: number) => Promise<void>
}

type Subject = Pick<TestState, 'nodes' | 'trainers' | 'isServed'>

/** A step may take this long. A test that fails at one step thus ends within two minutes. */
const STEP_TIMEOUT_MS = 75_000
/** Helm stops waiting after five minutes by default, and would then show no cause. */
const TEST_TIMEOUT_MS = 240_000
const POLL_MS = 1000
const MAX_LISTED_NODES = 20
const POD_SELECTOR = `app.kubernetes.io/name=tributary,${LABELS.component} in (operator,hub,test)`
const CHOOSE_AGAIN =
  'In a fleet of more than four edge nodes, `helm upgrade` chooses four Ready ones for the test.'

/** Returns whether the test has passed. */
export async function runHelmTest(context: HelmTestContext): Promise<boolean> {
  const subject = await selectNodes(context)
  const problems = 'problems' in subject ? subject.problems : await followTest(context, subject)
  for (const problem of problems) context.print(`FAIL  ${problem}`)
  return problems.length === 0
}

async function selectNodes({
  client,
  namespace,
  print,
}: HelmTestContext): Promise<Subject | { problems: string[] }> {
  const ref = { namespace, name: HELM_TEST_NAME }
  const [profile, model, campaign, all] = await Promise.all([
    client.get(deviceProfiles, ref),
    client.get(edgeModels, ref),
    client.get(federatedRounds, ref),
    client.listAll(nodes, {}),
  ])
  if (!profile || !model || !campaign)
    return { problems: ["The test's objects are missing. Run one `helm test` at a time, without --filter."] }
  const selected: string[] = []
  const offline: string[] = []
  for (const node of all.map(toNodeView)) {
    if (!matchesSelector(profile.spec.nodeSelector, node.labels)) continue
    const obstacle = findObstacle(node, campaign.spec.template.tolerations)
    const outage = classifyReadiness(node)
    if (obstacle)
      print(`skip  ${node.name}: ${toStatusCause({ reason: 'NodeNotReady', ...obstacle }).message}.`)
    else if (outage) offline.push(`${node.name}: ${toStatusCause(outage).message}.`)
    else selected.push(node.name)
  }
  if (offline.length > 0) return { problems: [...offline, `Check its power and network. ${CHOOSE_AGAIN}`] }
  if (selected.length === 0) {
    const selector = JSON.stringify(profile.spec.nodeSelector.matchExpressions)
    const label = 'Label the edge nodes with node-role.kubernetes.io/edge=true.'
    return { problems: [`No usable node matches ${selector}. ${label} ${CHOOSE_AGAIN}`] }
  }
  print(`Testing on ${formatList(selected, MAX_LISTED_NODES)}.`)
  const isServed = model.spec.serving !== undefined
  if (!isServed) print('skip  The chart has no agents, so the test requests no prediction.')
  const trainers = Math.min(selected.length, campaign.spec.participants.perRound ?? Infinity)
  return { nodes: selected, trainers, isServed }
}

async function followTest(context: HelmTestContext, subject: Subject): Promise<readonly string[]> {
  const { now, print, sleep } = context
  const endMs = now() + TEST_TIMEOUT_MS
  let stepEndMs = now() + STEP_TIMEOUT_MS
  let printed = 0
  for (;;) {
    const { passed, problems, isFinal } = await readState(context, subject).then(judgeTest, toRetry)
    for (; printed < passed.length; printed++) {
      print(`ok    ${passed[printed]}`)
      stepEndMs = now() + STEP_TIMEOUT_MS
    }
    if (isFinal || now() >= Math.min(stepEndMs, endMs)) return problems
    await sleep(POLL_MS)
  }
}

async function readState({ client, namespace }: HelmTestContext, subject: Subject): Promise<TestState> {
  const ref = { namespace, name: HELM_TEST_NAME }
  const [model, campaign, found] = await Promise.all([
    client.get(edgeModels, ref),
    client.get(federatedRounds, ref),
    client.listAll(pods, { namespace, labelSelector: POD_SELECTOR }),
  ])
  if (!model || !campaign) throw new Error('they were deleted')
  return { ...subject, pods: found, model: model.status ?? {}, campaign: campaign.status ?? {} }
}

function toRetry(error: unknown): TestVerdict {
  return {
    passed: [],
    problems: [`The test cannot read its objects: ${getErrorMessage(error)}`],
    isFinal: false,
  }
}
