import { expect, it } from 'vitest'
import { toCells } from '#data-readers/cells/table.ts'
import type { TargetFlags } from '../columns/target.ts'
import { formatRemarks } from '../decisions.ts'
import type { Draft } from '../proposal.ts'
import { proposeForTables } from '../testing/view.ts'
import { proposeTrees } from './propose-trees.ts'

type Columns = Record<string, (row: number) => string | number>

const ROWS = 600
const MEASURED: Columns = { x: (row) => (row * Math.SQRT2) % 1, y: (row) => (row * Math.PI) % 1 }
const every = (rows: number) => (row: number) => Math.floor(row / rows)
const time = (row: number): string => new Date(row * 60_000).toISOString()
/** The first patient has `rows` rows, and all others have two. */
const first = (rows: number) => (row: number) => (row < rows ? 0 : Math.floor(row / 2))

function propose(makers: Columns, flags: TargetFlags = {}) {
  const cells = Object.entries({ ...makers, ...MEASURED }).map(
    ([name, make]) => [name, toCells(Array.from({ length: ROWS }, (_, row) => String(make(row))))] as const,
  )
  const nodes = new Map([['north', { rows: ROWS, columns: new Map(cells) }]])
  return proposeForTables({ nodes, location: { hostPath: '/a/b' } }, { label: 'y', model: 'trees', ...flags })
}

const findWarning = (proposal: Draft): string | undefined =>
  formatRemarks(proposeTrees(proposal), 'warning').find((text) =>
    text.startsWith('a leaf can hold a single group'),
  )

it.each<[string, Columns, TargetFlags, string]>([
  ['one large patient', { patient: first(20) }, {}, '"patient" has at least 20'],
  ['--group', { k: (row) => row % 20 }, { group: 'k' }, '"k" has at least 30'],
  ['the newest rows held out', { time, device: (row) => row % 12 }, {}, '"device" has at least 50'],
  ['a forecast', { time, patient: every(60) }, { task: 'forecast' }, '"patient" has at least 60'],
  ['short stays', { stay_id: every(5), p: (row) => `K${every(20)(row)}` }, {}, '"p" has at least 20'],
])('warns that one group can fill a leaf, with %s', (...[, columns, flags, figures]) => {
  expect(findWarning(propose(columns, flags))).toMatch(new RegExp(`needs 20 rows.*${figures};.*--epsilon`))
})

it.each<[string, Columns, TargetFlags]>([
  ['small patients', { patient: first(19) }, {}],
  ['no subjects', {}, {}],
  ['a code that is an input', { k: (row) => 100_000 + 7919 * (row % 30) }, {}],
  ['--group none', { patient: every(30) }, { group: 'none' }],
  ['rows without a patient', { k: (row) => (row < 30 ? '' : every(2)(row)) }, { group: 'k' }],
])('does not warn of leaves with %s', (...[, columns, flags]) => {
  expect(findWarning(propose(columns, flags))).toBeUndefined()
})

it('does not recommend --epsilon for labels from a log, which it cannot cover', () => {
  const events = { name: 'events' }
  expect(findWarning({ ...propose({ patient: every(30) }), events })).toContain('as personal data')
})

it('warns of leaves if only the numbers of rows and groups are known', () => {
  const proposal = { ...propose({ patient: every(30) }), largestGroup: undefined }
  expect(findWarning(proposal)).toContain('"patient" has at least 30')
})
