// A real hub against a test site that misbehaves.
import { once } from 'node:events'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { CampaignPlan, ControlClient, ParticipationClient } from '#federation/wire/generated/tributary.ts'
import { generateSecret, getPublicKey } from '#federation/privacy/masking/keys.ts'
import { createDocumentSigner } from '#federation/sites/documents.ts'
import { createSiteToken } from '#federation/sites/token.ts'
import { createHubClient, getErrorReason } from '#federation/wire/channel.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { updatePath } from '#federation/wire/protocol.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { createControlClient } from '#operator/hub-client/hub-client.ts'
import { ManualClock } from '#operator/kube/testing/manual-clock.ts'
import { startTestHub, type TestHub } from '../testing/harness.ts'
import { SiteRegistry } from './registry.ts'
import { operatorToken } from '../testing/fakes.ts'

const secret = generateSecret()
const plan = {
  name: 'north',
  publicKey: getPublicKey('Ed25519', secret),
  namespaces: ['study'],
  orders: '',
  trust: '',
}
const stack = new DisposableStack()
let test: TestHub
let operator: ReturnType<typeof createControlClient>

const toEndpoint = (token: string): HubEndpoint => ({
  host: '127.0.0.1',
  port: test.hub.port,
  authority: test.authority,
  readToken: () => Promise.resolve(token),
})
const asSite = (claims = {}) =>
  toEndpoint(
    createSiteToken(createDocumentSigner(secret), { site: 'north', issuedMs: Date.now(), ...claims }),
  )
const close = (client: { close(): void }): void => client.close()
const getOutcome = (call: NodeJS.EventEmitter): Promise<string | undefined> =>
  new Promise((resolve) =>
    call.on('data', () => resolve('served')).on('error', (error) => resolve(getErrorReason(error))),
  )

function participate(campaign: string, claims = {}) {
  const call = stack
    .adopt(createHubClient(ParticipationClient, asSite({ campaign, ...claims })), close)
    .participate()
  call.write({ kind: { $case: 'hello', value: { campaign, softwareVersion: '', round: 0 } } })
  return call
}

beforeAll(async () => {
  test = await startTestHub()
  operator = stack.adopt(
    createControlClient(
      { endpoint: toEndpoint(operatorToken), random: () => 0, onStreamError: () => undefined },
      Date.now,
    ),
    close,
  )
  await operator.applySite({ ...plan, name: 'south', publicKey: getPublicKey('Ed25519', generateSecret()) })
  const task = { kind: { $case: 'statistics', value: { request: '{"columns":[{"name":"age"}]}' } } } as const
  for (const [uid, namespace, nodes] of [
    ['own', 'study', ['north', 'south']],
    ['foreign', 'bank', ['north']],
    ['others', 'study', ['south']],
  ] as const) {
    const participants = nodes.map((node) => ({ node, pod: node }))
    await operator.applyCampaign(
      CampaignPlan.create({ uid, namespace, name: uid, task, participants, evaluationDeadlineSeconds: 60 }),
    )
  }
})
beforeEach(() => operator.applySite(plan))

afterAll(async () => {
  stack.dispose()
  await test.close()
})

it.each([
  ['own', {}, 'served'],
  ['foreign', {}, 'NotThisParticipant'],
  ['foreign', { campaign: 'own' }, 'NotThisParticipant'],
  ['others', {}, 'NotThisParticipant'],
  ['own', { site: 'south' }, 'SiteUnknown'],
  ['own', { issuedMs: 0 }, 'ClockWrong'],
])('answers a hello for the %s campaign with the claims %j: %s', async (campaign, claims, outcome) => {
  expect(await getOutcome(participate(campaign, claims))).toBe(outcome)
})

it("takes no update under another site's name", async () => {
  const http = stack.adopt(new HubHttp(asSite({ campaign: 'own' })), (client) => client.destroy())
  const response = await http.send({
    method: 'PATCH',
    path: updatePath('own', 1, 'south'),
    signal: AbortSignal.timeout(60_000),
  })
  expect(response.statusCode).toBe(403)
})

it("keeps a site out of the operator's service", async () => {
  expect(await getOutcome(stack.adopt(createHubClient(ControlClient, asSite()), close).watch({}))).toBe(
    'TokenInvalid',
  )
})

it.each([{ publicKey: '' }, { namespaces: ['bank'] }])(
  'ends open streams when the Site changes to %j',
  async (changes) => {
    const call = participate('own')
    await once(call, 'data')
    const ended = once(call, 'error')
    await operator.applySite({ ...plan, ...changes })
    expect(getErrorReason((await ended)[0])).toBe('SiteUnknown')
  },
)

it('revokes a site within a minute if the operator is silent', async () => {
  const clock = new ManualClock()
  const registry = new SiteRegistry(clock)
  registry.apply(plan)
  const { signal } = registry.get('north')!.access
  for (const renewal of [plan, plan]) {
    await clock.advance(40_000)
    registry.apply(renewal)
  }
  expect(signal.aborted).toBe(false)
  await clock.advance(60_000)
  expect([signal.aborted, registry.get('north')]).toEqual([true, undefined])
})

it('calls a site unknown only while the operator is admitting its Sites', async () => {
  const clock = new ManualClock()
  const registry = new SiteRegistry(clock)
  const expectAfter = async (ms: number, text: string) => {
    await clock.advance(ms)
    expect(registry.explainUnknown('Site south')).toContain(text)
  }
  await expectAfter(60_000, 'operator is down')
  const leave = registry.addOperator()
  registry.apply(plan)
  await expectAfter(1000, 'operator is down or starting')
  await expectAfter(30_000, 'the center has no Site south')
  // The stream is open, but the admission has expired.
  await expectAfter(60_000, 'operator is down')
  registry.apply({ ...plan, publicKey: '' })
  await expectAfter(60_000, 'has revoked the site')
  leave()
  await expectAfter(0, 'operator is down')
})
