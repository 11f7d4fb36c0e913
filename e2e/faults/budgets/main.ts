/*
 * `make faults T=e2e/faults/budgets`: random histories of campaigns, crashes and restores under PrivacyBudgets.
 * Usage: node e2e/faults/budgets/main.ts [--out FILE] [--histories N] [--seed FIRST]
 */
import { parseArgs } from 'node:util'
import { report, row } from '#build/report/rows.ts'
import { runHistory, type Outcome } from './history.ts'

const { values } = parseArgs({
  options: {
    out: { type: 'string' },
    histories: { type: 'string', default: '500' },
    seed: { type: 'string', default: '1' },
  },
})

const outcomes: Outcome[] = []
for (let index = 0; index < Number(values.histories); index++) {
  const seed = Number(values.seed) + index
  const outcome = await runHistory(seed)
  for (const violation of new Set(outcome.violations))
    process.stdout.write(`FAILED seed ${seed}: ${violation}\n`)
  outcomes.push(outcome)
}

const sum = (name: keyof Outcome['counts']): number =>
  outcomes.reduce((total, { counts }) => total + counts[name], 0)
const failed = outcomes.filter(({ violations }) => violations.length > 0).length
report({
  rows: [
    row({
      name: 'histories that stay within every budget',
      value: outcomes.length - failed,
      goal: 500,
      unit: 'histories',
      note: `${sum('campaigns')} campaigns, of which ${sum('denied')} were held or rejected; ${sum('releases')} rounds, ${sum('crashes')} operator crashes, ${sum('restores')} restores, ${sum('repeated')} entries with a round charged again`,
    }),
    row({
      name: 'histories with a violation',
      value: failed,
      goal: 0,
      unit: 'histories',
      direction: 'atMost',
    }),
  ],
})
