// Tests state and plan exchange between the operator's client and the hub, including the fallback for older hubs.
import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import { afterEach, describe, expect, it } from 'vitest'
import { RELEASE } from '#federation/releases.ts'
import { startMuxServer, type MuxServer } from '#federation/coordinator/server/server.ts'
import { CAMPAIGN, campaignPlan, MODEL } from '#federation/coordinator/testing/plans.ts'
import {
  CampaignPlan,
  ControlService,
  StateChanges,
  type ControlServer,
  type Piece,
} from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { joinPieces, splitIntoPieces } from '#federation/wire/pieces.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { operatorToken } from '#hub/testing/fakes.ts'
import { startTestHub, type TestHub } from '#hub/testing/harness.ts'
import { modelPlan } from '#hub/testing/scenario.ts'
import { createControlClient, type HubClient } from './hub-client.ts'
import { tryHubCall } from './hub-result.ts'

const closing: (() => unknown)[] = []
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close()
})

function connectClient(port: number, authority: string, release?: string): HubClient {
  const readToken = () => Promise.resolve(operatorToken)
  const endpoint = { host: '127.0.0.1', port, authority, readToken }
  const client = createControlClient(
    { endpoint, ...(release && { release }), random: () => 0, onStreamError: () => undefined },
    () => Date.now(),
  )
  closing.push(() => client.close())
  return client
}

async function startHub(): Promise<{ test: TestHub; client: HubClient }> {
  const test = await startTestHub()
  closing.push(() => test.close())
  return { test, client: connectClient(test.hub.port, test.authority) }
}

const identity = { namespace: 'city', name: 'digits', specDigest: computeDigest(Buffer.from('spec')) }

describe('hub client against a real hub', () => {
  it('keeps a completion record until the campaign is deleted, despite orphan cleanup and hub restarts', async () => {
    const { test, client } = await startHub()
    expect(await client.getCompletion(identity)).toBe('')
    await client.applyCampaign(CampaignPlan.fromPartial({ uid: CAMPAIGN, ...identity, completion: '{}' }))
    expect(await client.getCampaign(CAMPAIGN)).toMatchObject({ known: false })
    await client.applyCampaign(campaignPlan())
    await client.deleteCampaign(CAMPAIGN, { orphaned: true })
    await test.restart()
    const next = connectClient(test.hub.port, test.authority)
    expect(await next.getCampaign(CAMPAIGN)).toMatchObject({ known: false })
    expect(await next.getCompletion(identity)).toBe('{}')
    await next.deleteCampaign(CAMPAIGN, { orphaned: false })
    expect(await next.getCompletion(identity)).toBe('')
  })

  it('exchanges plans and states for 10,000 nodes', async () => {
    const { client } = await startHub()
    const nodes = Array.from({ length: 10_000 }, (_, i) => `ip-${100_000 + i}.eu-central-1.compute.internal`)
    const participants = nodes.map((node) => ({ node, pod: `a-campaign-with-a-long-name-of-this-${node}` }))
    const plan = campaignPlan({ participants })
    await client.applyModel(modelPlan({ servingNodes: nodes }))
    await client.applyCampaign(plan)
    const state = await client.getCampaign(CAMPAIGN)
    expect(state.participants.map(({ node }) => node)).toEqual(nodes)
    await client.applyCampaign({ ...plan, participants: participants.slice(1) })
    expect((await client.getCampaign(CAMPAIGN)).participants.map(({ node }) => node)).toEqual(nodes.slice(1))
    expect(await client.getCampaign('another')).toMatchObject({ known: false })
  })

  it("keeps a campaign's planning state apart from its other state", async () => {
    const { client } = await startHub()
    await client.applyModel(modelPlan())
    await client.applyCampaign(campaignPlan())
    const { participants } = await client.getCampaign(CAMPAIGN)
    expect(await client.getPlanning(CAMPAIGN)).toMatchObject({ nodes: [] })
    expect((await client.getCampaign(CAMPAIGN)).participants).toEqual(participants)
  })

  it('reports why the hub rejected a plan', async () => {
    const { client } = await startHub()
    await client.applyModel(modelPlan())
    await expect(client.applyModel(modelPlan({ namespace: 'other' }))).rejects.toThrow(
      /^FAILED_PRECONDITION: namespace of model .* cannot change once applied$/,
    )
  })
})

/** Starts a stub hub with the given handlers and records which ones were called. */
async function startStub(calls: Partial<ControlServer>): Promise<{ client: HubClient; called: string[] }> {
  const called: string[] = []
  const counted = Object.entries(calls).map(([name, method]) => {
    const handle = (...call: unknown[]): unknown => {
      called.push(name)
      return Reflect.apply(method as (...all: unknown[]) => unknown, undefined, call)
    }
    return [name, handle] as const
  })
  const implementation = Object.fromEntries(counted) as UntypedServiceImplementation
  const { key, certificate, authority } = await testCertificate()
  const server: MuxServer = await startMuxServer({
    key,
    certificate,
    host: '127.0.0.1',
    port: 0,
    keepaliveMs: 10_000,
    idleMs: 10_000,
    services: [{ definition: ControlService, implementation }],
    onRequest: () => undefined,
    onConnectionError: () => undefined,
  })
  closing.push(() => server.close())
  return { client: connectClient(server.port, authority), called }
}

describe('plan deduplication', () => {
  it('resends a plan only if it has changed or the hub has restarted', async () => {
    let plan = ''
    const { client, called } = await startStub({
      readState: (call) => {
        const changes = StateChanges.fromPartial({
          version: '1',
          whole: true,
          plan,
          campaign: { known: true },
        })
        for (const piece of splitIntoPieces(StateChanges.encode(changes).finish())) call.write(piece)
        call.end()
      },
      sendPlan: (call, callback) => {
        joinPieces(call as AsyncIterable<Piece>).then(
          (bytes) => {
            plan = computeDigest(bytes)
            callback(null, {})
          },
          (error: unknown) => callback(error as Error),
        )
      },
    })
    const countSends = async (changes: Partial<CampaignPlan> = {}): Promise<number> => {
      called.length = 0
      await client.getCampaign(CAMPAIGN)
      await client.applyCampaign(campaignPlan(changes))
      return called.filter((name) => name === 'sendPlan').length
    }
    expect([await countSends(), await countSends(), await countSends()]).toEqual([1, 0, 0])
    expect([await countSends({ round: undefined }), await countSends({ round: undefined })]).toEqual([1, 0])
    // The client does not know the hub's current plan until it reads the state again, so it resends even the previous
    // plan.
    await client.applyCampaign(campaignPlan())
    await client.applyCampaign(campaignPlan({ round: undefined }))
    expect(called.filter((name) => name === 'sendPlan')).toHaveLength(2)
    plan = ''
    expect([await countSends({ round: undefined }), await countSends({ round: undefined })]).toEqual([1, 0])
  })
})

describe('hub client that expects a release', () => {
  it.each([
    [RELEASE, { kind: 'known' }],
    [
      '9.0.0',
      { isOutdated: true, message: expect.stringContaining(`hub runs release ${RELEASE}`) as unknown },
    ],
  ])('reads the state of a real hub only if that hub has the release: %s', async (release, expected) => {
    const { test } = await startHub()
    const client = connectClient(test.hub.port, test.authority, release)
    expect(await tryHubCall(() => client.getModel(MODEL))).toMatchObject(expected)
    expect(await tryHubCall(() => client.getCampaign(CAMPAIGN))).toMatchObject(expected)
  })
})
