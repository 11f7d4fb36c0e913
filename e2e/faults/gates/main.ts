/*
 * Measures how often rollout gates fail wrongly. Simulates 1,000 fleets whose error rate equals the threshold, and
 * evaluates each fleet 500 times. Usage: node e2e/faults/gates/main.ts [--out FILE]
 */
import { report, row } from '#build/report/rows.ts'
import { countFalseFailures } from '#hub/rollout/testing/false-failures.ts'

const SETTING = { fleets: 1000, looks: 500, nodes: 5, answers: 10, limit: 0.02 }

const even = countFalseFailures({ ...SETTING, isUneven: false })
const uneven = countFalseFailures({ ...SETTING, isUneven: true })

report({
  rows: [
    falseFailureRow('false gate failures, identical nodes', even.gates),
    falseFailureRow('false gate failures, node error rates from 0 to twice the threshold', uneven.gates),
    falseFailureRow('fleets with a node wrongly marked failed, identical nodes', even.nodes),
  ],
})

function falseFailureRow(name: string, fleets: number) {
  const value = (100 * fleets) / SETTING.fleets
  return row({
    name: `${SETTING.fleets} fleets, ${SETTING.looks} evaluations: ${name}`,
    value,
    goal: 5,
    unit: '%',
    direction: 'atMost',
  })
}
