/*
 * Measures the false-failure rate of rollout gates: 1,000 fleets exactly at the threshold, evaluated 500 times each.
 * Usage: node e2e/faults/gates/main.ts [--out FILE]
 */
import { report, row } from '#build/report/rows.ts'
import { countFalseFailures } from '#hub/rollout/testing/false-failures.ts'

const SETTING = { fleets: 1000, looks: 500, nodes: 5, answers: 10, limit: 0.02 }

const even = countFalseFailures({ ...SETTING, isUneven: false })
const uneven = countFalseFailures({ ...SETTING, isUneven: true })

report({
  rows: [
    falseFailureRow('gates that failed, nodes alike', even.gates),
    falseFailureRow('gates that failed, some nodes up to twice as bad as others', uneven.gates),
    falseFailureRow('fleets of which a node was taken for a failed one, nodes alike', even.nodes),
  ],
})

function falseFailureRow(name: string, fleets: number) {
  const value = (100 * fleets) / SETTING.fleets
  return row({
    name: `${SETTING.fleets} fleets at the limit, ${SETTING.looks} looks: ${name}`,
    ...{ value, goal: 5, unit: '%', direction: 'atMost' },
  })
}
