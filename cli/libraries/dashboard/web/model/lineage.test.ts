import { expect, it } from 'vitest'
import type { CampaignRow } from '#dashboard/api.ts'
import { findTrainer } from './lineage.ts'

const CAMPAIGNS: Pick<CampaignRow, 'ref' | 'name' | 'record'>[] = [
  { name: 'traffic', ref: { kind: 'campaigns', namespace: 'roads', name: 'traffic' } },
  {
    name: 'traffic',
    ref: { kind: 'records', namespace: 'roads', name: 'traffic-1111aaaa' },
    record: 'traffic-1111aaaa',
  },
  {
    name: 'traffic',
    ref: { kind: 'records', namespace: 'roads', name: 'traffic-2222bbbb' },
    record: 'traffic-2222bbbb',
  },
  { name: 'old', ref: { kind: 'campaigns', namespace: 'roads', name: 'old' }, record: 'old-5555eeee' },
]

it.each([
  ['the campaign that exists', { campaign: 'traffic', campaignUid: '0-00003333cccc' }, 'traffic'],
  [
    'the record of a deleted campaign of the same name',
    { campaignUid: '0-00002222bbbb' },
    'traffic-2222bbbb',
  ],
  ['a restored campaign', { campaignUid: '0-00005555eeee' }, 'old'],
  ['nothing once the record is pruned', { campaignUid: '0-00004444dddd' }, undefined],
  ['nothing without a campaign', {}, undefined],
])('links a version to %s', (_, origin, name) => {
  expect(findTrainer({ type: 'Training', ...origin }, CAMPAIGNS)?.ref.name).toBe(name)
})
