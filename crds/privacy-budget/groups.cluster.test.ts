// Tests that the API server rejects edits to what a budget or campaign protects, such as patients instead of rows.
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { captureRejection, createKubectl } from '../testing/cluster.ts'
import { budget, groupBy, round } from '../testing/groups.ts'
import { shareApiServer } from '../testing/shared-api-server.ts'

let server: ApiServer

beforeAll(async () => {
  server = await shareApiServer()
})

afterAll(() => server.stop())

/** Applies a manifest, and returns the API server's error message if it is rejected. */
const apply = (manifest: object) =>
  captureRejection(createKubectl(server)(['apply', '--filename=-'], manifest))

it('keeps the groups of a budget, and rejects an account about another unit', async () => {
  expect(await apply(budget({ groupBy: undefined }))).toContain('needs the columns')
  expect(await apply(budget({ protects: 'Rows' }))).toContain('groupBy needs protects: Groups')
  expect(await apply(budget())).toBeUndefined()
  expect(await apply(budget({ groupBy: ['visit'] }))).toContain('groupBy cannot be changed')
  const account = { formatVersion: 3, revision: 1, groupBy, entries: [] }
  expect(await apply({ ...budget(), account: { ...account, formatVersion: 1 } })).toContain('another unit')
  expect(await apply({ ...budget(), account })).toBeUndefined()
  // A budget that is created again keeps its account, even if a rollback dropped the columns from it.
  expect(await apply({ ...budget({}, 'again'), account: { ...account, groupBy: undefined } })).toBeUndefined()
  for (const spec of [{ groupBy: ['visit'] }, { protects: 'Rows', groupBy: undefined }])
    expect(await apply({ ...budget(spec, 'copy'), account })).toContain('another unit')
})

it('lets no campaign for rows become one for groups', async () => {
  expect(await apply(round({ samplingRate: 0.1 }))).toBeUndefined()
  expect(await apply(round({ samplingRate: 0.1, groupBy }))).toContain('privacy cannot be changed')
})
