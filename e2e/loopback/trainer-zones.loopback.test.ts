// Runs a container trainer's campaign through a real edge controller. The pods are fakes.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { credentials } from '@grpc/grpc-js'
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'

import { runAggregation } from '#edge-agent/aggregator/aggregator.ts'
import { RELEASE } from '#federation/releases.ts'
import { createKeyReviewer } from '#federation/coordinator/server/token-keys.ts'
import { testIssuer } from '#federation/coordinator/testing/issuer.ts'
import { CAMPAIGN, containerTraining, tierNode } from '#federation/coordinator/testing/plans.ts'
import { controllerEndpoint } from '#federation/wire/endpoint.ts'
import { type Parent, ParticipationClient, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { CONTROLLER_SERVER_NAME } from '#federation/wire/protocol.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { uploadUpdate } from '#federation/wire/transfer/upload.ts'
import { floats, sha256, TestParticipant } from '#hub/testing/clients.ts'
import { podToken, reviewTestToken } from '#hub/testing/fakes.ts'
import { Scenario, until } from '#hub/testing/scenario.ts'
import { loadKernels } from '#kernels/native-kernels.ts'

const NODES = ['a', 'b', 'old']
const ZONE = { ...tierNode('east', NODES), deadlineSeconds: 300 }
const issuer = await testIssuer()
const clients: ParticipationClient[] = []

let scenario: Scenario
let folder: string
let stopController: () => Promise<void>

beforeEach(async () => {
  const signed = createKeyReviewer(() => issuer.keys, { now: () => Date.now() })
  scenario = await Scenario.start({
    reviewToken: async (token) => (await signed(token)) ?? (await reviewTestToken(token)),
    tokenKeys: async () => await Promise.resolve(issuer.keys),
  })
  folder = await mkdtemp(join(tmpdir(), 'trainer-zones-'))
  await scenario.modelReady()
})
afterEach(async () => {
  for (const client of clients.splice(0)) client.close()
  await stopController()
  await scenario.stop()
  await rm(folder, { recursive: true, force: true })
})

/** Resolves with the controller's endpoint once it is connected to the hub. */
async function startController(): Promise<Parent> {
  const stop = new AbortController()
  const running = runAggregation({
    hub: { ...scenario.endpoint, host: '127.0.0.1', readToken: async () => await issuer.token(ZONE) },
    campaign: CAMPAIGN,
    zone: ZONE.name,
    stateFolder: join(folder, 'controller'),
    nodeAddress: '127.0.0.1',
    host: '127.0.0.1',
    port: 0,
    softwareVersion: RELEASE,
    kernels: loadKernels().kernels,
    log: pino({ level: 'silent' }),
    random: () => 0.5,
    // The controller's clock is ten minutes behind, which must not change the trainers' deadlines.
    clock: { now: () => Date.now() - 600_000 },
    signal: stop.signal,
  }).catch(() => undefined)
  stopController = async () => {
    stop.abort()
    await running
  }
  await until(async () => (await scenario.campaign()).tiers[0]?.connected === true)
  const pod = new TestParticipant(scenario.clients.participation, podToken('a'), CAMPAIGN, {})
  const parent = await pod.waitFor('parent')
  pod.cancel()
  return parent
}

const getToken = async (node: string): Promise<string> => await issuer.token({ node, pod: `pod-${node}` })

/** Repeats the hello until the controller has its plan. */
async function connect(parent: Parent, node: string): Promise<TestParticipant> {
  const options = {
    'grpc.ssl_target_name_override': CONTROLLER_SERVER_NAME,
    'grpc.use_local_subchannel_pool': 1,
  }
  const client = new ParticipationClient(
    parent.address,
    credentials.createSsl(Buffer.from(parent.certificate)),
    options,
  )
  clients.push(client)
  for (;;) {
    const pod = new TestParticipant(
      client,
      await getToken(node),
      CAMPAIGN,
      node === 'old' ? { softwareVersion: '0.5.0' } : {},
    )
    let hasEnded = false
    pod.ended.finally(() => (hasEnded = true)).catch(() => undefined)
    await until(() => hasEnded || pod.assignments.length > 0)
    if (pod.assignments.length > 0) return pod
  }
}

async function train(parent: Parent, node: string, pod: TestParticipant): Promise<void> {
  const { parameters, training } = await pod.waitFor('train')
  expect(training?.rounds).toBe(5)
  expect(training?.deadlineSeconds).toBeLessThanOrEqual(ZONE.deadlineSeconds)
  const bytes = floats(1, 2, 3, 4)
  const path = join(folder, node)
  await writeFile(path, bytes)
  const http = new HubHttp(controllerEndpoint(parent, async () => await getToken(node)))
  const update = {
    campaign: CAMPAIGN,
    round: 1,
    participant: node,
    path,
    size: bytes.length,
    digest: sha256(bytes),
  }
  const outcome = await uploadUpdate(
    { ...update, samples: 1, steps: 1, loss: 0, parameters: parameters?.digest ?? '' },
    { http, signal: new AbortController().signal, random: () => 0.5 },
  )
  http.destroy()
  expect(outcome).toEqual({ kind: 'accepted' })
}

async function evaluate(pod: TestParticipant, sum: number, count: number): Promise<void> {
  const { parameters, training } = await pod.waitFor('evaluate')
  expect(training).toMatchObject({ rounds: 5, deadlineSeconds: 400 })
  const statistics = { values: {}, withheld: 'NotSent', ratios: { values: { bleu: { sum, count } } } }
  const result = { samples: 10, metrics: { bleu: sum / count }, statistics }
  pod.send({
    kind: { $case: 'evaluation', value: { round: 1, parametersDigest: parameters?.digest ?? '', ...result } },
  })
}

it('relays settings and ratios across a restart, and fails a pod without a trainer', async () => {
  await scenario.applyCampaign({
    training: containerTraining({ metrics: [{ name: 'bleu', as: 'bleu' }] }),
    participants: NODES.map((node) => ({ node, pod: `pod-${node}` })),
    round: {
      round: 1,
      attempt: 1,
      participants: NODES,
      minimumUpdates: 2,
      deadlineSeconds: 600,
      rounds: 5,
      population: 3,
    },
    evaluationDeadlineSeconds: 400,
    tiers: [ZONE],
  })
  const parent = await startController()
  const a = await connect(parent, 'a')
  const b = await connect(parent, 'b')
  const old = await connect(parent, 'old')
  await train(parent, 'a', a)
  await train(parent, 'b', b)
  await evaluate(a, 1, 1)
  await a.waitForIdle('EvaluationNotWanted')
  await stopController()
  await until(async () => (await scenario.campaign()).tiers[0]?.connected === false)
  await evaluate(await connect(await startController(), 'b'), 1, 7)

  const { current, participants } = await scenario.waitForPhase(RoundState_Phase.DONE)
  expect(current).toMatchObject({ received: 2, trainingLoss: Number.NaN, metrics: { bleu: 0.25 } })
  expect(participants.map(({ failureReason }) => failureReason)).toEqual(['', '', 'ReleaseTooOld'])
  expect(new Set(old.assignments.map(({ kind }) => kind?.$case))).toEqual(new Set(['idle']))
})
