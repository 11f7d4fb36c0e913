import { describe, expect, it } from 'vitest'

import { renderPlot, formatTable } from './plot.ts'

const SERIES = [
  { name: 'federated', values: [0.5, 0.75, 1] },
  { name: 'edge-1 alone', values: [0.5, 0.6] },
]

describe('formatTable', () => {
  it('prints one line per round and leaves missing values blank', () => {
    expect(formatTable(SERIES).split('\n')).toEqual([
      'round  federated  edge-1 alone',
      '    1     50.0 %        50.0 %',
      '    2     75.0 %        60.0 %',
      '    3    100.0 %              ',
    ])
  })
})

describe('renderPlot', () => {
  it('puts the lowest value at the bottom, the highest at the top, and the first series in front', () => {
    expect(renderPlot(SERIES, { height: 3, width: 5 }).split('\n')).toEqual([
      '100.0 % ┤    ●',
      '        ┤  ●',
      ' 50.0 % ┤● ○',
      '        └───── rounds',
      '● federated   ○ edge-1 alone',
    ])
  })

  it('handles a single round, equal values and missing values', () => {
    expect(renderPlot([{ name: 'loss', values: [0.5] }], { height: 2, width: 3 })).toContain('50.0 % ┤●')
    expect(renderPlot([{ name: 'loss', values: [NaN, 0.5] }], { height: 2, width: 3 })).toContain(
      '50.0 % ┤  ●',
    )
    expect(renderPlot([{ name: 'loss', values: [] }])).toBe('(nothing to plot yet)')
  })
})
