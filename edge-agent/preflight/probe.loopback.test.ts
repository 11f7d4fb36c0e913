import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createFolder } from '#data-readers/folders/testing/folder.ts'
import { PreflightResult } from '#federation/wire/reports/preflight.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'
import { runProbe } from './probe.ts'

const HOUR_MS = 3_600_000

async function probe(change: (hub: TestHub) => unknown, now = () => Date.now()): Promise<PreflightResult> {
  const hub = await TestHub.start()
  const dir = createFolder({ 'rows.csv': 'x,y\n1,0\n' })
  onTestFinished(() => hub.close())
  await change(hub)
  const terminationLog = join(dir, 'result')
  const flags = { dataFolder: dir, workFolder: dir, terminationLog, tokenFile: '', handoverFolder: '' }
  const dataset = JSON.stringify({ path: join(dir, 'rows.csv'), labelColumns: ['y'] })
  await runProbe(flags, { hub: hub.endpoint, dataset, request: '{"depth":"Samples"}', now })
  return PreflightResult.parse(JSON.parse(await readFile(terminationLog, 'utf8')))
}

async function trustAnother(hub: TestHub): Promise<void> {
  hub.endpoint = { ...hub.endpoint, authority: (await testCertificate()).authority }
}

it.each([
  ['Reached', () => undefined],
  ['Rejected', (hub: TestHub) => hub.faults.push({ status: 401 })],
  ['Unreachable', (hub: TestHub) => hub.close()],
  ['Untrusted', trustAnother],
])('reports the hub as %s, and still checks the data', async (hub, change) => {
  expect(await probe(change)).toMatchObject({ hub, access: 'Readable', fits: true })
})

it("compares the node's clock with the hub's", async () => {
  const { skewSeconds = 0 } = await probe(
    () => undefined,
    () => Date.now() - HOUR_MS,
  )
  expect(Math.round(skewSeconds / 3600)).toBe(-1)
})
