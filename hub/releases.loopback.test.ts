// What the hub gives to programs that are too old, for every plan or for one with a new field.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { CAMPAIGN, campaignPlan, tierNode } from '#federation/coordinator/testing/plans.ts'
import { OLDEST_SUPPORTED_RELEASE as OLDEST, RELEASE } from '#federation/releases.ts'
import {
  type CollectionRequest,
  type CollectionState,
  type CollectorReportTaken,
  type DesiredModels,
  ServedModel,
} from '#federation/wire/generated/tributary.ts'
import { Agent, NODES, planWith } from './rollout/testing/agent.ts'
import { bearer, call, TestParticipant } from './testing/clients.ts'
import { TestEdgeController } from './testing/edge-controller.ts'
import { agentToken, operatorToken, podToken } from './testing/fakes.ts'
import { collectorReport, PROFILE } from './testing/reports.ts'
import { modelPlan, Scenario, until } from './testing/scenario.ts'

const TOO_OLD = '0.5.0'
const need = { field: 'spec.x', release: RELEASE }

let scenario: Scenario
beforeEach(async () => {
  scenario = await Scenario.start()
  await scenario.modelReady()
})
afterEach(async () => scenario.stop())

describe('a campaign', () => {
  const connect = (node: string, softwareVersion: string): TestParticipant =>
    new TestParticipant(scenario.clients.participation, podToken(node), CAMPAIGN, { softwareVersion })

  it.each([
    [TOO_OLD, undefined, `needs ${OLDEST} or newer`],
    [OLDEST, need, `spec.x needs ${RELEASE} or newer`],
  ])('gives a pod of %s no work under the need %j, until it is replaced', async (release, need, text) => {
    const round = campaignPlan().round!
    await scenario.applyCampaign({ need, round })
    const old = connect('a', release)
    await until(async () => (await scenario.campaign()).participants[0]?.failureReason === 'ReleaseTooOld')
    expect((await scenario.campaign()).participants[0]?.failureMessage).toContain(text)
    expect(new Set(old.assignments.map(({ kind }) => kind?.$case))).toEqual(new Set(['idle']))
    const replaced = connect('a', RELEASE)
    await scenario.applyCampaign({ need, round: { ...round, attempt: 2 } })
    await replaced.waitFor('train')
  })

  it('takes the work from an older pod and an older controller when an edit adds a need', async () => {
    const tiers = [tierNode('east', ['b'])]
    await scenario.applyCampaign({ tiers })
    const pod = connect('a', OLDEST)
    const controller = new TestEdgeController(scenario, 'east', { softwareVersion: OLDEST })
    await Promise.all([pod.waitFor('train'), controller.waitFor(({ basis }) => basis !== undefined)])
    await scenario.applyCampaign({ tiers, need })
    await Promise.all([pod.waitForIdle('FailedInThisRound'), controller.ended])
    const again = new TestEdgeController(scenario, 'east', { softwareVersion: OLDEST })
    await until(async () => (await scenario.campaign()).tiers[0]?.problemReason === 'ReleaseTooOld')
    expect(again.assignments).toEqual([])
  })

  it('fails the nodes of a controller that is too old, unless they are connected to the hub', async () => {
    await scenario.applyCampaign({ tiers: [tierNode('east', ['a', 'b'])] })
    const direct = connect('b', RELEASE)
    await until(() => direct.assignments.length > 0)
    const controller = new TestEdgeController(scenario, 'east', { softwareVersion: TOO_OLD })
    await until(async () => (await scenario.campaign()).participants[0]?.failureReason === 'ReleaseTooOld')
    const failureMessage = expect.stringContaining(`the edge controller runs release ${TOO_OLD}`) as unknown
    expect((await scenario.campaign()).participants).toMatchObject([
      { failureMessage },
      { failureReason: '' },
    ])
    expect(controller.assignments).toEqual([])
  })

  it.each([
    { controller: OLDEST, hello: undefined, failed: ['a'] },
    { controller: OLDEST, hello: RELEASE, failed: [] },
    { controller: RELEASE, hello: undefined, failed: [] },
  ])(
    'fails $failed for an old image behind a controller of $controller, after the hello $hello',
    async (row) => {
      const participants = campaignPlan().participants.map((each) =>
        each.node === 'a' ? { ...each, imageRelease: TOO_OLD } : each,
      )
      const round = { ...campaignPlan().round!, minimumUpdates: 1 }
      await scenario.applyCampaign({ participants, round, tiers: [tierNode('east', ['a', 'b'])] })
      const pod = row.hello && connect('a', row.hello)
      if (pod) await until(() => pod.assignments.length > 0)
      const controller = new TestEdgeController(scenario, 'east', { softwareVersion: row.controller })
      const plan = await controller.waitFor(({ basis }) => basis !== undefined)
      expect(plan.basis?.failed).toEqual(row.failed)
      const listTooOld = async (): Promise<string[]> =>
        (await scenario.campaign()).participants.flatMap((each) =>
          each.failureReason === 'ReleaseTooOld' ? each.node : [],
        )
      await expect.poll(listTooOld).toEqual(row.failed)
    },
  )

  it('names the edge controller in the remedy for a pod whose image has no known release', async () => {
    const participants = campaignPlan().participants.map((each) => ({ ...each, imageRelease: '' }))
    await scenario.applyCampaign({ participants, tiers: [tierNode('east', ['a', 'b'])] })
    const controller = new TestEdgeController(scenario, 'east', { softwareVersion: OLDEST })
    await controller.waitFor(() => true)
    await expect
      .poll(async () => (await scenario.campaign()).participants[0]?.failureMessage)
      .toMatch(/may be too old.*delete the edge controller's pod/)
  })
})

describe('an agent', () => {
  function follow(node: string, release: string, models: ServedModel[] = []) {
    const stream = scenario.clients.distribution.follow(bearer(agentToken(node)))
    const desired: DesiredModels[] = []
    stream.on('data', (message: DesiredModels) => desired.push(message)).on('error', () => undefined)
    const report = (softwareVersion: string): void => void stream.write({ softwareVersion, models })
    report(release)
    return {
      report,
      desired,
      listVersions: () => desired.map((message) => message.models.map(({ version }) => version)),
    }
  }

  const getReason = async (node: string): Promise<string | undefined> =>
    (await scenario.model()).agents.find((agent) => agent.node === node)?.failureReason

  async function describeFirstVersion(): Promise<ServedModel> {
    const { digest = '' } = (await scenario.model()).versions.at(-1) ?? {}
    return ServedModel.create({ namespace: 'city', name: 'traffic', version: 1, digest })
  }

  it('that is too old gets no list, which would make it remove models, until it is upgraded', async () => {
    const agent = follow('a', TOO_OLD, [await describeFirstVersion()])
    await until(async () => (await getReason('a')) === 'ReleaseTooOld')
    await scenario.publishNext()
    expect((await scenario.model()).agents).toMatchObject([{ node: 'a', version: 1 }])
    agent.report(RELEASE)
    await until(() => agent.listVersions().length > 0)
    expect([agent.listVersions(), await getReason('a')]).toEqual([[[2]], ''])
  })

  it('whose image is too old gets no list, unless its fetcher knows its release', async () => {
    await scenario.applyModel(modelPlan({ agentImages: { releases: { a: '', b: '' } } }))
    const served = [await describeFirstVersion()]
    const hidden = follow('a', OLDEST, served)
    const known = follow('b', RELEASE, served)
    await until(async () => (await getReason('a')) === 'ReleaseTooOld')
    await scenario.publishNext()
    await until(() => known.listVersions().at(-1)?.[0] === 2)
    expect(hidden.listVersions()).toEqual([])
    await scenario.applyModel(modelPlan())
    await until(() => hidden.listVersions().length > 0)
    expect([hidden.listVersions(), await getReason('a')]).toEqual([[[2]], ''])
  })

  it("that would ignore a model's field keeps its version of that model, or gets none", async () => {
    await scenario.applyModel(modelPlan({ need, threads: 2 }))
    await scenario.publishNext()
    const agents = [follow('a', OLDEST, [await describeFirstVersion()]), follow('b', OLDEST)]
    await until(() => agents.every((agent) => agent.listVersions().length > 0))
    expect(agents.map((agent) => agent.listVersions())).toEqual([[[1]], [[]]])
    expect(agents[0]?.desired).toMatchObject([{ models: [{ threads: 2 }] }])
    expect([await getReason('a'), await getReason('b')]).toEqual(['ReleaseTooOld', 'ReleaseTooOld'])
    await scenario.applyModel(modelPlan())
    await until(() => agents.every((agent) => agent.listVersions().at(-1)?.[0] === 2))
    expect([await getReason('a'), await getReason('b')]).toEqual(['', ''])
  })

  it('that is too old does not block a rollout, and catches up after its upgrade', async () => {
    await scenario.applyModel(
      planWith({
        concurrency: 1,
        steps: [
          { nodes: 1, minReadySeconds: 0 },
          { nodes: '100%', minReadySeconds: 0 },
        ],
      }),
    )
    const [current = '', ...others] = NODES
    const old = others.map((node) => follow(node, TOO_OLD))
    const agent = new Agent(scenario, current)
    await until(() => agent.version === 1)
    await scenario.publishNext()
    await until(async () => (await scenario.model()).rollout?.stable === 2)
    expect([agent.version, old.flatMap((each) => each.listVersions())]).toEqual([2, []])
    old[0]?.report(RELEASE)
    await until(() => old[0]?.listVersions().at(-1)?.[0] === 2)
  })
})

it.each([
  [TOO_OLD, [{ node: 'a', reason: 'ReleaseTooOld' }]],
  [OLDEST, []],
])('keeps the stream of a collector of %s, and reports %j', async (softwareVersion, problems) => {
  const { collection, control } = scenario.clients
  const stream = collection.report(bearer(podToken('a'))).on('error', () => undefined)
  stream.write({ ...collectorReport({ devices: 3 }), softwareVersion })
  await new Promise<CollectorReportTaken>((resolve) => stream.once('data', resolve))
  const request = { profile: PROFILE, namespace: 'city' }
  const state = await call<CollectionRequest, CollectionState>(
    control.readCollection.bind(control),
    request,
    operatorToken,
  )
  expect(state).toMatchObject({ collectors: 1, devices: 3, problems })
})
