import { expect, it, vi } from 'vitest'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { prepareRollback } from './rollback.ts'
import type { FleetNode } from './planner/step-nodes.ts'

it('re-signs the stable version when a node rolls back a second time', async () => {
  const versions = [100, 200, 300].map(
    (createdMs, index) => ({ version: index + 1, createdMs }) as VersionRecord,
  )
  const before = { version: 1, nodes: ['a'] }
  const renew = vi.fn(async () => Promise.resolve())
  // A 0.1.0 agent does not report the signing time of its version.
  const input = {
    stable: 1,
    versions,
    nodes: [{ name: 'a', version: 3 } as FleetNode],
    getSignedAtMs: () => 0,
    renew,
  }
  expect(await prepareRollback(before, input)).toBe(before)
  expect(renew.mock.calls).toEqual([[versions[0], 300]])
})
