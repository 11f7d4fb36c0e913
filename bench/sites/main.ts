/*
 * Measures operator and hub with simulated sites. With --sites 0,20,200, it starts them three times, reports the
 * figures for 200 sites, and mentions those for 0 and 20 sites in notes.
 * node bench/sites/main.ts [--sites 0,20,200] [--rest-seconds 60] [--out FILE]   (about eight minutes)
 */
import { parseArgs } from 'node:util'
import { type Row, formatWithUnit, report, row } from '#build/report/rows.ts'
import { chartLimit } from '../fleet/memory-limits.ts'
import { bundleCenter } from './bundle.ts'
import { type SitesRun, type StepCost, measureSites } from './scenario.ts'

const { values } = parseArgs({
  options: {
    sites: { type: 'string', default: '0,20,200' },
    'rest-seconds': { type: 'string', default: '60' },
    out: { type: 'string' },
  },
})
if (!/^\d+(,\d+)*$/.test(values.sites))
  throw new Error(`--sites ${values.sites}: expected numbers such as 0,20,200`)
const restSeconds = Number(values['rest-seconds'])
if (!(restSeconds > 0))
  throw new Error(`--rest-seconds ${values['rest-seconds']}: expected a positive number`)

using _bundle = await bundleCenter()
const runs: SitesRun[] = []
for (const count of values.sites.split(',')) runs.push(await measureSites(Number(count), restSeconds))

type Figure = readonly [name: string, unit: string, goal: number, read: (run: SitesRun) => number]

const PARTS = ['operator', 'hub'] as const

const AT_REST: readonly Figure[] = [
  ...PARTS.flatMap((part): Figure[] => {
    const limit = Math.round(chartLimit(part) / 1e6)
    const percent = ({ cpuSeconds }: StepCost<unknown>): number => (100 * cpuSeconds[part]) / restSeconds
    return [
      [`${part} memory at rest`, 'MB', limit, ({ rest }) => rest.megabytes[part]],
      [`${part} memory in an open round`, 'MB', limit, ({ openRound }) => openRound.megabytes[part]],
      [`${part} CPU use at rest`, '%', 5, ({ rest }) => percent(rest)],
      [`${part} CPU use in an open round`, '%', 5, ({ openRound }) => percent(openRound)],
    ]
  }),
  ['API writes at rest and in an open round', 'writes', 0, (run) => run.rest.writes + run.openRound.writes],
]

const ON_CHANGES: readonly Figure[] = [
  ['time until all Sites are Connected', 's', 30, ({ join }) => join.result],
  ...PARTS.map((part): Figure => [
    `${part} CPU time to admit all`,
    's',
    10,
    ({ join }) => join.cpuSeconds[part],
  ]),
  ['time until all have a new campaign', 's', 10, ({ campaign }) => campaign.result.assigned],
  ['time until all Sites show their answers', 's', 10, ({ campaign }) => campaign.result.answered],
  ...PARTS.map((part): Figure => [
    `${part} CPU time to start that campaign`,
    's',
    10,
    (run) => run.campaign.cpuSeconds[part],
  ]),
]

function toRows(figures: readonly Figure[], measured: readonly SitesRun[]): Row[] {
  const last = measured.at(-1)
  if (!last) return []
  return figures.map(([name, unit, goal, read]) => {
    const others = measured.slice(0, -1).map((run) => `${formatWithUnit(read(run), unit)} with ${run.count}`)
    const note = others.join(', ')
    return row({
      name: `${name}, ${last.count} sites`,
      value: read(last),
      unit,
      goal,
      direction: 'atMost',
      note,
    })
  })
}

const withSites = runs.filter(({ count }) => count > 0)
report({ rows: [...toRows(AT_REST, runs), ...toRows(ON_CHANGES, withSites)] })
