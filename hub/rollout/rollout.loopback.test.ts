// Rollouts to fake agents over real TLS: steps, rollback after a failed gate, and resuming after a hub restart.
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { RELEASE } from '#federation/releases.ts'
import type { DesiredModels } from '#federation/wire/generated/tributary.ts'
import { Link } from '#federation/wire/testing/link.ts'
import { bearer, createClients } from '../testing/clients.ts'
import { agentToken } from '../testing/fakes.ts'
import { Scenario, until } from '../testing/scenario.ts'
import { Agent, NODES, planWith } from './testing/agent.ts'

let scenario: Scenario
let agents: Agent[]
beforeEach(async () => {
  scenario = await Scenario.start()
  agents = []
})
afterEach(async () => {
  for (const agent of agents) agent.disconnect()
  await scenario.stop()
})

const GATES = [{ metric: 'errorRate', atMost: 0.05 }]

async function rollOut(bad: (version: number) => number, rollout: object): Promise<void> {
  await scenario.applyModel(planWith(rollout))
  await until(async () => (await scenario.model()).versions.length === 1)
  agents = NODES.map((node) => new Agent(scenario, node, bad))
  await until(() => agents.every(({ version }) => version === 1))
  await scenario.publishNext()
}

const reasonIs = (reason: string) => async (): Promise<boolean> =>
  (await scenario.model()).rollout?.reason === reason
const versions = (): string => agents.map(({ version }) => version).join('')

it('updates a single node first and updates the others after the gate passes', async () => {
  const steps = [
    { nodes: 1, minReadySeconds: 1 },
    { nodes: '100%', minReadySeconds: 0 },
  ]
  await rollOut(() => 0, { steps, gates: GATES })
  await until(() => versions().includes('2'))
  expect(versions().replaceAll('1', '')).toBe('2')
  await until(reasonIs('AllAgentsUpdated'))
  expect(versions()).toBe('222222')
  expect((await scenario.model()).rollout).toMatchObject({ stable: 2, candidate: 0, updated: 6, refused: [] })
})

it('rolls back after a failed gate, re-signing the stable version so that agents accept the downgrade', async () => {
  const steps = [{ nodes: 2, minReadySeconds: 60 }]
  await rollOut((version) => (version === 2 ? 200 : 0), { steps, gates: GATES })
  await until(reasonIs('RolledBack'))
  expect(versions()).toBe('111111')
  const { rollout } = await scenario.model()
  expect(rollout).toMatchObject({ stable: 1, refused: [2] })
  expect(rollout?.message).toContain('failed errorRate')
})

it('resumes at the same step after a hub restart', async () => {
  const steps = [{ nodes: 2, minReadySeconds: 600 }]
  await rollOut(() => 0, { steps })
  await until(reasonIs('Soaking'))
  const before = versions()
  for (const agent of agents) agent.disconnect()
  await scenario.restart()
  const desired = NODES.map((node) => scenario.follow(node, []).desired)
  await until(() => desired.every((messages) => messages.length > 0))
  await until(async () => ((await scenario.model()).rollout?.step ?? 0) === 1)
  expect(desired.map((messages) => messages.at(-1)?.models[0]?.version).join('')).toBe(before)
})

it.each([
  { fate: 'was cut off before the version existed', isReached: false },
  { fate: 'dies while it loads', isReached: true },
])('recognizes a canary that $fate', async ({ isReached }) => {
  const link = await Link.open({ port: scenario.endpoint.port })
  const clients = createClients({ ...scenario.endpoint, port: link.port })
  onTestFinished(() => {
    clients.close()
    link.close()
  })
  await scenario.applyModel(planWith({ steps: [{ nodes: 1 }] }))
  await until(async () => (await scenario.model()).versions.length === 1)
  const stream = clients.distribution.follow(bearer(agentToken('n1'))).on('error', () => undefined)
  let desired = 0
  stream.on('data', ({ models }: DesiredModels) => (desired = models[0]?.version ?? 0))
  const { digest = '' } = (await scenario.model()).versions[0] ?? {}
  const loaded = { namespace: 'city', name: 'traffic', version: 1, digest }
  const failure = { failureReason: '', failureMessage: '', failedVersion: 0 }
  stream.write({ softwareVersion: RELEASE, models: [{ ...loaded, ...failure }] })
  await until(reasonIs('AllAgentsUpdated'))
  if (!isReached) link.silence()
  await scenario.publishNext()
  const getRollout = async () => (await scenario.model()).rollout
  await until(async () => (await getRollout())?.stepNodes[0]?.state === 'Pending')
  agents = [new Agent(scenario, 'n2')]
  await until(() => versions() === '1' && desired === (isReached ? 2 : 1))
  link.cut()
  const isBlocked = async () => (await getRollout())?.message.includes('n1 disconnected soon after') === true
  await until(async () => versions() === '2' || (await isBlocked()))
  expect([await isBlocked(), versions()]).toEqual([isReached, isReached ? '1' : '2'])
})
