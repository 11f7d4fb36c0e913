import { expect, it } from 'vitest'
import { describeOldAgents } from './old-agents.ts'

const problem = (reason: string) => ({ reason, message: '' })
const model = (reason: string) => ({
  metadata: { name: 'pumps' },
  status: { agents: [{ node: 'edge-1', version: 1, ...problem(reason) }] },
})
const site = (serves: boolean, reason: string) => ({
  metadata: { name: 'clinic' },
  status: { serves, problems: [problem(reason)] },
})

it.each([
  [model('ReleaseTooOld'), site(true, 'ReleaseTooOld'), 'clinic, edge-1'],
  [model('NotConnected'), site(true, 'ReleaseTooOld'), 'clinic'],
  [model('ReleaseTooOld'), site(false, 'ReleaseTooOld'), 'edge-1'],
  [model('Held'), site(true, 'AgentFailing'), undefined],
])('names the agents that a new signing key would leave without models: case %#', (found, joined, names) => {
  expect(describeOldAgents([found], [joined])).toEqual(
    names && expect.stringContaining(`on ${names} are too old`),
  )
})
