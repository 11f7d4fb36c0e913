/*
 * Kills a hub at 100 points between the commit of a round with a Nodes guarantee and the deletion of its noise key.
 * Usage: node e2e/faults/noise/main.ts [--out FILE]
 */
import { report, row } from '#build/report/rows.ts'
import { killMerges } from './noise.ts'

const POINTS = 100

const points = await killMerges(POINTS, ({ operation, when, stage, findings }) => {
  process.stdout.write(`${when} operation ${operation}: ${stage} ${findings.join('; ')}\n`)
})
const killed = points.filter(({ stage }) => stage !== 'not killed')
const stages = [...Map.groupBy(killed, ({ stage }) => stage)].map(
  ([stage, { length }]) => `${length} ${stage}`,
)
const distinct = new Set(killed.map(({ operation, when }) => `${when} ${operation}`)).size

report({
  rows: [
    row({
      name: 'hub kills during a merge with noise',
      value: killed.length,
      goal: POINTS,
      unit: 'points',
      note: `${distinct} distinct moments; ${stages.join(', ')}`,
    }),
    row({
      name: 'other bits, a second noise key, or a key left on the volume',
      value: points.flatMap(({ findings }) => findings).length,
      goal: 0,
      unit: 'findings',
      direction: 'atMost',
    }),
  ],
})
