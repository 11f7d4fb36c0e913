import { expect, it } from 'vitest'
import { DistributionService, ParticipationService } from '#federation/wire/generated/tributary.ts'
import { filterIncoming, filterOutgoing } from './filter.ts'

const PARTICIPATE = ParticipationService.participate.path

it.each([
  ['ReasonOnly', 'DatasetUnreadable', expect.stringContaining('withholds the details') as string],
  ['Full', 'DatasetUnreadable', '…: line 3 is short'],
] as const)('under %s, %s says little enough', (messages, reason, message) => {
  const failure = {
    kind: { $case: 'failure', value: { round: 2, reason, message: '/srv/hiv/a.csv: line 3 is short' } },
  }
  expect(
    filterOutgoing(PARTICIPATE, failure, { messages, hidden: ['/srv/hiv', '/srv/hiv/a.csv'] }),
  ).toMatchObject({ kind: 'failure', round: 2, message: { kind: { value: { reason, message } } } })
})

it.each([
  [PARTICIPATE, { kind: { $case: 'parent', value: { address: 'inside:1' } } }],
  [DistributionService.follow.path, { models: [{ mirror: { address: 'inside:1' } }] }],
])('%s cannot send the site to another address', (method, message) => {
  expect(JSON.stringify(filterIncoming(method, message))).not.toContain('inside')
})
