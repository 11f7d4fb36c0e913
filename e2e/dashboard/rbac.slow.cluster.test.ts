// Tests what the dashboard shows and allows against a real API server with the chart's roles. No operator runs, so
// the tests write the statuses.
import { readFile, writeFile } from 'node:fs/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { ADDRESS, renderChart } from '#charts/testing/helm.ts'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import {
  type CampaignPage,
  type CampaignRef,
  type ModelPage,
  type OverviewPage,
  type Ref,
  ROUTES,
  type Session,
} from '#dashboard/api.ts'
import { startDashboard } from '#dashboard/server/http/server.ts'
import { ClusterSource } from '#dashboard/server/sources/cluster.ts'
import { DashboardClient } from '#dashboard/server/testing/client.ts'
import { createCampaignStatus, createModelStatus } from '#dashboard/server/testing/objects.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { createEventRecorder } from '#operator/kube/events.ts'
import { loadKubeConfig } from '#operator/kube/kube-config.ts'
import { type FaultyCluster, startFaultyCluster } from '#operator/kube/testing/cluster.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { createTransport } from '#operator/kube/transport.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { createDetailReader } from '#operator/runtime/detail-reader.ts'
import { startDashboardCommand, startTributary } from './command.ts'

const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 90_000, interval: 200 })

let cluster: FaultyCluster
let kubectl: Kubectl
let other: CampaignRef

beforeAll(async () => {
  cluster = await startFaultyCluster()
  kubectl = createKubectl(cluster.server)
  const chart = await renderChart({ hub: { address: ADDRESS }, crds: { install: false } })
  const items = chart.filter(({ kind }) => kind === 'ClusterRole')
  await kubectl(['create', '--filename=-'], { apiVersion: 'v1', kind: 'List', items })
  other = await createObjects()
})
afterAll(() => cluster.stop())

/** Creates a namespace with a campaign, its event, a profile and a model in a rollout, all named `digits`. */
async function createObjects(): Promise<CampaignRef> {
  const { direct } = cluster
  const metadata = { namespace: await cluster.namespace(), name: 'digits' }
  await direct.create(deviceProfiles, { ...minimalProfile(), metadata })
  await direct.create(edgeModels, { ...minimalModel({ rollout: {} }), metadata })
  await reportStep(metadata, '1/3')
  const campaign = await direct.create(federatedRounds, { ...minimalRound({ rounds: 50 }), metadata })
  await reportRounds(metadata, 3)
  const events = createEventRecorder({
    ...createHarness(),
    client: direct,
    controller: 'test',
    instance: 'test',
  })
  events.record(campaign, { type: 'Normal', reason: 'RoundDone', note: 'round 3 is done' })
  await events.flush()
  return { kind: 'campaigns', ...metadata }
}

async function reportRounds({ namespace, name }: Ref, finished: number): Promise<void> {
  const { spec: _, ...object } = { ...minimalRound(), metadata: { namespace, name } }
  await cluster.direct.applyStatus(federatedRounds, { ...object, status: createCampaignStatus(finished) })
}

async function reportStep({ namespace, name }: Ref, step: string): Promise<void> {
  const { spec: _, ...object } = { ...minimalModel(), metadata: { namespace, name } }
  const status = createModelStatus({ candidateVersion: 3, step })
  await cluster.direct.applyStatus(edgeModels, { ...object, status })
}

const readRollout = async (ref: Ref) => (await cluster.direct.get(edgeModels, ref))?.spec.rollout

/** No controller aggregates roles here, so this binds the parts of `view` and `edit` one by one. */
async function bind({ namespace }: Ref, role: string, subject: string): Promise<void> {
  await kubectl(['create', 'rolebinding', role, `--clusterrole=${role}`, subject, `--namespace=${namespace}`])
}

/** Serves in this process, with watches that end after a second and a wall clock that the test can advance. */
async function serve({ namespace }: Ref, config: ReturnType<typeof loadKubeConfig>) {
  const { clock, random, metrics } = createHarness()
  const time = { sleptMs: 0 }
  const stack = new AsyncDisposableStack()
  const kube = stack.adopt(createKubeClient(config, { metrics }), (each) => each.close())
  const transport = stack.adopt(createTransport(config, 'test'), (each) => each.close())
  const source = stack.use(
    new ClusterSource({
      title: 'test',
      namespace,
      client: kube,
      random,
      watchSeconds: 1,
      clock: { ...clock, now: () => clock.now() + time.sleptMs },
      details: createDetailReader(transport),
      readInstallation: () => Promise.resolve({ system: { pods: [] } }),
    }),
  )
  const dashboard = stack.use(await startDashboard({ port: 0 }))
  dashboard.show(source)
  const client = new DashboardClient(dashboard.url)
  await poll(() => client.get(ROUTES.overview)).toMatchObject({ isLoadingRecords: false })
  return { client, time, [Symbol.asyncDispose]: () => stack.disposeAsync() }
}

const serveAs = async (ref: Ref, user: string) =>
  serve(ref, loadKubeConfig(await cluster.server.kubeconfigFor(user)))

async function listNotices(client: DashboardClient): Promise<string[]> {
  return (await client.get<Session>(ROUTES.session)).notices.map(({ type, message }) => `${type}: ${message}`)
}

describe('tributary dashboard', () => {
  it('shows a user with view one namespace, rejects their actions, and takes new credentials', async () => {
    const ref = await createObjects()
    const inNamespace = `--namespace=${ref.namespace}`
    for (const role of ['tributary-view', 'system:aggregate-to-view'])
      await bind(ref, role, `--serviceaccount=${ref.namespace}:vera`)
    const kubeconfig = await cluster.server.kubeconfigFor('unused')
    const logIn = async (): Promise<void> => {
      await kubectl(['create', 'serviceaccount', 'vera', inNamespace])
      const token = (await kubectl(['create', 'token', 'vera', inNamespace])).trim()
      const config = parse(await readFile(kubeconfig, 'utf8')) as { users: { user: object }[] }
      for (const entry of config.users) entry.user = { token }
      await writeFile(kubeconfig, stringify(config))
    }
    await logIn()
    using command = await startDashboardCommand(['dashboard', `--kubeconfig=${kubeconfig}`, inNamespace])
    const { client, process } = command

    const overview = await client.get<OverviewPage>(ROUTES.overview)
    expect(overview).toMatchObject({ campaigns: [{ ref }], models: [{}], profiles: [{}] })
    expect(JSON.stringify(overview)).not.toContain(other.namespace)
    await poll(() => client.get(ROUTES.campaign(ref))).toMatchObject({
      isLoadingRecords: false,
      events: [{ reason: 'RoundDone', message: 'round 3 is done', count: 1 }],
    })
    const foreign = [
      ROUTES.campaign(other),
      ROUTES.model(other),
      ROUTES.profile(other),
      ROUTES.versions(other),
    ]
    for (const path of [...foreign, ROUTES.nodes('campaigns', other), ROUTES.compare([ref, other])])
      expect(await client.get(path), path).toMatchObject({ reason: 'NotFound' })
    await poll(() => listNotices(client)).toEqual([
      expect.stringMatching(/^Info: The pods of hub and operator/),
    ])
    await poll(() => client.get(ROUTES.model(ref))).toMatchObject({
      actions: [],
      readOnly: expect.stringContaining('ask for the role edit') as string,
    })

    // The state is no secret: the API server must refuse the action itself.
    await using admin = await serve(ref, loadKubeConfig(cluster.server.kubeconfig))
    await poll(() => admin.client.get(ROUTES.model(ref))).toHaveProperty('actions.length', 3)
    for (const offer of (await admin.client.get<ModelPage>(ROUTES.model(ref))).actions)
      expect(await client.act(ref, offer)).toMatch(/^403 .*cannot patch resource "edgemodels"/)
    expect((await cluster.direct.get(edgeModels, ref))?.metadata.generation).toBe(1)

    await kubectl(['delete', 'serviceaccount', 'vera', inNamespace])
    await poll(() => listNotices(client)).toEqual([
      expect.stringMatching(/^Stale: .*credentials; log in again/),
    ])
    await logIn()
    await reportRounds(ref, 4)
    await poll(() => client.get(ROUTES.campaign(ref))).toMatchObject({ curve: { rounds: 4 } })

    process.kill('SIGINT')
    expect(await process.ended, process.errors).toBe(0)
    expect([...command.addresses]).toEqual(['0100007F'])
  })

  it('shows all namespaces with -A, and exits with the remedy if the user may not see them', async () => {
    const args = ['dashboard', `--kubeconfig=${cluster.server.kubeconfig}`, '-A']
    const ref = await createObjects()
    await bind(ref, 'tributary-view', '--user=vera')
    const refused = startTributary([...args, '--as=vera'])
    using command = await startDashboardCommand(args)
    const { campaigns } = await command.client.get<OverviewPage>(ROUTES.overview)
    expect(campaigns.map((row) => row.ref)).toEqual(expect.arrayContaining([ref, other]))
    expect(await refused.ended).toBe(1)
    expect(refused.output + refused.errors).toMatch(
      /^tributary: .* in all namespaces; choose one with --namespace/,
    )
  })
})

describe('a cluster source', () => {
  it('acts for a user with edit, only on the confirmed state, and follows their rights', async () => {
    const ref = await createObjects()
    await bind(ref, 'tributary-edit', '--user=eddy')
    await bind(ref, 'tributary-view', '--user=eddy')
    await using served = await serveAs(ref, 'eddy')
    const { client } = served
    await poll(() => client.get(ROUTES.model(ref))).toHaveProperty('actions.length', 3)
    const [, promote, abort] = (await client.get<ModelPage>(ROUTES.model(ref))).actions
    expect(promote?.effect).toContain('Version 3 goes on to step 2')
    await reportStep(ref, '2/3')
    expect(await client.act(ref, promote!)).toMatch(/^409 The rollout has changed/)
    expect(await client.act(ref, abort!)).toBe('200 abort of version 3 requested')
    expect(await readRollout(ref)).toMatchObject({ abort: { version: 3 } })
    expect(await readRollout(ref)).not.toHaveProperty('promote')
    await poll(async () => (await client.send(ROUTES.versions(ref))).text).toContain('does not serve')

    await kubectl(['delete', 'rolebinding', 'tributary-edit', `--namespace=${ref.namespace}`])
    await poll(() => client.get(ROUTES.model(ref))).toMatchObject({ actions: [] })
    await kubectl(['delete', 'rolebinding', 'tributary-view', `--namespace=${ref.namespace}`])
    for (const path of [ROUTES.overview, ROUTES.campaign(ref), ROUTES.versions(ref)])
      await poll(() => client.get(path)).toMatchObject({ reason: 'Forbidden' })
    await reportRounds(ref, 5)
    await bind(ref, 'tributary-view', '--user=eddy')
    await poll(() => client.get(ROUTES.campaign(ref))).toMatchObject({ curve: { rounds: 5 } })
  })

  it('shows what a user with partial rights may read, and names the rest', async () => {
    const ref = await createObjects()
    await kubectl(['create', 'clusterrole', 'campaigns', '--verb=list,watch', '--resource=federatedrounds'])
    await kubectl(['create', 'clusterrole', 'list-models', '--verb=list', '--resource=edgemodels'])
    for (const role of ['campaigns', 'list-models']) await bind(ref, role, '--user=paul')
    await using served = await serveAs(ref, 'paul')
    const { client } = served
    await poll(() => listNotices(client)).toEqual(
      ['edgemodels', 'deviceprofiles', 'campaignrecords', 'events'].map(
        (plural) =>
          expect.stringMatching(`^Missing: .* may not list and watch ${plural} in namespace`) as string,
      ),
    )
    expect(await client.get(ROUTES.overview)).toMatchObject({
      campaigns: [{ ref }],
      models: [],
      profiles: [],
    })
    await poll(() => client.get(ROUTES.overview)).toMatchObject({
      budgets: { unavailable: expect.stringContaining('may not list and watch privacybudgets') as string },
    })
    expect(await client.get(ROUTES.campaign(ref))).toMatchObject({ curve: { rounds: 3 }, events: [] })
    await poll(async () => (await client.send(ROUTES.nodes('campaigns', ref))).text).toContain(
      'cannot get resource \\"federatedrounds/nodes\\"',
    )
  })

  it('keeps stale data, says so and recovers, after an outage and after the laptop slept', async () => {
    const ref = await createObjects()
    const { proxy } = cluster
    await using served = await serve(ref, proxy.kubeConfig)
    const { client, time } = served
    const countRounds = async () => (await client.get<CampaignPage>(ROUTES.campaign(ref))).curve.rounds

    proxy.add({ match: {}, fault: { kind: 'reset' } })
    proxy.resetAll()
    await reportRounds(ref, 6)
    await poll(() => listNotices(client)).toEqual([
      expect.stringMatching(/^Stale: .*unreachable.* the data as of/),
    ])
    expect(await countRounds()).toBe(3)
    expect(await client.get(ROUTES.model(ref))).toMatchObject({ actions: [] })
    proxy.clear()
    await poll(countRounds).toBe(6)
    await poll(() => listNotices(client)).toEqual([])

    proxy.freeze()
    await poll(() => ((time.sleptMs += 3_600_000), listNotices(client))).toEqual([
      expect.stringMatching(/^Stale: .*sent nothing/),
    ])
    await reportRounds(ref, 7)
    proxy.thaw()
    await poll(countRounds).toBe(7)
    await poll(() => listNotices(client)).toEqual([])
  })

  it('works on a cluster whose CRDs are too old for records and budgets', async () => {
    await kubectl(['delete', 'crd', 'campaignrecords.tributary.dev', 'privacybudgets.tributary.dev'])
    await using served = await serve(other, loadKubeConfig(cluster.server.kubeconfig))
    await poll(() => listNotices(served.client)).toEqual([
      expect.stringMatching(/^Missing: .*no kind CampaignRecord/),
    ])
    expect(await served.client.get(ROUTES.campaign(other))).toMatchObject({
      curve: { rounds: 3 },
      budgets: { data: [] },
    })
  })
})
