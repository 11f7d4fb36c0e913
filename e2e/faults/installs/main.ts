/*
 * Kills an agent before and during every file system operation of a model install.
 * Usage: node e2e/faults/installs/main.ts [--out FILE]
 */
import { report, row } from '#build/report/rows.ts'

import { KINDS, describeFailure, type Kind, killInstalls, type Point } from './installs.ts'

const points = await killInstalls({ every: 1, kinds: Object.keys(KINDS) as Kind[] }, (point) => {
  const { kind, step, isUnderWay, answers } = point
  const when = isUnderWay ? 'in' : 'before'
  process.stdout.write(
    `${kind}: killed ${when} operation ${step}: version ${answers} ${describeFailure(point) ?? ''}\n`,
  )
})
const isOld = ({ kind, answers }: Point): boolean => answers === KINDS[kind].before
const old = points.filter(isOld).length

report({
  rows: [
    row({
      name: 'agent kills',
      value: points.length,
      goal: 200,
      unit: 'points',
      note: `afterwards the old version served ${old} times, the new one ${points.length - old} times`,
    }),
    row({
      name: 'no intact version after restart, or the wrong version after a retry',
      value: points.filter(describeFailure).length,
      goal: 0,
      unit: 'findings',
      direction: 'atMost',
    }),
  ],
})
