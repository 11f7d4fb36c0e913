import { expect, it } from 'vitest'
import { TrainerIncidents } from './trainer-incidents.ts'

const campaign = (uid: string, ...participants: object[]): Parameters<TrainerIncidents['add']>[0] =>
  ({ metadata: { name: uid, uid }, status: { participants } }) as never

it('names the nodes whose trainer has failed, even if it has recovered', () => {
  const incidents = new TrainerIncidents()
  const records = ['a', 'b'].map((node) => ({
    campaignUid: 'c',
    node,
    log: `${node}.log`,
    exits: [],
    replacements: 1,
  }))
  incidents.add(campaign('other', { node: 'a', reason: 'TrainerFailed' }))
  expect(incidents.format(campaign('c'), records)).toEqual([])
  for (const reason of ['Late', 'Late', 'TrainerHung', 'PodPending'])
    incidents.add(campaign('c', { node: 'a', reason: 'NotConnected' }, { node: 'b', reason }))
  expect(incidents.format(campaign('c'), records)).toEqual([
    '\nTrainers of c that had problems during the run:',
    '  b: Late, TrainerHung; replaced once; see b.log',
  ])
})
