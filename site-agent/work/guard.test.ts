import { expect, it } from 'vitest'
import { LocalTraining } from '#federation/wire/generated/tributary.ts'
import { restrictChecks } from './guard.ts'

it.each([
  { sendsColumns: true, checks: { columns: 'digest', limits: [] } },
  { sendsColumns: false, checks: undefined },
])(
  'takes no limits from the hub, and a digest only if it sends its own ($sendsColumns)',
  ({ checks, ...proposal }) => {
    const training = LocalTraining.fromPartial({ checks: { columns: 'digest', limits: [{ maximum: 1 }] } })
    expect(restrictChecks(training, proposal).checks).toEqual(checks)
  },
)
