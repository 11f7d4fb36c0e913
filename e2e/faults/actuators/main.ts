/*
 * Drives actuators during device, broker and collector outages, and checks the commands that each device received.
 * Usage: node e2e/faults/actuators/main.ts [--out FILE]
 */
import { report, row } from '#build/report/rows.ts'

import { type History, runHistories } from './histories.ts'
import { HOLD_SECONDS, REPEAT_SECONDS } from './plant.ts'

const PLANTS = 10
const CONCURRENCY = 2
const SETTINGS = { devices: 20, stormMs: 20_000, watchMs: REPEAT_SECONDS * 1000 }

const histories: History[] = []
for (let first = 0; first < PLANTS; first += CONCURRENCY) {
  const seeds = Array.from({ length: CONCURRENCY }, (_, index) => first + index)
  const plants = await Promise.all(seeds.map(async (seed) => await runHistories({ ...SETTINGS, seed })))
  histories.push(...plants.flat())
}
const sumBy = (count: (history: History) => number) => histories.reduce((sum, one) => sum + count(one), 0)
const atMost = { direction: 'atMost' } as const

report({
  rows: [
    row({
      name: 'device histories ending in the state required by the model or fail-safe',
      value: sumBy(({ state, demanded }) => Number(state === demanded)),
      goal: 200,
      unit: 'histories',
    }),
    row({
      name: 'longest time to reach that state',
      value: Math.max(...histories.map(({ settleMs }) => settleMs)) / 1000,
      goal: REPEAT_SECONDS,
      unit: 's',
      ...atMost,
      note: 'one repeat interval after device and collector reconnect',
    }),
    row({
      name: `changes within the ${HOLD_SECONDS} s hold time, excluding fail-safes`,
      value: sumBy(({ early }) => early),
      goal: 0,
      unit: 'changes',
      ...atMost,
      note: `of ${sumBy(({ changes }) => changes)} changes`,
    }),
  ],
})
