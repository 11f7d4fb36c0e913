// Tests what a real hub accepts, stores and shows in a campaign with a guarantee.
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, describe, expect, it } from 'vitest'
import { NOISE_KEY_FILE } from '#federation/coordinator/merging/noise-key.ts'
import { CAMPAIGN, containerTraining } from '#federation/coordinator/testing/plans.ts'
import {
  adaptiveClipping,
  fixedClipping,
  MIN_ROWS_GUARANTEE,
  NODES_GUARANTEE,
  protectedTraining,
  ROWS_GUARANTEE,
} from '#federation/coordinator/testing/protection.ts'
import { serializeProtection } from '#federation/privacy/settings.ts'
import {
  LateUpdates,
  RoundState_Phase as Phase,
  type CampaignReference,
  type Deleted,
  type EvaluationResult,
  type RoundsPage,
  type RoundsRequest,
} from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { createSubresourceClient } from '#operator/hub-client/subresource-client.ts'
import type { HubOptions } from '../options.ts'
import { call, floats, TestParticipant } from '../testing/clients.ts'
import { operatorToken, podToken, tinyCompiler } from '../testing/fakes.ts'
import { readPlanning } from '../testing/control.ts'
import { FLEET, ProtectedFleet } from '../testing/protected-fleet.ts'
import { Scenario, until } from '../testing/scenario.ts'

const NODES = { ...adaptiveClipping(1), guarantee: NODES_GUARANTEE }
const ROWS = { guarantee: ROWS_GUARANTEE }
const NOW_MS = Date.parse('2026-01-01T00:00:00Z')

let scenario: Scenario
afterEach(async () => scenario.stop())

type Settings = ConstructorParameters<typeof ProtectedFleet>[1]

async function start(
  changes: Partial<Settings> = {},
  options: Partial<HubOptions> = {},
): Promise<ProtectedFleet> {
  scenario = await Scenario.start({ clock: { now: () => NOW_MS }, ...options })
  await scenario.modelReady()
  return new ProtectedFleet(scenario, { training: protectedTraining(NODES), ...changes })
}

async function train(fleet: ProtectedFleet): Promise<void> {
  await fleet.plan()
  for (const node of FLEET) await fleet.send(node, floats(0, 0, 0, 0))
}

describe('the hub rejects a plan', () => {
  const survey = { minimumSamples: 1, columns: 1, classes: 0 }
  it.each([
    [{ training: protectedTraining({ guarantee: NODES_GUARANTEE }) }, {}, 'requires clipping'],
    [{ training: protectedTraining({ ...NODES, maxSamples: 5 }) }, {}, 'remove maxSamples'],
    [
      { training: protectedTraining(NODES, { upload: { codec: { type: 'Int8' } } }) },
      {},
      'Float32 or Float16',
    ],
    [{ training: protectedTraining(ROWS, { survey }) }, {}, 'do not cover a survey'],
    [{ lateUpdates: LateUpdates.CARRY }, {}, 'a Nodes guarantee requires DROP'],
    [{}, { enoughUpdates: 2 }, 'one node could displace another'],
    [{ offlineSeconds: 60 }, {}, 'could end the wait for another'],
    [{}, { round: 4 }, 'is 4; the guarantee covers at most 3 rounds'],
    [{ training: protectedTraining(ROWS) }, { round: 4 }, 'covers at most 3 rounds'],
  ])('that the guarantee does not cover (%#)', async (settings, round, message) => {
    await expect((await start(settings)).plan(round)).rejects.toThrow(message)
  })

  it('that changes the settings', async () => {
    await (await start()).plan()
    for (const protection of [
      fixedClipping(1),
      { ...NODES, guarantee: { ...NODES_GUARANTEE, maxRounds: 9 } },
    ]) {
      const changed = new ProtectedFleet(scenario, { training: protectedTraining(protection) })
      await expect(changed.plan()).rejects.toThrow('cannot change once applied')
    }
  })
})

it('gives work only to pods that announce the same settings, and confirms them', async () => {
  const fleet = await start()
  await fleet.plan()
  const hello = { protection: serializeProtection(ROWS) }
  const others = [
    scenario.participant('b'),
    new TestParticipant(scenario.clients.participation, podToken('c'), CAMPAIGN, hello),
  ]
  await fleet.send('a', floats(1, 1, 1, 1))
  const { participants } = await fleet.finish(['a'])
  expect(participants.map(({ failureReason }) => failureReason)).toEqual([
    '',
    'ProtectionNotSupported',
    'ProtectionNotSupported',
  ])
  const digests = new Set(fleet.pod('a').assignments.map(({ protectionDigest }) => protectionDigest))
  expect([...digests]).toEqual([computeDigest(Buffer.from(serializeProtection(NODES)))])
  for (const { assignments } of others)
    expect(assignments.map(({ kind, protectionDigest }) => [kind?.$case, protectionDigest])).toEqual([
      ['idle', undefined],
    ])
})

describe('under Nodes', () => {
  const roundDirectory = (): string => join(scenario.test.directory, 'campaigns', CAMPAIGN, 'rounds', '1')
  const hasKey = async (): Promise<boolean> => (await readdir(roundDirectory())).includes(NOISE_KEY_FILE)

  it('the noise key is deleted after the result, also if the hub stops in between', async () => {
    const fleet = await start()
    await train(fleet)
    expect(await fleet.merged()).not.toContain(0)
    await until(async () => !(await hasKey()))
    await fleet.restart(() => writeFile(join(roundDirectory(), NOISE_KEY_FILE), '{}'))
    await fleet.finish()
    expect(await hasKey()).toBe(false)
  })

  it('deleting the campaign deletes a key that is still needed', async () => {
    const fleet = await start()
    await fleet.plan()
    await fleet.pod('a').waitFor('train')
    await writeFile(join(roundDirectory(), NOISE_KEY_FILE), '{}')
    const { control } = scenario.clients
    await call<CampaignReference, Deleted>(
      control.deleteCampaign.bind(control),
      { uid: CAMPAIGN },
      operatorToken,
    )
    expect(await readdir(join(scenario.test.directory, 'campaigns'))).toEqual([])
  })

  it('the metric is released once, with its error, and not before the round is done', async () => {
    const fleet = await start({ bestBy: 'loss' })
    await train(fleet)
    await fleet.evaluate('a')
    await until(async () => (await scenario.campaign()).current?.evaluations === 1)
    expect((await scenario.campaign()).current?.metrics).toEqual({})
    const { current, best } = await fleet.finish(['b', 'c'])
    expect(Object.keys(current?.metrics ?? {})).toEqual(['loss'])
    expect(current?.metricError).toBeCloseTo((4 * NODES_GUARANTEE.noiseMultiplier * 2) / 3, 6)
    expect(best).toMatchObject({ metrics: current?.metrics, metricError: current?.metricError })
    await fleet.restart()
    expect((await scenario.campaign()).current?.metrics).toEqual(current?.metrics)
    expect(await scenario.publish(1)).toMatchObject({ metrics: current?.metrics, samples: 0 })
  })

  it('no round is the best if a node rereads its data', async () => {
    const fleet = await start({ bestBy: 'loss' })
    await train(fleet)
    await fleet.evaluate('a', { heldOutChanged: true })
    const { best, heldOutChangedIn } = await fleet.finish(['b', 'c'])
    expect([best, heldOutChangedIn]).toEqual([undefined, 1])
  })

  it('a metric that the model cannot have is explained, not invented', async () => {
    const guarantee = { ...NODES_GUARANTEE, metric: { name: 'accuracy', maximum: 1 } }
    const fleet = await start({ training: protectedTraining({ ...NODES, guarantee }) })
    await train(fleet)
    const { current } = await fleet.finish()
    expect([current?.metrics, current?.noMetrics]).toEqual([{}, expect.stringContaining('maxMetric')])
  })

  it("a container trainer's running state keeps its values, with a warning", async () => {
    const tensors = [true, false].map((trainable) => ({ shape: [2], trainable }))
    const compile: typeof tinyCompiler.compile = async (...parts) => ({
      ...(await tinyCompiler.compile(...parts)),
      trainableCount: 2,
      tensors,
    })
    const training = protectedTraining(NODES, containerTraining())
    const fleet = await start({ training }, { compiler: { ...tinyCompiler, compile } })
    await fleet.plan({ participants: ['a'] })
    await fleet.send('a', floats(0, 0, 0.3, 0.4))
    expect((await fleet.merged()).map((value) => value === 0)).toEqual([false, false, true, true])
    const { warnings, current } = await fleet.finish(['a'])
    expect(warnings?.messages).toEqual([expect.stringContaining('keeps its initial values')])
    expect(Object.keys(current?.metrics ?? {})).toEqual(['loss'])
  })
})

describe('a plan with minRows', () => {
  const training = protectedTraining({ guarantee: MIN_ROWS_GUARANTEE })
  const FAILURE = {
    failureReason: 'PrivacyConflict',
    failureMessage: expect.stringContaining('rows.minRows is 400') as unknown,
  }

  /** No hub of this release runs such a plan, so it replaces the stored plan of a campaign that has run. */
  async function restartWithMinRows(fleet: ProtectedFleet): Promise<ProtectedFleet> {
    const file = join(scenario.test.directory, 'campaigns', CAMPAIGN, 'plan.json')
    await fleet.restart(async () => {
      const plan = JSON.parse(await readFile(file, 'utf8')) as { training: object }
      const { transfer } = training
      await writeFile(file, JSON.stringify({ ...plan, training: { ...plan.training, transfer } }))
    })
    return new ProtectedFleet(scenario, { training })
  }

  async function expectNoWork(fleet: ProtectedFleet): Promise<void> {
    expect(await fleet.pod('c').waitFor('idle')).toEqual({ reason: 'PrivacyConflict' })
    expect(fleet.pod('c').assignments.map(({ kind }) => kind?.$case)).toEqual(['idle'])
  }

  it('opens no first round', async () => {
    const fleet = await start({ training })
    await fleet.plan()
    await expectNoWork(fleet)
    expect(await scenario.campaign()).toMatchObject({ ...FAILURE, current: undefined })
  })

  it('loads with an open round, hands out none of it, and can be ended', async () => {
    const before = await start({ training: protectedTraining(ROWS) })
    await before.plan()
    await before.send('a', floats(0, 0, 0, 0))
    const fleet = await restartWithMinRows(before)
    await expectNoWork(fleet)
    expect(await scenario.campaign()).toMatchObject({ ...FAILURE, current: { round: 1, received: 1 } })
    await new ProtectedFleet(scenario, { training, round: undefined, finished: true }).plan()
    await fleet.pod('c').waitFor('finished')
  })

  it('loads with a finished round, keeps its version, and opens no further round', async () => {
    const before = await start({ training: protectedTraining(ROWS) })
    await train(before)
    await before.finish()
    const version = await scenario.publish(1)
    const fleet = await restartWithMinRows(before)
    await fleet.plan({ round: 2 })
    await expectNoWork(fleet)
    expect((await scenario.campaign()).current).toMatchObject({ round: 1, phase: Phase.DONE })
    expect(await scenario.publish(1)).toEqual(version)
  })
})

it('under Rows, the sums and counts of the nodes add up, also across a restart', async () => {
  const fleet = await start({ training: protectedTraining(ROWS), bestBy: 'loss' })
  await train(fleet)
  await fleet.evaluate('a', { samples: 999, noisedMetric: { sum: 110, count: 205 } })
  await until(async () => (await scenario.campaign()).current?.evaluations === 1)
  await fleet.restart()
  await fleet.evaluate('b', { noisedMetric: { sum: -10, count: -5 } })
  await fleet.evaluate('c', { noisedMetric: { sum: 1, count: Number.NaN } })
  const { current, best, participants } = await scenario.waitForPhase(Phase.DONE)
  expect([current?.metrics, best?.metrics]).toEqual([{ loss: 0.5 }, { loss: 0.5 }])
  expect(current?.coverage).toEqual({ nodes: 2, eligible: 3 })
  expect(participants.map(({ failureReason }) => failureReason)).toEqual(['', '', 'EvaluationRefused'])
})

describe('two fleets that differ in all data of one node', () => {
  interface NodeData {
    readonly values: number[]
    readonly samples: number
    readonly loss: number
    readonly evaluation: Partial<EvaluationResult>
  }

  const ORDINARY: NodeData = { values: [0.1, 0, 0, 0], samples: 50, loss: 0.5, evaluation: { samples: 30 } }
  const statistics = { values: {}, withheld: 'TooFewSamples' }
  const EXTREME: NodeData = {
    values: [7e9, -7e9, 1, 2],
    samples: 77_777,
    loss: 7e7,
    evaluation: {
      samples: 777,
      metrics: { loss: 7e90, accuracy: 0.77 },
      statistics,
      initial: { samples: 777, metrics: { loss: 77 }, statistics },
      data: { rows: 7777, samples: 777, skipped: { missingLabel: 700 }, notes: ['a note'] },
    },
  }
  const NO_HOLDOUT: NodeData = { ...ORDINARY, evaluation: { samples: 0, metrics: {} } }

  /** Derived from the three releases: the parameters, the clipping norm and the metric. */
  const NOISED = /^(parametersDigest|digest|norm)$/
  function hideNoised(outputs: unknown): unknown {
    const hide = (key: string, value: unknown): unknown => {
      if (key === 'metrics') return Object.keys(value as object)
      return NOISED.test(key) ? typeof value : value
    }
    return JSON.parse(JSON.stringify(outputs, hide))
  }

  async function listNodes(): Promise<unknown> {
    const endpoint = {
      ...scenario.endpoint,
      host: '127.0.0.1',
      readToken: () => Promise.resolve(operatorToken),
    }
    const client = createSubresourceClient({ endpoint }, Date.now)
    const roster = JSON.stringify({ groups: [{ zone: '-', nodes: FLEET }], notes: [] })
    const request = {
      namespace: 'city',
      resource: 'federatedrounds',
      modelUid: CAMPAIGN,
      subresource: 'nodes',
    }
    const { body } = await client
      .call({ ...request, parameters: {}, user: 'ada', body: Buffer.alloc(0), roster })
      .finally(() => client.close())
    return JSON.parse(Buffer.from(body).toString())
  }

  async function readOutputs(): Promise<unknown> {
    const { control } = scenario.clients
    const request = { uid: CAMPAIGN, afterRound: 0 }
    const log = await call<RoundsRequest, RoundsPage>(
      control.readRounds.bind(control),
      request,
      operatorToken,
    )
    const prometheus = (await scenario.test.registry.metrics()).split('\n')
    return {
      state: await scenario.campaign(),
      planning: (await readPlanning(control, CAMPAIGN)).planning,
      rounds: log.rounds.map((round): unknown => JSON.parse(round)),
      nodes: await listNodes(),
      // The rest measures time, connections and the machine.
      prometheus: prometheus.filter((line) => !/^#|seconds|connections|volume|process_|nodejs_/.test(line)),
    }
  }

  /** Returns everything that the hub shows while it collects, while it evaluates, and afterwards. */
  async function observe(data: NodeData, training: Settings['training']): Promise<unknown> {
    const logs: unknown[] = []
    const options = { level: 'trace', base: null, timestamp: false }
    const logger = pino(options, { write: (line) => void logs.push(line.replace(/"\w*[pP]ort":\d+/g, '')) })
    const fleet = await start({ training, tracksNodes: true, bestBy: 'loss' }, { logger })
    await fleet.plan()
    for (const node of FLEET) await fleet.pod(node).waitFor('train')
    const { values, samples, loss, evaluation } = data
    const update = await fleet.prepare('a', floats(...values), { samples, steps: samples, loss })
    fleet
      .pod('a')
      .send({ kind: { $case: 'progress', value: { round: 1, steps: 1, totalSteps: samples, loss } } })
    await fleet.upload(update)
    await fleet.upload({ ...update, bytes: floats(...values.toReversed()) })
    const collecting = await readOutputs()
    for (const node of ['b', 'c']) await fleet.send(node, floats(...ORDINARY.values), { samples: 50 })
    await fleet.evaluate('a', evaluation)
    await until(async () =>
      (await scenario.campaign()).participants.some((one) => one.evaluated || one.failureReason),
    )
    const evaluating = await readOutputs()
    await fleet.finish(['b', 'c'])
    const outputs = {
      collecting,
      evaluating,
      done: await readOutputs(),
      version: await scenario.publish(1),
      logs,
    }
    return hideNoised(outputs)
  }

  async function observeAll(training: Settings['training'], ...fleets: NodeData[]): Promise<unknown[]> {
    const outputs = []
    for (const data of fleets) {
      if (outputs.length > 0) await scenario.stop()
      outputs.push(await observe(data, training))
    }
    return outputs
  }

  it('look the same under Nodes, except for the noised values', async () => {
    const [ordinary, ...others] = await observeAll(protectedTraining(NODES), ORDINARY, EXTREME, NO_HOLDOUT)
    expect(others).toEqual([ordinary, ordinary])
  })

  it('differ without a guarantee, which shows that the comparison can fail', async () => {
    const [ordinary, extreme] = await observeAll(protectedTraining(adaptiveClipping(1)), ORDINARY, EXTREME)
    expect(extreme).not.toEqual(ordinary)
  })
})
