// Checks fleet invariants on a small fleet. bench/fleet/main.ts measures the large one.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { Agents } from './agent-scenario.ts'
import { runCampaign } from './campaign.ts'
import { startTestbed } from './testbed.ts'
import type { Testbed } from './testbed.ts'

const NODES = 200
const PARTICIPANTS = 40

let lab: Testbed
let agents: Agents

beforeAll(async () => {
  lab = await startTestbed({ nodes: NODES, selected: PARTICIPANTS, crowds: 1 })
  agents = new Agents(lab, NODES)
})

afterAll(async () => {
  await lab.stop()
})

it('loses no update and has no failed hub call in rounds that run while the agents start', async () => {
  const campaign = { name: 'small', profile: 'selected', asked: PARTICIPANTS, rounds: 2 } as const
  const [rounds, startup] = await Promise.all([runCampaign(lab, campaign), agents.start()])
  expect(rounds.map(({ accepted }) => accepted)).toEqual([PARTICIPANTS, PARTICIPANTS])
  expect([...rounds.map(({ cost }) => cost.failures), startup.failures]).toEqual([{}, {}, {}])
})

it('reconnects all agents after the hub is killed', async () => {
  await agents.restartHub()
  expect(lab.install.ended()).toEqual([])
})

it('keeps operator-to-hub messages small when all agents fail', async () => {
  const { largestMessage, failures } = await agents.fail(512)
  // The hub lists at most 50 failed agents, each with its error message.
  expect(largestMessage.bytes).toBeLessThan(50 * 1024)
  expect(failures).toEqual({})
})
