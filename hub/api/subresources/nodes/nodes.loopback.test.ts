// The nodes subresources of a real hub. e2e/model-api tests the way through the API server and the operator.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { RELEASE } from '#federation/releases.ts'
import { CAMPAIGN, MODEL, tierNode } from '#federation/coordinator/testing/plans.ts'
import { encodeCounts } from '#federation/statistics/response.ts'
import {
  ActuatorReport,
  AgentReport,
  type CollectorReport,
  type DeepPartial,
  RoundState_Phase as Phase,
  type ServedModel,
  TierReport,
} from '#federation/wire/generated/tributary.ts'
import type { NodePages, NodeQuery } from '#federation/wire/node-pages.ts'
import type { NodeRoster } from '#federation/wire/node-roster.ts'
import { Link } from '#federation/wire/testing/link.ts'
import { createSubresourceClient } from '#operator/hub-client/subresource-client.ts'
import { toDetailReader } from '#operator/runtime/detail-reader.ts'
import { bearer, createClients, floats, patch, TestParticipant } from '../../../testing/clients.ts'
import { TestEdgeController } from '../../../testing/edge-controller.ts'
import { operatorToken, podToken } from '../../../testing/fakes.ts'
import { collectorReport, PROFILE } from '../../../testing/reports.ts'
import { modelPlan, Scenario } from '../../../testing/scenario.ts'

const UIDS = { federatedrounds: CAMPAIGN, edgemodels: MODEL, deviceprofiles: PROFILE }
const POLL = { timeout: 30_000, interval: 20 }
const LOST = { state: 'Unreachable', reason: 'NodeUnreachable' } as const

let scenario: Scenario
let roster: NodeRoster
/** Added to the hub's clock. */
let aheadMs: number

async function start(keepaliveMs?: number): Promise<void> {
  scenario = await Scenario.start({
    clock: { now: () => Date.now() + aheadMs },
    ...(keepaliveMs && { keepaliveMs }),
  })
}

beforeEach(async () => {
  aheadMs = 0
  roster = { groups: [{ zone: '-', nodes: ['a', 'b'] }], notes: [] }
  await start()
})
afterEach(() => scenario.stop())

async function list<Plural extends keyof NodePages>(
  plural: Plural,
  query: NodeQuery = {},
  { namespace = 'city', modelUid = UIDS[plural], subresource = 'nodes' } = {},
): Promise<NodePages[Plural]> {
  const endpoint = {
    ...scenario.endpoint,
    host: '127.0.0.1',
    readToken: () => Promise.resolve(operatorToken),
  }
  const client = createSubresourceClient({ endpoint }, Date.now)
  const parameters = Object.fromEntries(Object.entries(query).map(([name, value]) => [name, String(value)]))
  const reader = toDetailReader(async () => {
    const { body } = await client.call({
      namespace,
      resource: plural,
      modelUid,
      subresource,
      parameters,
      user: 'ada',
      body: Buffer.alloc(0),
      roster: JSON.stringify(roster),
    })
    return JSON.parse(Buffer.from(body).toString()) as unknown
  })
  return reader.nodes(plural, { namespace, name: 'any' }).finally(() => client.close())
}

/** Waits until the page lists these nodes in this order, each as `name state reason`. */
async function expectStates(plural: keyof NodePages, ...want: string[]): Promise<void> {
  const read = async () =>
    (await list(plural)).items.map(({ name, state, reason = '' }) => `${name} ${state} ${reason}`.trim())
  await expect.poll(read, POLL).toEqual(want)
}

/** Moves past the moment in which a disconnected node may reconnect. */
async function expectCutOff(plural: keyof NodePages, node: string): Promise<void> {
  const read = async () => (await list(plural, { name: node })).items[0]
  await expect.poll(read, POLL).toMatchObject({ connected: false })
  aheadMs += 3_000
  expect(await read()).toMatchObject({ state: 'Unreachable', lastContact: expect.any(String) as string })
}

describe('the nodes of a campaign', () => {
  it('include the evaluators, with their scores and failures', async () => {
    const toPods = (...nodes: string[]) => nodes.map((node) => ({ node, pod: `pod-${node}` }))
    roster.groups.push({ zone: 'north', nodes: ['x', 'y'] })
    await scenario.modelReady()
    await scenario.applyCampaign({
      evaluators: { nodes: toPods('x', 'y'), chooseRound: false, mustImprove: false, vacantProfiles: [] },
    })
    const connect = (node: string) =>
      new TestParticipant(scenario.clients.participation, podToken(node), CAMPAIGN, { isEvaluator: true })
    const x = connect('x')
    const y = connect('y')
    for (const pod of [x, y]) {
      await pod.waitFor('evaluate', 0)
      await scenario.evaluate(pod, 30, { loss: 1 })
    }
    for (const node of ['a', 'b']) {
      const pod = scenario.participant(node)
      await pod.waitFor('train', 1)
      await patch(scenario.endpoint, await scenario.buildUpdate(pod, node, floats(1, 1, 1, 1)), {
        token: podToken(node),
      })
    }
    await x.waitFor('evaluate', 1)
    await expectStates('federatedrounds', 'a Evaluating', 'b Evaluating', 'x Evaluating', 'y Evaluating')
    await scenario.evaluate(x, 30, { loss: 0.5 })
    y.send({ kind: { $case: 'failure', value: { round: 1, reason: 'DatasetUnreadable', message: 'gone' } } })
    await expectStates(
      'federatedrounds',
      'y Failed DatasetUnreadable',
      'a Evaluating',
      'b Evaluating',
      'x Idle',
    )
    roster.hasEnded = true
    expect((await list('federatedrounds', { name: 'x' })).items).toMatchObject([
      { evaluator: true, zone: '-', selected: false, evaluation: { round: 1, metrics: { loss: 0.5 } } },
    ])
  })

  it('say why they are not asked, also before the start, unless they are working', async () => {
    const exclusion = { reason: 'TooSlow', message: 'uploading takes 44 min' }
    roster = {
      groups: [
        { zone: '-', nodes: ['a'], exclusion, startedMs: Date.now() },
        { zone: '-', nodes: ['c'], exclusion, cause: { state: 'Idle' } },
      ],
      notes: [],
    }
    expect((await list('federatedrounds', { name: 'c' })).items).toMatchObject([
      { state: 'Idle', ...exclusion },
    ])
    await scenario.modelReady()
    await scenario.applyCampaign()
    scenario.participant('a')
    roster.groups.push({ zone: '-', nodes: ['b'], cause: { state: 'Idle' } })
    await expectStates('federatedrounds', 'b Pending PodPending', 'c Idle TooSlow', 'a Training')
  })

  it('show rejected updates, although the node reports no failure', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const update = await scenario.buildUpdate(scenario.participant('a'), 'a', floats(1, NaN, 1, 1))
    await patch(scenario.endpoint, update, { token: podToken('a') })
    const detail = 'value 1 is not a finite number; every value must be finite'
    expect((await list('federatedrounds', { name: 'a' })).items).toMatchObject([
      {
        reason: 'UpdateRefused',
        message: `1 update was rejected, in round 1: ${detail}`,
        rejections: { count: 1, round: 1, reason: 'UpdateRefused', message: detail },
      },
    ])
  })

  it('follow a round, and withhold the metrics of a node with few samples', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const a = scenario.participant('a')
    const b = scenario.participant('b')
    await expectStates('federatedrounds', 'a Training', 'b Training')
    b.send({ kind: { $case: 'progress', value: { round: 1, steps: 2, totalSteps: 8, loss: 1 } } })
    await patch(scenario.endpoint, await scenario.buildUpdate(a, 'a', floats(1, 1, 1, 1), 80), {
      token: podToken('a'),
    })
    await expectStates('federatedrounds', 'b Training', 'a Uploaded')
    expect((await list('federatedrounds')).items[0]?.progress).toEqual({ steps: 2, totalSteps: 8 })
    await patch(scenario.endpoint, await scenario.buildUpdate(b, 'b', floats(1, 1, 1, 1), 19), {
      token: podToken('b'),
    })
    await expectStates('federatedrounds', 'a Evaluating', 'b Evaluating')
    const { parameters } = await a.waitFor('evaluate')
    const data = { rows: 100, samples: 100, skipped: { missingValue: 25 }, notes: [] }
    const value = {
      round: 1,
      parametersDigest: parameters?.digest ?? '',
      samples: 20,
      metrics: { loss: 0.123456 },
      data,
    }
    a.send({ kind: { $case: 'evaluation', value } })
    await scenario.evaluate(b, 19, { loss: 7 })
    await scenario.waitForPhase(Phase.DONE)
    await scenario.applyCampaign({
      round: undefined,
      participants: [],
      finished: true,
      finishedReason: 'Complete',
    })
    roster = { groups: [{ zone: 'north', nodes: ['a', 'new'], cause: LOST }], hasEnded: true, notes: [] }
    await expectStates('federatedrounds', 'a Finished DataDropped', 'b Finished')
    const { items, notes } = await list('federatedrounds')
    expect(items.filter(({ lastContact }) => lastContact)).toEqual([])
    expect(items.map(({ update, evaluation, data }) => ({ update, evaluation, data }))).toEqual([
      {
        update: { round: 1, samples: 80, loss: 0.5 },
        evaluation: { round: 1, samples: 20, metrics: { loss: 0.123 } },
        data,
      },
      {
        update: { round: 1, samples: 19 },
        evaluation: { round: 1, samples: 19, metrics: {}, withheld: 'TooFewSamples' },
      },
    ])
    expect(notes).toEqual([expect.stringContaining('the campaign has ended')])
  })

  it('show a node whose link goes silent, although Kubernetes finds nothing wrong', async () => {
    await scenario.stop()
    await start(2_000)
    await scenario.modelReady()
    await scenario.applyCampaign()
    const link = await Link.open({ port: scenario.endpoint.port })
    const remote = createClients({ ...scenario.endpoint, port: link.port })
    await new TestParticipant(remote.participation, podToken('b'), CAMPAIGN).waitFor('train')
    expect((await list('federatedrounds', { name: 'b' })).items).toMatchObject([{ state: 'Training' }])
    link.silence()
    await expectCutOff('federatedrounds', 'b')
    remote.close()
    link.close()
  })

  it('combine failures with the roster, which an open stream outranks', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    roster.groups = [
      { zone: '-', nodes: ['a', 'c'], cause: LOST },
      { zone: '-', nodes: ['d'], cause: { state: 'Idle' } },
      { zone: '-', nodes: ['e'], startedMs: Date.now() },
    ]
    const a = scenario.participant('a')
    await a.waitFor('train')
    const rest = ['b Unreachable NodeGone', 'c Unreachable NodeUnreachable', 'e Pending Starting']
    await expectStates('federatedrounds', ...rest, 'a Training', 'd Idle')
    a.send({
      kind: { $case: 'failure', value: { round: 1, reason: 'DatasetUnreadable', message: 'no file' } },
    })
    await expectStates('federatedrounds', 'a Failed DatasetUnreadable', ...rest, 'd Idle')
  })

  it('are seen through their edge controller, and are cut off with it', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign({ tiers: [tierNode('north', ['a', 'b'])] })
    const controller = new TestEdgeController(scenario, 'north')
    await controller.waitFor(({ basis }) => basis?.round === 1)
    const participants = [
      { node: 'a', connected: true, round: 1, updateAccepted: true, lastSeenUnixMs: Date.now() },
      { node: 'b', connected: true, round: 1, trainsFrom: 1, lastSeenUnixMs: Date.now() },
    ]
    controller.send({
      kind: { $case: 'report', value: TierReport.fromPartial({ round: 1, attempt: 1, participants }) },
    })
    await expectStates('federatedrounds', 'b Training', 'a Uploaded')
    expect((await list('federatedrounds')).zones).toMatchObject([
      { name: 'north', nodes: 2, controller: { node: 'a', connected: true, received: 1, wanted: 2 } },
    ])
    controller.cancel()
    await expectCutOff('federatedrounds', 'a')
    await expectStates(
      'federatedrounds',
      'a Unreachable ControllerUnreachable',
      'b Unreachable ControllerUnreachable',
    )
  })

  it('have no counts in a Statistics task', async () => {
    const request = JSON.stringify({ columns: [{ name: 'age' }] })
    const task = { kind: { $case: 'statistics' as const, value: { request } } }
    await scenario.applyCampaign({ modelUid: '', training: undefined, task })
    const a = scenario.participant('a')
    scenario.participant('b')
    await a.waitFor('statistics')
    const column = { count: 30, missing: 0, summed: 30, mean: 1, squares: 0, cells: [] }
    const statistics = encodeCounts({ rows: 30, groups: [[column]] })
    const value = { round: 1, parametersDigest: '', samples: 30, metrics: {}, statistics }
    a.send({ kind: { $case: 'evaluation', value } })
    await expectStates('federatedrounds', 'b Evaluating', 'a Uploaded')
    const { items, notes } = await list('federatedrounds')
    expect([items[1]?.evaluation, notes]).toEqual([undefined, [expect.stringContaining('Statistics')]])
  })

  it('come from the roster before the start, and are an error after an end without data', async () => {
    roster.groups = [{ zone: '-', nodes: ['a'], cause: LOST }]
    await expectStates('federatedrounds', 'a Unreachable NodeUnreachable')
    roster.hasEnded = true
    await expect(list('federatedrounds')).rejects.toMatchObject({ reason: 'CampaignEnded' })
  })
})

describe('the nodes of a model', () => {
  function report(node: string, served: DeepPartial<ServedModel>) {
    const { stream } = scenario.follow(node)
    stream.write(
      AgentReport.fromPartial({
        softwareVersion: RELEASE,
        models: [{ namespace: 'city', name: 'traffic', ...served }],
      }),
    )
    return stream
  }

  it('show versions, failures and drift, and remember a node that is cut off', async () => {
    await expect(list('edgemodels')).rejects.toMatchObject({ reason: 'HubUnavailable' })
    await scenario.modelReady()
    const digest = (await scenario.model()).versions[0]?.digest ?? ''
    const a = report('a', { version: 1, digest, details: { drift: 0.5 } })
    report('b', { failureReason: 'DiskFull', failureMessage: 'no space', failedVersion: 1 })
    await expectStates('edgemodels', 'b Failed DiskFull', 'a Serving Drifted')
    expect(await list('edgemodels', { version: 1 })).toMatchObject({
      drifted: 1,
      versions: [
        { version: 1, nodes: 1 },
        { version: 0, nodes: 1 },
      ],
      items: [{ name: 'a', version: 1, desiredVersion: 1, drift: { index: 0.5, drifted: true } }],
    })
    a.cancel()
    await expectCutOff('edgemodels', 'a')
    await scenario.restart()
    expect((await list('edgemodels', { name: 'a' })).items).toMatchObject([{ connected: false, version: 1 }])
  })

  it('show the version that a canary shadows', async () => {
    await scenario.modelReady()
    const rollout = JSON.stringify({
      steps: [{ nodes: 1, shadowPercent: 50 }],
      gates: [{ metric: 'agreement', atLeast: 0.9 }],
    })
    await scenario.applyModel(modelPlan({ rollout: { rollout, steps: [], heldNodes: ['b'] } }))
    const digest = (await scenario.model()).versions[0]?.digest ?? ''
    report('b', { version: 1, digest, details: {} })
    report('a', { version: 1, digest, details: { preparedVersion: 2 } })
    await expectStates('edgemodels', 'b Held Held', 'a Serving')
    await scenario.publishNext()
    await expectStates('edgemodels', 'a Pending NotLoadedYet', 'b Held Held')
    expect((await list('edgemodels')).items[0]).toMatchObject({
      version: 1,
      desiredVersion: 2,
      shadowVersion: 2,
    })
  })
})

describe('the nodes of a profile', () => {
  function report(token: string, message: CollectorReport) {
    const stream = scenario.clients.collection.report(bearer(token)).on('error', () => undefined)
    stream.write(message)
    return stream
  }

  it('show sensors and fail-safe, and keep the last report of a collector that is cut off', async () => {
    const actuators = [ActuatorReport.fromPartial({ name: 'valve', sent: 9, failSafe: 2 })]
    report(podToken('a'), collectorReport({ devices: 3, rows: 40, late: 1, refused: 2 }))
    const b = report(podToken('b'), collectorReport({ problemReason: 'SourceUnreachable' }, { actuators }))
    await expectStates('deviceprofiles', 'b FailSafe FailSafe', 'a Collecting')
    expect(await list('deviceprofiles', { state: 'Collecting' })).toMatchObject({
      totals: { collectors: 2, devices: 3, rows: 40, dropped: 3, failSafeDevices: 2 },
      items: [{ softwareVersion: RELEASE, sensors: [{ name: 'segments', dropped: 3 }] }],
    })
    b.cancel()
    await expectCutOff('deviceprofiles', 'b')
    expect(await list('deviceprofiles', { name: 'b' })).toMatchObject({
      totals: { collectors: 1, failSafeDevices: 0 },
      items: [{ actuators: [{ name: 'valve', sent: 9, failSafeDevices: 2 }] }],
    })
  })

  it('have no reports of another namespace or UID', async () => {
    report(podToken('a', 'pod', 'village'), collectorReport({ devices: 3 }))
    const count = async (changes: object) => (await list('deviceprofiles', {}, changes)).totals.collectors
    await expect.poll(() => count({ namespace: 'village' }), POLL).toBe(1)
    expect([await count({}), await count({ namespace: 'village', modelUid: 'new' })]).toEqual([0, 0])
  })
})

it('says that the hub is too old for a subresource that it lacks', async () => {
  const message = 'the hub is older than the operator; wait until the upgrade has finished'
  await expect(list('edgemodels', {}, { subresource: 'future' })).rejects.toMatchObject({
    reason: 'Outdated',
    message,
  })
})
