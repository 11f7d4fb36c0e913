import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ServedDetails } from '#federation/wire/generated/tributary.ts'
import { AgentStates } from './agent-states.ts'

const loaded = (node: string, digest = 'sha256:2') => ({
  node,
  version: 2,
  digest,
  failureReason: '',
  failureMessage: '',
  failedVersion: 0,
  lastReportMs: 0,
})

it('counts a node as drifted only if the node serves the given version', () => {
  const agents = new AgentStates('/nowhere')
  const driftByNode = { a: 0.01, b: 0.2, c: 0.21, d: 3 }
  for (const [node, drift] of Object.entries(driftByNode))
    agents.report(loaded(node), ServedDetails.fromPartial({ drift }))
  agents.report(loaded('before', 'sha256:1'), ServedDetails.fromPartial({ drift: 3 }))
  agents.report(loaded('quiet'), ServedDetails.fromPartial({}))
  agents.report(loaded('older-release'))
  expect(agents.drift('sha256:2')).toEqual({ judged: 4, drifted: 2 })
  expect(agents.drift('sha256:2', 1)).toEqual({ judged: 4, drifted: 1 })
})

it('does not treat a new drift value as a state change, because the operator polls drift', () => {
  const agents = new AgentStates('/nowhere')
  const report = (drift?: number) => agents.report(loaded('a'), ServedDetails.fromPartial({ drift }))
  expect([undefined, 0.1, 0.3].map(report)).toEqual(['news', 'nothing', 'nothing'])
})

it('treats a switch to or from a personalized model as a state change, and persists it', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'agents-'))
  const agents = new AgentStates(folder)
  const report = (round?: number) =>
    agents.report(loaded('a'), ServedDetails.fromPartial(round === undefined ? {} : { personal: { round } }))
  expect([undefined, 3, 3, undefined, 4].map(report)).toEqual(['news', 'news', 'nothing', 'news', 'news'])
  await agents.save()
  const restarted = new AgentStates(folder)
  await restarted.load(0, new Set(['a']))
  expect(restarted.all()).toMatchObject([{ personal: { round: 4, reason: '' } }])
  await rm(folder, { recursive: true })
})

it('lists a connected agent that has not reported yet, so that it does not look absent', () => {
  const agents = new AgentStates('/nowhere')
  for (const node of ['loading', 'serving', 'left']) agents.setConnected(node, true, 0)
  agents.report(loaded('serving'))
  agents.setConnected('left', false, 1)
  expect(agents.listUnreported()).toMatchObject([{ node: 'loading', version: 0, connected: true }])
})
