import { expect, it } from 'vitest'
import { VersionPage } from '#federation/wire/subresources.ts'
import { forward, type ForwardContext } from './forward.ts'

const CAMPAIGNS = [
  { metadata: { namespace: 'city', name: 'existing', uid: 'uid-1' } },
  { metadata: { namespace: 'city', name: 'restored', uid: 'uid-9' }, status: { record: 'restored-uid2' } },
  { metadata: { namespace: 'other', name: 'foreign', uid: 'uid-8' }, status: { record: 'foreign-uid3' } },
]

it.each([
  { what: 'that the hub has lost', origin: { campaignUid: 'uid-1' }, campaign: 'existing' },
  { what: 'that was restored with a new UID', origin: { campaignUid: 'uid-2' }, campaign: 'restored' },
  { what: 'that was deleted', origin: { campaignUid: 'uid-3' }, campaign: undefined },
  { what: 'that only the hub knows', origin: { campaignUid: 'uid-4', campaign: 'new' }, campaign: 'new' },
])('lists a version with the name $campaign for a campaign $what', async ({ origin, campaign }) => {
  const version = { digest: 'sha256:2', created: '', states: [], nodes: { count: 0, names: [] } }
  const imported = { ...version, version: 1, origin: { type: 'Source' } }
  const trained = { ...version, version: 2, origin: { type: 'Training', ...origin }, ofNewerHub: 1 }
  const body = Buffer.from(JSON.stringify({ uid: 'model', items: [trained, imported], before: 1 }))
  const context = {
    client: { get: () => Promise.resolve({ metadata: { uid: 'model' } }) },
    hub: { call: () => Promise.resolve({ contentType: 'application/json', body }) },
    getCaches: () => ({ campaigns: { list: (matches: () => boolean) => CAMPAIGNS.filter(matches) } }),
  } as unknown as ForwardContext
  const response = await forward(
    context,
    { namespace: 'city', resource: 'edgemodels', name: 'digits', subresource: 'versions' },
    { user: 'ada', query: {}, readBody: () => Promise.resolve(Buffer.alloc(0)) },
  )
  expect(VersionPage.parse(JSON.parse(response.body.toString()))).toEqual({
    uid: 'model',
    items: [{ ...trained, origin: { ...trained.origin, campaign } }, imported],
    before: 1,
  })
})
