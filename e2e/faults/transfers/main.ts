/*
 * Transfers 100 MiB each way between a hub and a pod, over a link that is cut every 5 MiB or that stalls halfway.
 * Usage: node e2e/faults/transfers/main.ts [--out FILE]
 */
import { report, row } from '#build/report/rows.ts'
import type { Direction } from '#federation/wire/testing/link.ts'
import { type Outcome, Transfers } from './transfers.ts'

const MIB = 1024 * 1024
const SIZE = 100 * MIB
const NAMES: Record<Direction, string> = { up: 'upload', down: 'download' }

const cut = await runBothDirections((transfers, direction) =>
  transfers[direction]({ cutEvery: { direction, bytes: 5 * MIB } }),
)
const silent = await runBothDirections((transfers, direction) =>
  transfers[direction]({ silentAfter: SIZE / 2 }),
)

report({
  rows: [
    ...cut.map(([direction, { crossed, cuts, intact }]) =>
      row({
        name: `100 MiB ${NAMES[direction]}, link cut every 5 MiB: bytes resent`,
        value: intact ? round(100 * (crossed / SIZE - 1)) : null,
        unit: '%',
        goal: 5,
        direction: 'atMost',
        note: intact
          ? `${cuts} cuts, ${crossed} bytes crossed the link`
          : 'what arrived is not what was sent',
      }),
    ),
    ...silent.map(([direction, { longestPauseMs, crossed, intact }]) =>
      row({
        name: `100 MiB ${NAMES[direction]}, link stalled midway: time to resume`,
        value: intact ? round(longestPauseMs / 1000) : null,
        unit: 's',
        goal: 30,
        direction: 'atMost',
        note: intact ? `${crossed} bytes crossed the link` : 'what arrived is not what was sent',
      }),
    ),
  ],
})

/** Starts a fresh hub for each call, because a hub accepts only one update per node and round. */
async function runBothDirections(
  work: (transfers: Transfers, direction: Direction) => Promise<Outcome>,
): Promise<[Direction, Outcome][]> {
  const outcomes: [Direction, Outcome][] = []
  const transfers = await Transfers.open(SIZE)
  try {
    for (const direction of ['up', 'down'] as const) {
      outcomes.push([direction, await work(transfers, direction)])
    }
  } finally {
    await transfers.close()
  }
  return outcomes
}

function round(value: number): number {
  return Math.round(value * 100) / 100
}
