// The port shared by gRPC and HTTP: protocol negotiation, size limits and unresponsive peers.
import { connect as connectTls, type ConnectionOptions } from 'node:tls'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { HUB_SERVER_NAME } from '#federation/wire/protocol.ts'
import { Link } from '#federation/wire/testing/link.ts'
import { createClients, http, TestParticipant } from '../testing/clients.ts'
import { podToken } from '../testing/fakes.ts'
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { Scenario, until } from '../testing/scenario.ts'

const NODES = Array.from({ length: 30 }, (_, i) => `node-${i}`)
const MIB = 1024 * 1024

let scenario: Scenario
/** Starts a hub with a 30-node campaign in its first round. */
async function startScenario(options: Parameters<typeof Scenario.start>[0] = {}): Promise<void> {
  scenario = await Scenario.start(options)
  await scenario.modelReady()
  const participants = NODES.map((node) => ({ node, pod: `pod-${node}` }))
  const round = {
    round: 1,
    attempt: 1,
    participants: NODES,
    minimumUpdates: 1,
    deadlineSeconds: 60,
    rounds: 3,
    population: 2,
  }
  await scenario.applyCampaign({ participants, round })
}
afterEach(async () => scenario.stop())

async function connectedNodes(): Promise<string[]> {
  const { participants } = await scenario.campaign()
  return participants.filter(({ connected }) => connected).map(({ node }) => node)
}

async function negotiate(options: ConnectionOptions): Promise<string | false | null> {
  const { port, authority } = scenario.endpoint
  const socket = connectTls({
    port,
    host: '127.0.0.1',
    ca: authority,
    servername: HUB_SERVER_NAME,
    ...options,
  })
  return new Promise((resolve, reject) => {
    socket.once('error', reject)
    socket.once('secureConnect', () => {
      resolve(socket.alpnProtocol)
      socket.destroy()
    })
  })
}

describe('shared gRPC and HTTP port', () => {
  beforeEach(async () => startScenario())

  it.each([
    { offered: ['h2'], want: 'h2' },
    { offered: ['http/1.1'], want: 'http/1.1' },
    { offered: ['h2', 'http/1.1'], want: 'h2' },
  ])(
    'negotiates the expected protocol ($want) when the client offers $offered',
    async ({ offered, want }) => {
      expect(await negotiate({ ALPNProtocols: offered })).toBe(want)
    },
  )

  it('rejects other ALPN protocols', async () => {
    await expect(negotiate({ ALPNProtocols: ['imap'] })).rejects.toThrow()
  })

  it('multiplexes many streams over one connection while serving downloads', async () => {
    const pods = NODES.map((node) => scenario.participant(node))
    const assignments = await Promise.all(pods.map((pod) => pod.waitFor('train')))
    const digest = assignments[0]?.parameters?.digest ?? ''
    const blobs = await Promise.all(NODES.map(async (node) => scenario.blob(digest, podToken(node))))
    expect(blobs.every(({ status }) => status === 200)).toBe(true)
    expect(await connectedNodes()).toHaveLength(NODES.length)
    for (const pod of pods) pod.cancel()
    await until(async () => (await connectedNodes()).length === 0)
  })

  it('closes a stream that sends a message over 4 MiB, and serves the next stream', async () => {
    const huge = scenario.participant('node-0')
    await huge.waitFor('train')
    const value = { round: 1, reason: 'X', message: 'x'.repeat(5 * MIB) }
    huge.send({ kind: { $case: 'failure', value } })
    expect(await huge.ended).toMatchObject({ code: 8 })
    expect((await scenario.participant('node-0').waitFor('train')).round).toBe(1)
  })

  it('rejects headers over 32 KiB', async () => {
    const answer = await http(scenario.endpoint, { path: '/', headers: { filler: 'x'.repeat(40 * 1024) } })
    expect(answer.status).toBe(431)
  })

  it('closes a stream that sends a second hello', async () => {
    const pod = scenario.participant('node-0')
    await pod.waitFor('train')
    pod.send({
      kind: { $case: 'hello', value: { campaign: CAMPAIGN, softwareVersion: '', round: 0 } },
    })
    expect(await pod.ended).toMatchObject({ code: 3 })
  })
})

describe('unresponsive peer', () => {
  beforeEach(async () => startScenario({ keepaliveMs: 2_000 }))

  it('is disconnected by keepalive and can reconnect', async () => {
    const link = await Link.open({ port: scenario.endpoint.port })
    const clients = createClients({ ...scenario.endpoint, port: link.port })
    const pod = new TestParticipant(clients.participation, podToken('node-0'), CAMPAIGN)
    await pod.waitFor('train')
    expect(await connectedNodes()).toEqual(['node-0'])
    link.silence()
    await until(async () => (await connectedNodes()).length === 0)
    await scenario.participant('node-0').waitFor('train')
    expect(await connectedNodes()).toEqual(['node-0'])
    clients.close()
    link.close()
  })

  it('keeps its newer stream when its old connection closes', async () => {
    const link = await Link.open({ port: scenario.endpoint.port })
    const clients = createClients({ ...scenario.endpoint, port: link.port })
    await new TestParticipant(clients.participation, podToken('node-0'), CAMPAIGN).waitFor('train')
    link.silence()
    const successor = scenario.participant('node-0')
    await successor.waitFor('train')
    link.close()
    const other = scenario.participant('node-1')
    await other.waitFor('train')
    await until(async () => (await connectedNodes()).includes('node-1'))
    expect(await connectedNodes()).toEqual(['node-0', 'node-1'])
    clients.close()
  })
})

describe('campaign with many nodes', () => {
  beforeEach(async () => startScenario())

  it("lists every participant in the campaign's state", async () => {
    expect((await scenario.campaign()).participants).toHaveLength(campaignPlan().participants.length + 28)
  })
})
