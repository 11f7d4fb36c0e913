import { describe, expect, it } from 'vitest'
import { formatDataStatus } from './data-status.ts'

describe('formatDataStatus', () => {
  const counts = { nodes: 3, rows: 90, samples: 90 }

  it.each([undefined, counts])('prints nothing for %j', (data) => {
    expect(formatDataStatus(data)).toEqual([])
  })

  it('prints skip counts, dropping nodes and notes', () => {
    const lines = formatDataStatus({
      ...counts,
      skipped: { auxiliaryFile: 1, laterReason: 9 },
      droppingNodes: 2,
      dropping: [{ node: 'a', message: '9 % of the data is dropped' }],
      notes: [{ node: 'b', count: 2, message: 'the cache is full' }],
    })
    expect(lines).toEqual([
      '\nData, 90 samples on 3 nodes:',
      '  skipped: laterReason 9, auxiliaryFile 1',
      '  warning: a: 9 % of the data is dropped',
      '  warning: 1 more nodes drop data',
      '  note: b and 1 more: the cache is full',
    ])
  })
})
