import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { prepareSimulation } from './prepare.ts'
import { formatResultsCsv, formatResultsTable } from './report/report.ts'
import type { RunResult } from './engine/engine.ts'
import { simulate } from './simulate.ts'
import { startCompiler } from './testing/compiler-cache.ts'
import { writeTestFolder } from './testing/folder.ts'
import { THREAD_ENTRY } from './testing/entry.ts'

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tributary-simulation-'))
})
afterEach(() => rm(folder, { recursive: true }))

async function runSimulation(threads: number): Promise<RunResult[]> {
  return simulate(await prepareSimulation(folder), {
    pool: { entry: THREAD_ENTRY, threads },
    startCompiler,
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    signal: new AbortController().signal,
  })
}

describe('simulate', () => {
  it('produces the same table and digests with any number of threads', async () => {
    writeTestFolder(folder, {
      rounds: {
        average: {},
        buffered: { aggregation: { strategy: { type: 'FedBuff', fedBuff: { bufferSize: 2 } } } },
      },
      data: 200,
      test: 30,
      fleet:
        'devices: 12\ndata: { file: samples.csv, split: { type: Dirichlet, alpha: 1 } }\n' +
        'secondsPerStep: { median: 1, spread: 8 }\noffline: { share: 0.2, seconds: 9 }',
    })
    const first = await runSimulation(1)
    expect(first.map(({ name, round }) => [name, round.status?.phase])).toEqual([
      ['average', 'Completed'],
      ['buffered', 'Completed'],
    ])
    expect(first.map(({ rounds }) => rounds.length)).toEqual([3, 3])
    expect(first[1]?.rounds.at(-1)?.late).toBeGreaterThan(0)
    expect(formatResultsTable(first)).toMatch(/^test accuracy after round/)
    // Accuracy is a multiple of 1/30, which shows that all 30 test rows were evaluated.
    for (const { test } of first.flatMap(({ rounds }) => rounds)) {
      const correct = 30 * (test?.['accuracy'] ?? NaN)
      expect(correct).toBeCloseTo(Math.round(correct), 3)
    }
    for (const threads of [2, 3]) {
      const again = await runSimulation(threads)
      expect(formatResultsTable(again)).toBe(formatResultsTable(first))
      expect(formatResultsCsv(again)).toBe(formatResultsCsv(first))
    }
  })

  it("produces identical results when a device's file uses another CSV dialect", async () => {
    const inputs = [{ columns: [{ name: 'a' }, { name: 'b' }, { name: 'c' }] }]
    writeTestFolder(folder, { rounds: { average: {} }, data: { one: 40, two: 40, three: 40 }, inputs })
    const before = formatResultsTable(await runSimulation(2))
    const file = join(folder, 'data/two/samples.csv')
    const rows = (await readFile(file, 'utf8')).split('\n')
    const otherwise = rows.map((row) =>
      row.replaceAll('.', '|').split(',').toReversed().join(';').replaceAll('|', ','),
    )
    await writeFile(file, Buffer.from(`\uFEFF${otherwise.join('\r\n')}`, 'utf16le'))
    expect(formatResultsTable(await runSimulation(2))).toBe(before)
  })

  it('closes rounds without offline devices, unless the campaign waits for them', async () => {
    const campaign = (completion: object) => ({
      participants: { profiles: ['gateway'] },
      completion: { minUpdates: 2, deadlineSeconds: 3600, ...completion },
    })
    writeTestFolder(folder, {
      rounds: { limited: campaign({}), waiting: campaign({ offlineSeconds: 604800 }) },
      data: 200,
      fleet:
        'devices: 6\ndata: { file: samples.csv }\nsecondsPerStep: { median: 20 }\noffline: { share: 0.25, seconds: 600 }',
    })
    const [limited, waiting] = (await runSimulation(1)).map(({ rounds }) => rounds)
    expect(waiting?.map(({ updates, wanted }) => wanted - updates)).toEqual([0, 0, 0])
    expect(limited?.some(({ updates, wanted }) => updates < wanted)).toBe(true)
    expect(limited?.[2]?.seconds).toBeLessThan(waiting?.[2]?.seconds ?? 0)
  })

  it('reports why a campaign failed and continues with the next one', async () => {
    writeTestFolder(folder, {
      rounds: { a: { completion: { minUpdates: 3, deadlineSeconds: 5, maxAttempts: 1 } }, b: {} },
      data: { one: 9, two: 9, three: 1 },
    })
    const [failed, completed] = await runSimulation(1)
    expect(failed?.round.status?.phase).toBe('Failed')
    expect(failed?.round.status?.conditions?.find(({ type }) => type === 'Failed')?.message).toMatch(
      /round 1 received 0 of 3 required updates.*three DatasetMismatch: .*holding out 1 of its 1 rows leaves none/,
    )
    expect(completed?.round.status?.phase).toBe('Completed')
  })

  it('rejects suspended campaigns and zones', async () => {
    const hierarchy = { type: 'Zones', zones: { nodeLabel: 'site' } }
    writeTestFolder(folder, { rounds: { a: { suspend: true }, b: { hierarchy } }, data: { one: 9 } })
    await expect(prepareSimulation(folder)).rejects.toThrow(
      /FederatedRound "a": spec.suspend: true.*\n.*"b": spec.hierarchy.type: Zones cannot be simulated/,
    )
  })
})
