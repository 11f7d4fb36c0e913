/*
 * Drives actuators during device, broker and collector outages, and checks the commands that each device received.
 * Usage: node e2e/faults/actuators/main.ts [--out FILE]
 */
import { report, row } from '#bench/rows.ts'

import { type History, runHistories } from './histories.ts'
import { HOLD_SECONDS, REPEAT_SECONDS } from './plant.ts'

const PLANTS = 10
const AT_ONCE = 2
const STORM = { devices: 20, stormMs: 20_000, watchMs: REPEAT_SECONDS * 1000 }

const histories: History[] = []
for (let first = 0; first < PLANTS; first += AT_ONCE) {
  const seeds = Array.from({ length: AT_ONCE }, (_, place) => first + place)
  const plants = await Promise.all(seeds.map(async (seed) => await runHistories({ ...STORM, seed })))
  histories.push(...plants.flat())
}
const sumOf = (count: (history: History) => number) => histories.reduce((sum, one) => sum + count(one), 0)
const atMost = { direction: 'atMost' } as const

report({
  rows: [
    row({
      name: 'histories that end in the state that the model or the fail-safe demands',
      ...{ value: sumOf(({ state, demanded }) => Number(state === demanded)), goal: 200, unit: 'histories' },
    }),
    row({
      name: 'time until a device has that state, at the most',
      value: Math.max(...histories.map(({ settleMs }) => settleMs)) / 1000,
      ...{ goal: REPEAT_SECONDS, unit: 's', ...atMost },
      note: 'one repeat interval, from when device and collector are both connected again',
    }),
    row({
      name: `changes within the hold of ${HOLD_SECONDS} s, except to the fail-safe`,
      ...{ value: sumOf(({ early }) => early), goal: 0, unit: 'changes', ...atMost },
      note: `of ${sumOf(({ changes }) => changes)} changes`,
    }),
  ],
})
