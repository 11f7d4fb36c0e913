import { expect, it } from 'vitest'
import { campaign } from '#insights/testing/objects.ts'
import { createCampaignStatus } from '../testing/objects.ts'
import { toCampaignRow } from './rows.ts'

it('shows a metric that the METRIC column rounds to 0', () => {
  const row = toCampaignRow({ campaign: campaign(createCampaignStatus(4000)) })
  expect(row.metric).toEqual({ name: 'loss', value: 0.00025 })
})
