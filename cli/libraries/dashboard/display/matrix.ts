// Lays out a confusion matrix for the campaign page and the report.
import { sum } from '#util/sum.ts'
import { formatCount, formatShare } from './format.ts'
import { createTable, element, type Markup } from './markup.ts'

export const MATRIX_LEGEND = 'Rows are labels, and columns are predictions.'

/** With more classes, columns are numbered instead of named. */
const MAX_NAMED_COLUMNS = 6
/** The fill stops at a strength at which the text still has enough contrast. */
const MAX_OPACITY = 0.6

export function createMatrix(rows: readonly { label: string; predicted: number[] }[]): Markup {
  const isDense = rows.length > MAX_NAMED_COLUMNS
  const isNumbered = isDense && rows.some(({ label }) => label.length > 3)
  const header = rows.map(({ label }, index) => {
    const attributes = { scope: 'col', title: label, 'aria-label': `Predicted ${label}` }
    return element('th', attributes, isNumbered ? String(index + 1) : label)
  })
  const lines = rows.map(({ label, predicted }, index) => {
    const total = sum(predicted)
    const cells = predicted.map((count, column) => {
      const opacity = ((MAX_OPACITY * count) / total).toFixed(3)
      const fill = element('rect', { width: '100%', height: '100%', rx: 4, opacity })
      return element(
        'td',
        {
          className: column === index ? 'correct' : 'wrong',
          title: `${formatShare(count / total)} of ${label}`,
        },
        count > 0 ? element('svg', { 'aria-hidden': 'true' }, fill) : '',
        formatCount(count),
      )
    })
    return [
      element('th', { scope: 'row', title: label }, isNumbered ? `${index + 1}. ${label}` : label),
      ...cells,
    ]
  })
  return createTable(
    'Confusion matrix',
    isDense ? 'matrix dense' : 'matrix',
    [element('td', {}), ...header],
    lines,
  )
}
