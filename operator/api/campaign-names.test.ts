import { expect, it } from 'vitest'
import type { FederatedRoundResource } from '../runtime/custom-resources.ts'
import { addCampaignNames } from './campaign-names.ts'

it('adds the name and keeps the fields of a newer hub', () => {
  const aPage = (names: object) => ({
    added: 1,
    items: [{ added: 2, origin: { type: 'Added', campaignUid: 'uid', ...names } }, { version: 1 }],
  })
  const campaigns = [{ metadata: { name: 'spring', uid: 'uid' } }] as FederatedRoundResource[]
  const body = addCampaignNames(Buffer.from(JSON.stringify(aPage({}))), campaigns)
  expect(JSON.parse(body.toString())).toEqual(aPage({ campaign: 'spring' }))
})
