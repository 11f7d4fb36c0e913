// Checks that data leaves the node only through updates. Even with a malformed data file, no cell, column name or path
// may appear in messages to the hub, in request headers or in the pod's log.
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

import * as fc from 'fast-check'
import { pino } from 'pino'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'

import { LOCAL, ScriptedCampaign, rowsAsCsv } from '../testing/scripted-campaign.ts'
import { ENTRY } from '../testing/edge-process.ts'
import { runTraining } from './trainer.ts'

/** This marker appears in every cell. It is exactly representable as float32. */
const MARKER = '7319046'

const cell = fc.constantFrom(
  MARKER,
  `-${MARKER}`,
  `0.${MARKER}`,
  `${MARKER}e3`,
  `name ${MARKER}`,
  `"${MARKER}"`,
  `"${MARKER}`,
  `Zoë ${MARKER}`,
  `${MARKER}${'0'.repeat(5000)}`,
)
const header = fc.constantFrom(
  '',
  'a,b,target,c,d,other',
  `a,b,target,c,${MARKER},other`,
  `${MARKER},${MARKER},target,c,d,other`,
  `a,b,${MARKER},c,d`,
  `Station ${MARKER}`,
)
const encodings = {
  plain: (text: string) => Buffer.from(text),
  utf16: (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  latin1: (text: string) => Buffer.from(text, 'latin1'),
  compressed: (text: string) => gzipSync(text),
  compressedInPart: (text: string) => gzipSync(text).subarray(0, -9),
}
const file = fc
  .record({
    header,
    rows: fc.array(fc.array(cell, { minLength: 5, maxLength: 7 }), { minLength: 1, maxLength: 4 }),
    separator: fc.constantFrom(',', ';'),
    lineEnd: fc.constantFrom('\n', '\r\n', '\r'),
    encoding: fc.constantFrom(...Object.values(encodings)),
  })
  .map(({ header: first, rows, separator, lineEnd, encoding }) =>
    encoding([first, ...rows.map((cells) => cells.join(separator))].join(lineEnd)),
  )

describe.each(['rows.csv', 'rows.csv.gz'])('a training pod whose data set is %s', (name) => {
  let campaign: ScriptedCampaign
  let folder: string
  let path: string
  let pod: Promise<unknown>
  const log: string[] = []
  const stop = new AbortController()

  beforeAll(async () => {
    campaign = await ScriptedCampaign.start()
    folder = await mkdtemp(join(tmpdir(), 'privacy-'))
    path = join(folder, name)
    pod = runTraining({
      hub: campaign.hub.endpoint,
      campaign: 'f0000000-0000-4000-8000-00000000000b',
      node: 'edge-a',
      dataset: JSON.stringify({ path, labelColumns: ['target', 'other'] }),
      dataFolder: folder,
      workFolder: join(folder, 'work'),
      threadEntry: ENTRY,
      shardEntry: ENTRY,
      softwareVersion: '1.2.3',
      log: pino({ level: 'trace' }, { write: (line: string) => log.push(line) }),
      random: () => 0,
      signal: stop.signal,
    })
    pod.catch(() => undefined)
  })
  afterAll(async () => {
    stop.abort(new Error('the test is over'))
    await Promise.allSettled([pod])
    campaign.hub.close()
    await rm(folder, { recursive: true })
  })

  let round = 0
  /** Runs a round and returns everything that the pod sent or logged. */
  async function train(): Promise<string> {
    round += 1
    campaign.messages.length = 0
    log.length = 0
    // A new seed changes the split, which forces the file to be reread.
    campaign.assignTraining({ round, training: { ...LOCAL, seed: round } })
    const isOver = () => log.some((line) => /"msg":"work (done|failed)"/.test(line))
    await vi.waitUntil(
      () => isOver() && (campaign.received('failure').length > 0 || campaign.hub.uploads.size > 0),
      {
        interval: 2,
        timeout: 120_000,
      },
    )
    const headers = [...campaign.hub.uploads.values()].map((upload) => upload.headers)
    campaign.hub.uploads.clear()
    return JSON.stringify([campaign.messages, campaign.hub.requests, headers, log])
  }

  it('never reveals the contents of a malformed file', async () => {
    await fc.assert(
      fc.property(file, async (content) => {
        await writeFile(path, content)
        expect(await train()).not.toContain(MARKER)
      }),
      { numRuns: 40, seed: 18 },
    )
  })

  it('never reveals the target of a broken symbolic link', async () => {
    await rm(path)
    await symlink(join('/', MARKER, 'none.csv'), path)
    const output = await train()
    expect(output).toContain('ENOENT: no such file or directory')
    expect(output).not.toContain(MARKER)
  })

  it('trains once the file is valid', async () => {
    await rm(path)
    await writeFile(path, name.endsWith('.gz') ? gzipSync(rowsAsCsv(40)) : rowsAsCsv(40))
    await train()
    expect(campaign.received('failure')).toEqual([])
  })
})
