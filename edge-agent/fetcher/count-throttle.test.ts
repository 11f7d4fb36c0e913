import { expect, it } from 'vitest'

import type { ServedModel } from '#federation/wire/generated/tributary.ts'

import { CountThrottle } from './count-throttle.ts'

const served = (version: number, total: number): ServedModel => ({
  namespace: 'city',
  name: 'traffic',
  version,
  digest: `sha256:${version}`,
  failureReason: '',
  failureMessage: '',
  failedVersion: 0,
  details: {
    counts: [{ version, metric: 'errorRate', bad: 0, total }],
    heldSinceUnixMs: 0,
    preparedVersion: 0,
    floorUnixMs: total,
  },
})

it('refreshes inference counts once a minute or on a version change, but never delays other fields', () => {
  let now = 0
  const counts = new CountThrottle(
    () => 0.5,
    () => now,
  )
  const report = (model: ServedModel) => counts.apply([model]).map(({ details }) => details)
  const details = (total: number, at: number, version = 1) => [
    { ...served(version, total).details, floorUnixMs: at },
  ]
  expect(report(served(1, 10))).toEqual(details(10, 10))
  now = 59_999
  expect(report(served(1, 20))).toEqual(details(10, 20))
  now = 60_000
  expect(report(served(1, 30))).toEqual(details(30, 30))
  expect(report(served(2, 1))).toEqual(details(1, 1, 2))
  expect(report(served(2, 2))).toEqual(details(1, 2, 2))
})

it("leaves an older server's report unchanged, because it has no details", () => {
  const { details: _, ...older } = served(1, 0)
  expect(new CountThrottle(() => 0).apply([older])).toEqual([older])
})
