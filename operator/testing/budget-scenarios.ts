// PrivacyBudgets on a real API server: its rules for the account, kubectl, and an operator that wakes by itself.
import { execFileSync } from 'node:child_process'
import { expect } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import { API_VERSION } from '#crds/common/names.ts'
import { buildCorrection } from '#crds/privacy-budget/unconfirmed.ts'
import { fillCommand } from '#crds/problems/advice.ts'
import { CORRECT_ACCOUNT } from '#crds/problems/commands.ts'
import { captureRejection, installCrds, type Kubectl } from '#crds/testing/cluster.ts'
import { PROTECTIONS } from '#crds/testing/invalid-privacy.ts'
import { minimalRound, type Manifest } from '#crds/testing/manifests.ts'
import { until } from '../kube/testing/harness.ts'
import { federatedRounds, privacyBudgets, type PrivacyBudgetResource } from '../runtime/custom-resources.ts'
import { PermitHub } from './permit-hub.ts'
import {
  getRound,
  ref,
  startCampaign,
  startOperator,
  waitForDeletion,
  waitForEvent,
  waitForRound,
  type RunningOperator,
  type TestCluster,
} from './reconciler-scenarios.ts'

interface Context extends RunningOperator {
  hub: PermitHub
  kubectl: Kubectl
}

const NODES = { ...PROTECTIONS.Nodes, rounds: 20 }

const aBudget = (namespace: string, spec: object = {}): Manifest => ({
  apiVersion: API_VERSION,
  kind: 'PrivacyBudget',
  metadata: ref(namespace),
  spec: { dataset: 'digits', protects: 'Nodes', epsilon: 8, delta: 0.000001, ...spec },
})

const getBudget = ({ client, namespace }: Context): Promise<PrivacyBudgetResource | undefined> =>
  client.get(privacyBudgets, ref(namespace))

async function waitForEntries(context: Context, want: string): Promise<void> {
  await until(`the entries ${want}`, async () => {
    const { account, status, metadata } = (await getBudget(context)) ?? {}
    const entries = account?.entries.map(
      ({ spent, reserved, closed = 'open' }) => `${spent}/${reserved} ${closed}`,
    )
    return entries?.join() === want && status?.observedGeneration === metadata?.generation
  })
}

async function finishRound({ hub, namespace }: Context, round: number): Promise<void> {
  await until(`round ${round} to finish`, () => {
    const { plan, state } = hub.requireCampaign(namespace)
    if ((state.current?.round ?? 0) > round) return true
    hub.advance(plan.uid)
    return false
  })
}

async function withHub(
  cluster: TestCluster,
  kubectl: Kubectl,
  run: (context: Context) => Promise<void>,
): Promise<void> {
  const hub = new PermitHub()
  const running = await startOperator(cluster, { hub })
  const inNamespace: Kubectl = (args, input) => kubectl([`--namespace=${running.namespace}`, ...args], input)
  await run({ ...running, hub, kubectl: inNamespace }).finally(running.stop)
}

async function raceAndReturn(context: Context): Promise<void> {
  const { apply, client, namespace, kubectl } = context
  await apply(aBudget(namespace))
  await startCampaign(context, NODES)
  await waitForRound(context)
  await apply({ ...minimalRound(NODES), metadata: { namespace, name: 'second' } })
  await waitForEvent(context, 'PrivacyBudgetExceeded')
  await finishRound(context, 1)
  await waitForEntries(context, '1/20 open')
  expect(await kubectl(['get', 'pb'])).toMatch(
    /^NAME +DATASET +PROTECTS +EPSILON +LIMIT +DELTA +CAMPAIGNS +AGE\ndigits +digits +Nodes +(7\.9\d|8\.00) +8 +1e-06 +1 +\S+\n$/,
  )
  await client.mergePatch(federatedRounds, { namespace, name: 'second' }, { spec: { rounds: 19 } })
  await client.delete(federatedRounds, ref(namespace))
  await waitForEntries(context, '1/1 Settled,0/19 open')
}

async function protectAccount(context: Context): Promise<void> {
  const { apply, namespace, kubectl } = context
  const reject = (verb: string[], manifest: unknown) =>
    captureRejection(kubectl([...verb, '--filename=-'], manifest))
  const serverSide = ['apply', '--server-side', '--force-conflicts']
  await apply(aBudget(namespace))
  await startCampaign(context, NODES)
  await waitForRound(context)
  const backup = { ...aBudget(namespace), account: (await getBudget(context))?.account }
  await finishRound(context, 1)
  expect(await reject(['replace'], aBudget(namespace))).toContain('cannot be removed')
  expect(await reject(serverSide, backup)).toContain('cannot be replaced by an older copy')
  expect(await reject(['apply'], aBudget(namespace, { dataset: 'other' }))).toContain(
    'dataset cannot be changed',
  )
  expect(await reject(['apply'], aBudget(namespace, { epsilon: 9 }))).toBeUndefined()
  await waitForEntries(context, '1/20 open')

  // The operator takes the restored account over, so that the manifest from Git applies again.
  await kubectl(['delete', 'pb', 'digits'])
  expect(await reject(serverSide, backup)).toBeUndefined()
  await waitForEntries(context, '1/20 open')
  expect(await reject(serverSide, aBudget(namespace, { epsilon: 10 }))).toBeUndefined()
  await waitForEntries(context, '1/20 open')
}

async function warnOfUncounted(context: Context): Promise<void> {
  const { apply, hub, namespace } = context
  await apply(aBudget(namespace))
  await startCampaign(context, { ...NODES, suspend: true })
  await until(
    'a Ready budget',
    async () => findCondition((await getBudget(context)) ?? {}, 'Ready')?.status === 'True',
  )
  const findModel = () => [...hub.models.values()].find(({ plan }) => plan.namespace === namespace)
  await until('the model is admitted', () => findModel() !== undefined)
  const guarantees = [{ dataset: 'digits', protects: 'Nodes', epsilon: 3, delta: 0.000001, rounds: 5 }]
  const { plan, state } = findModel()!
  state.versions = state.versions.map((each) => ({ ...each, privacy: JSON.stringify({ guarantees }) }))
  await hub.publishVersion({ modelUid: plan.uid, campaign: 'deleted', round: 5 })
  await waitForEvent(context, 'RoundsUncounted')
  expect(findCondition((await getBudget(context)) ?? {}, 'Ready')).toMatchObject({
    status: 'True',
    reason: 'WithinLimit',
    message: expect.stringMatching(/at epsilon 0\.00; .* states epsilon 3\.00 after 5 rounds/) as string,
  })
}

async function correctCharge(context: Context): Promise<void> {
  const { apply, client, hub, namespace, kubectl } = context
  await apply(aBudget(namespace, { epsilon: 9 }))
  await startCampaign(context, NODES)
  await waitForRound(context)
  await finishRound(context, 1)
  const { uid } = hub.requireCampaign(namespace).plan
  await waitForEntries(context, '1/20 open')
  hub.campaigns.delete(uid)
  hub.recover()
  await waitForEntries(context, '20/20 Unconfirmed')
  await client.delete(federatedRounds, ref(namespace))
  await waitForDeletion(context)
  await startCampaign(context, NODES)
  await waitForEvent(context, 'PrivacyBudgetExceeded')
  const budget = (await getBudget(context))!
  const { message = '' } = findCondition(budget, 'AccountConfirmed') ?? {}
  expect(message).toMatch(/all 20 reserved rounds, .* only the 1 known .* instead of (7\.9\d|8\.00)$/)
  expect(findCondition((await getRound(context)) ?? {}, 'Ready')?.message).toContain(message)

  const command = fillCommand(CORRECT_ACCOUNT, { ...ref(namespace), patch: buildCorrection(budget.account!) })
  const [, ...args] = execFileSync('sh', ['-fc', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
    .trim()
    .split('\n')
  // A restore can change `knownSpent`. The API server must reject a patch that was built before such a change.
  for (const knownSpent of [0, undefined]) {
    const entries = budget.account!.entries.map((entry) => ({ ...entry, knownSpent }))
    const stale = `--patch=${buildCorrection({ ...budget.account!, entries })}`
    await expect(
      kubectl(['patch', 'pb', 'digits', `--namespace=${namespace}`, '--type=json', stale]),
    ).rejects.toThrow(/rejected|invalid/)
  }
  await kubectl(args)
  await waitForEntries(context, '1/1 Settled,0/20 open')
  await until('the new campaign runs', async () => (await getRound(context))?.status?.round === 1)
  expect(findCondition((await getBudget(context)) ?? {}, 'AccountConfirmed')).toBeUndefined()
}

async function installLate(context: Context, kubectl: Kubectl): Promise<void> {
  await startCampaign(context, NODES)
  await waitForRound(context)
  await finishRound(context, 1)
  expect(findCondition((await getRound(context)) ?? {}, 'BudgetAvailable')?.reason).toBe('NotLimited')
  await installCrds(kubectl)
  await context.apply(aBudget(context.namespace))
  await waitForEntries(context, '1/20 open')
}

export const BUDGET_SCENARIOS: {
  name: string
  run: (cluster: TestCluster, kubectl: Kubectl) => Promise<void>
}[] = [
  {
    name: 'hold a second campaign until the first returns its rounds',
    run: (cluster, kubectl) => withHub(cluster, kubectl, raceAndReturn),
  },
  {
    name: 'keep the account through replace, apply and a restore',
    run: (cluster, kubectl) => withHub(cluster, kubectl, protectAccount),
  },
  {
    name: 'warn that a budget lacks the rounds that a published version states',
    run: (cluster, kubectl) => withHub(cluster, kubectl, warnOfUncounted),
  },
  {
    name: 'explain the full charge after the hub has lost its data, and keep the printed correction',
    run: (cluster, kubectl) => withHub(cluster, kubectl, correctCharge),
  },
  {
    name: 'train without the CRD of budgets, and obey a budget once it is installed',
    run: async (cluster: TestCluster, kubectl: Kubectl): Promise<void> => {
      await kubectl(['delete', 'customresourcedefinition', 'privacybudgets.tributary.dev'])
      await withHub(cluster, kubectl, (context) => installLate(context, kubectl))
    },
  },
]
