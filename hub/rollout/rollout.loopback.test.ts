// Rollouts to fake agents over real TLS: steps, rollback after a failed gate, and resuming after a hub restart.
import { afterEach, beforeEach, expect, it } from 'vitest'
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
