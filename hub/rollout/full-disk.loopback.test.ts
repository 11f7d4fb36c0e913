// Runs a rollout on a real file system that is full.
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { reclaimSpace } from '#util/files/reclaim-space.ts'
import { SmallDisk } from '#federation/coordinator/testing/small-disk.ts'
import { Scenario, until } from '../testing/scenario.ts'
import { Agent, NODES, planWith } from './testing/agent.ts'

let disk: SmallDisk
let scenario: Scenario
let agents: Agent[]
let log: string[]
beforeEach(async () => {
  disk = await SmallDisk.mount()
  log = []
  const logger = pino({ level: 'error' }, { write: (line) => log.push(line) })
  scenario = await Scenario.start({ directory: disk.path, logger })
  agents = []
})
afterEach(async () => {
  for (const agent of agents) agent.disconnect()
  await scenario.stop()
  await disk.unmount()
})

const versions = (): string => agents.map(({ version }) => version).join('')

it('stalls the rollout with reason DiskFull and resumes once space is freed', async () => {
  const rollout = async () => (await scenario.model()).rollout
  const minReadySeconds = 0
  const steps = [2, '100%'].map((nodes) => ({ nodes, minReadySeconds }))
  await scenario.applyModel(planWith({ steps }))
  await until(async () => (await rollout())?.stable === 1)
  await scenario.publishNext()
  await until(async () => (await rollout())?.candidate === 2)
  await reclaimSpace()
  await disk.fillLeaving(0)
  agents = NODES.map((node) => new Agent(scenario, node))
  await until(async () => (await rollout())?.reason === 'DiskFull')
  const message = 'the rollout is stalled: the disk of the hub is full'
  expect(await rollout()).toMatchObject({ stable: 1, candidate: 2, step: 1, message })
  // The hub must persist its decision before it sends the version to any node.
  expect(versions()).not.toContain('2')
  await disk.removeBallast()
  await until(async () => (await rollout())?.reason === 'AllAgentsUpdated')
  expect(versions()).toBe('222222')
  expect(log.filter((line) => line.includes('failed to reconcile rollout'))).toHaveLength(1)
})
