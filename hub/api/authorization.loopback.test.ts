// Authorization over real TLS: only the operator, planned training pods and agents may call the hub. The plaintext
// health port is open to all clients.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { bearer, http, TestParticipant } from '../testing/clients.ts'
import { agentToken, operatorToken, podToken } from '../testing/fakes.ts'
import { Change_Kind } from '#federation/wire/generated/tributary.ts'
import { splitIntoPieces } from '#federation/wire/pieces.ts'
import { CAMPAIGN, MODEL } from '#federation/coordinator/testing/plans.ts'
import { modelPlan, Scenario, until } from '../testing/scenario.ts'

let scenario: Scenario
beforeEach(async () => {
  scenario = await Scenario.start()
})
afterEach(async () => scenario.stop())

describe('health port', () => {
  it('serves health checks and metrics in plaintext', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    await until(async () => (await scenario.campaign()).current !== undefined)
    const base = `http://127.0.0.1:${scenario.test.hub.healthPort}`
    expect((await fetch(`${base}/healthz`)).status).toBe(200)
    expect((await fetch(`${base}/readyz`)).status).toBe(200)
    const metrics = await (await fetch(`${base}/metrics`)).text()
    expect(metrics).toContain('tributary_hub_open_rounds{phase="Collecting"} 1')
    expect((await fetch(`${base}/etc/passwd`)).status).toBe(404)
  })
})

describe('authorization', () => {
  it.each([
    { name: 'no token', headers: {}, status: 401 },
    { name: 'a malformed token', headers: { authorization: 'Bearer !!' }, status: 401 },
  ])('answers with the expected status (request: $name, status: $status)', async ({ headers, status }) => {
    const path = `/v1alpha1/blobs/sha256/${'0'.repeat(64)}`
    expect((await http(scenario.endpoint, { path, headers })).status).toBe(status)
  })

  it('lets only the operator apply plans', async () => {
    await expect(scenario.applyModel(modelPlan(), podToken('a'))).rejects.toMatchObject({ code: 7 })
    await expect(scenario.applyCampaign({}, agentToken('a'))).rejects.toMatchObject({ code: 7 })
  })

  it('lets only the operator read states and stream plans', async () => {
    const { control } = scenario.clients
    const request = { kind: Change_Kind.MODEL, uid: MODEL, version: '' }
    const reading = control.readState(request, bearer(podToken('a'))).resume()
    expect(await new Promise<unknown>((resolve) => reading.once('error', resolve))).toMatchObject({ code: 7 })
    const sent = await new Promise<unknown>((resolve) => {
      const call = control.sendPlan(bearer(agentToken('a')), resolve)
      for (const piece of splitIntoPieces(Buffer.alloc(1024 * 1024))) call.write(piece)
      call.end()
    })
    expect(sent).toMatchObject({ code: 7 })
  })

  it('lets only agents watch the desired models of a node', async () => {
    for (const token of [podToken('a'), operatorToken]) {
      const stream = scenario.clients.distribution.follow(bearer(token))
      stream.resume()
      const error = await new Promise<unknown>((resolve) => stream.once('error', resolve))
      expect(error).toMatchObject({ code: 7 })
    }
  })

  it("admits a pod only if the plan names it for its node and it runs in the campaign's namespace", async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const unauthorized = [
      podToken('c'),
      podToken('a', 'pod-b'),
      podToken('a', 'pod-a', 'elsewhere'),
      operatorToken,
    ]
    for (const token of unauthorized) {
      const stream = new TestParticipant(scenario.clients.participation, token, CAMPAIGN)
      expect(await stream.ended).toMatchObject({ code: 7 })
    }
  })

  it('disconnects a pod that is removed from the plan', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const b = scenario.participant('b')
    await b.waitFor('train')
    await scenario.applyCampaign({ participants: [{ node: 'a', pod: 'pod-a' }] })
    expect(await b.ended).toMatchObject({ code: 7 })
  })

  it('serves a blob only to the pods or agents that need it', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const { parameters } = await scenario.participant('a').waitFor('train')
    const version = (await scenario.model()).versions[0]
    expect((await scenario.blob(parameters?.digest ?? '', podToken('a'))).status).toBe(200)
    expect((await scenario.blob(parameters?.digest ?? '', podToken('c'))).status).toBe(404)
    expect((await scenario.blob(version?.digest ?? '', agentToken('z'))).status).toBe(200)
    expect((await scenario.blob(parameters?.digest ?? '', agentToken('z'))).status).toBe(404)
  })

  it('serves no blob to the operator', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const { parameters } = await scenario.participant('a').waitFor('train')
    const version = (await scenario.model()).versions[0]
    for (const digest of [parameters?.digest ?? '', version?.digest ?? '']) {
      expect((await scenario.blob(digest)).status).toBe(200)
      expect((await scenario.blob(digest, operatorToken)).status).toBe(404)
    }
  })

  it('rejects an invalid plan and names the field', async () => {
    await expect(scenario.applyCampaign({ uid: '../../etc' })).rejects.toMatchObject({
      code: 3,
      details: expect.stringContaining('uid') as string,
    })
    const round = {
      round: 3,
      attempt: 1,
      participants: ['a'],
      minimumUpdates: 1,
      deadlineSeconds: 60,
      rounds: 3,
      population: 2,
    }
    await expect(scenario.applyCampaign({ round })).rejects.toMatchObject({
      details: expect.stringContaining('the next round is 1') as string,
    })
  })
})
