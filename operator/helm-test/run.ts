// Follows the campaign that `helm test` has created, and prints the result. It only reads.
import { HELM_TEST_NAME, LABELS } from '#crds/common/names.ts'
import { getErrorMessage } from '#util/errors.ts'
import { formatList } from '#util/text/shorten.ts'
import type { KubeClient } from '../kube/api.ts'
import { nodes, pods } from '../kube/resources.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '../runtime/custom-resources.ts'
import { toNodeView } from '../runtime/views.ts'
import { chooseNodes } from './choose-nodes.ts'
import { judgeTest, type TestState, type TestVerdict } from './judge.ts'

export interface HelmTestContext {
  readonly client: KubeClient
  readonly namespace: string
  /** The node that this pod runs on. */
  readonly node: string
  readonly print: (line: string) => void
  /** Milliseconds on a monotonic clock. */
  readonly now: () => number
  readonly sleep: (ms: number) => Promise<void>
}

type Subject = Pick<TestState, 'nodes' | 'trainers' | 'isServed'>

/** Time limit for each step. It is short enough that a test that gets stuck still ends within two minutes. */
const STEP_TIMEOUT_MS = 75_000
/** Time limit for the whole test. It is below Helm's default of five minutes, after which Helm would show no cause. */
const TEST_TIMEOUT_MS = 240_000
const POLL_MS = 1000
const MAX_LISTED_NODES = 20
const POD_SELECTOR = `app.kubernetes.io/name=tributary,${LABELS.component} in (operator,hub,test)`

/** Returns whether the test has passed. */
export async function runHelmTest(context: HelmTestContext): Promise<boolean> {
  const problems = await followTest(context)
  for (const problem of problems) context.print(`FAIL  ${problem}`)
  return problems.length === 0
}

async function followTest(context: HelmTestContext): Promise<readonly string[]> {
  const { now, print, sleep } = context
  let subject: Awaited<ReturnType<typeof selectNodes>> | undefined
  const poll = async (): Promise<TestVerdict> => {
    subject ??= await selectNodes(context)
    if ('problems' in subject) return { ...subject, passed: [], isFinal: true }
    return judgeTest(await readState(context, subject))
  }
  const toRetry = (error: unknown): TestVerdict => {
    const problem = `${context.node}: the test's pod cannot read from the API server: ${getErrorMessage(error)}`
    return { passed: [], problems: [problem], isFinal: false }
  }
  const endMs = now() + TEST_TIMEOUT_MS
  let stepEndMs = now() + STEP_TIMEOUT_MS
  let printed = 0
  for (;;) {
    const { passed, problems, isFinal } = await poll().catch(toRetry)
    for (; printed < passed.length; printed++) {
      print(`ok    ${passed[printed]}`)
      stepEndMs = now() + STEP_TIMEOUT_MS
    }
    if (isFinal || now() >= Math.min(stepEndMs, endMs)) return problems
    await sleep(POLL_MS)
  }
}

async function selectNodes({
  client,
  namespace,
  print,
}: HelmTestContext): Promise<Subject | { problems: readonly string[] }> {
  const ref = { namespace, name: HELM_TEST_NAME }
  const [profile, model, campaign, all] = await Promise.all([
    client.get(deviceProfiles, ref),
    client.get(edgeModels, ref),
    client.get(federatedRounds, ref),
    client.listAll(nodes, {}),
  ])
  if (!profile || !model || !campaign)
    return { problems: ["The test's objects are missing. Run one `helm test` at a time, without --filter."] }
  const trainers = campaign.spec.participants.perRound ?? Infinity
  const { selected, skipped, problems } = chooseNodes(all.map(toNodeView), {
    selector: profile.spec.nodeSelector,
    tolerations: campaign.spec.template.tolerations,
    trainers,
  })
  for (const line of skipped) print(`skip  ${line}`)
  if (problems.length > 0) return { problems }
  print(`Testing on ${formatList(selected, MAX_LISTED_NODES)}.`)
  const isServed = model.spec.serving !== undefined
  if (!isServed) print('skip  The chart has no agents, so the test requests no prediction.')
  return { nodes: selected, trainers: Math.min(selected.length, trainers), isServed }
}

async function readState({ client, namespace }: HelmTestContext, subject: Subject): Promise<TestState> {
  const ref = { namespace, name: HELM_TEST_NAME }
  const [model, campaign, found] = await Promise.all([
    client.get(edgeModels, ref),
    client.get(federatedRounds, ref),
    client.listAll(pods, { namespace, labelSelector: POD_SELECTOR }),
  ])
  if (!model || !campaign) throw new Error("the test's objects were deleted")
  return { ...subject, pods: found, model: model.status ?? {}, campaign: campaign.status ?? {} }
}
