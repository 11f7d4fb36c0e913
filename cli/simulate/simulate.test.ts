// Runs `tributary simulate` as a process and checks its output, files and exit status.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { sum } from '#util/sum.ts'
import { readRuns } from '#local/runs/store.ts'
import { writeTestFolder } from '#simulation/testing/folder.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

const FLEET = 'devices: 6'
/** The header of 0.3.0. Scripts read columns by position, so append new columns and never change this. */
const RELEASED_COLUMNS =
  'campaign,round,accuracy,loss,test accuracy,test balancedAccuracy,test loss,test macroF1,' +
  'seconds,sentBytes,fetchedBytes,updates,late,dropped,parameters,trainingLoss'

let folder: string
let tool: ProcessGroup | undefined
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
})
afterEach(() => {
  tool?.killAll()
  rmSync(folder, { recursive: true })
})

const start = (...flags: string[]): ProcessGroup =>
  (tool = new ProcessGroup([CLI_PROGRAM, 'simulate', folder, ...flags], folder))

describe('tributary simulate', () => {
  it('compares campaigns and writes the --csv, --plot and --out files', async () => {
    const scaffold = { aggregation: { strategy: { type: 'Scaffold' } } }
    const aggregation = { clipping: { type: 'Fixed', fixed: { maximumNorm: 0.05 } } }
    const privacy = { guarantee: { type: 'Nodes', epsilon: 8, delta: 1e-5, maxRounds: 3 } }
    const rounds = { average: {}, noised: { aggregation, privacy }, scaffold }
    writeTestFolder(folder, { rounds, data: { a: 30, b: 30 }, test: 30, fleet: FLEET })
    const addresses = start(
      `--csv=${join(folder, 'rounds.csv')}`,
      `--plot=${join(folder, 'rounds.svg')}`,
      '--out=out',
      '--skip-alone',
    ).watchAddresses()
    expect(await tool?.ended, tool?.errors).toBe(0)
    expect(tool?.output).toMatch(/^Simulating average, noised, scaffold on 6 virtual devices\n/)
    expect(tool?.output).toMatch(
      /\ntest accuracy after round +average +noised +scaffold\n1( +[01]\.\d{3}){3}\n/,
    )
    const [header, ...rows] = readFileSync(join(folder, 'rounds.csv'), 'utf8').trim().split('\n')
    expect(header).toBe(`${RELEASED_COLUMNS},metricError,notice,coveredNodes,eligibleNodes`)
    expect(rows.map((row) => /,\d+\.\d+,[^,]*no privacy guarantee,4,6$/.test(row))).toEqual(
      [false, true, false].flatMap((has) => [has, has, has]),
    )
    expect(readFileSync(join(folder, 'rounds.svg'), 'utf8')).toMatch(/^<svg [^]*no privacy guarantee/)
    const listFiles = (name: string) => ['onnx', 'status.json', 'test.json'].map((type) => `${name}.${type}`)
    const saved = globSync('*', { cwd: join(folder, 'out') }).sort()
    expect(saved).toEqual(Object.keys(rounds).flatMap(listFiles))
    const hasNotice = (name: string) =>
      readFileSync(join(folder, 'out', name)).includes('no privacy guarantee')
    expect(saved.filter(hasNotice)).toEqual(listFiles('noised'))
    expect([...addresses]).toEqual([])
    const { sources } = await readRuns(folder)
    expect(sources.map(({ run }) => run?.notice !== undefined)).toEqual([false, true, false])
    const released = sources[1]?.record?.spec.rounds ?? []
    expect(released.map(({ metrics, spread }) => [Object.keys(metrics), spread])).toEqual(
      [1, 2, 3].map(() => [['accuracy'], undefined]),
    )
  })

  it.each([
    [{}, { notCompared: 'Private', nodes: [] }],
    [{ test: 30 }, { scoredOn: 'TestSet', nodes: [{ name: 'a' }, { name: 'b' }] }],
  ])('keeps the scores of nodes under privacy only from a test set: %j', async (testSet, verdict) => {
    const aggregation = { clipping: { type: 'Fixed', fixed: { maximumNorm: 0.05 } } }
    const privacy = { guarantee: { type: 'Nodes', epsilon: 8, delta: 1e-5, maxRounds: 1 } }
    const rounds = { noised: { rounds: 1, aggregation, privacy } }
    writeTestFolder(folder, { rounds, data: { a: 100, b: 100 }, ...testSet })
    expect(await start('--out=out').ended, tool?.errors).toBe(0)
    expect(tool?.output).toMatch(/\nnode +samples .* alone /)
    const { sources } = await readRuns(folder)
    expect(sources).toMatchObject([{ verdict }])
    expect(tool?.errors).toContain('noised-plain is not kept')
    const readFigures = (file: string) =>
      new Set(readFileSync(join(folder, file), 'utf8').match(/\d\.\d{4,}/g))
    const exact = readFigures('out/noised-plain.status.json').difference(
      readFigures('out/noised.status.json'),
    )
    expect(exact.size).toBeGreaterThan(5)
    expect([...readFigures('.tributary/runs/1/campaigns.json').intersection(exact)]).toEqual([])
  })

  it('repeats a campaign with --seeds, and keeps all of them in one run', async () => {
    const wear = { evaluation: { split: 'Random', metrics: ['auc'], holdoutFraction: 0.5 }, rounds: 1 }
    writeTestFolder(folder, { rounds: { wear }, data: { a: 60, b: 60 }, test: 50 })
    start('--seeds=3')
    expect(await tool?.ended, tool?.errors).toBe(0)
    expect(tool?.output).toMatch(/as\sthe\smean\sof\s3\sseeds[^]*\nNo model was saved.* --out /)
    const { sources } = await readRuns(folder)
    const seeds = sources.map(({ record }) => [
      record?.spec.campaign.name,
      record?.spec.campaign.spec.training?.seed,
    ])
    expect(seeds.toSorted()).toEqual([
      ['wear', 5],
      ['wear-seed-6', 6],
      ['wear-seed-7', 7],
    ])
    const scores = sources.map(({ verdict }) => verdict?.nodes[0]?.own?.federated ?? NaN)
    expect(new Set(scores).size).toBeGreaterThan(1)
    expect(sources.at(-1)?.verdict?.seeds?.nodes[0]?.own?.federated).toBeCloseTo(sum(scores) / 3, 9)
  })

  it('exits with 1 when a campaign fails, and ends its output with the reason', async () => {
    const completion = { minUpdates: 2, deadlineSeconds: 5, maxAttempts: 1 }
    writeTestFolder(folder, {
      rounds: { short: { completion, participants: { profiles: ['gateway'] } } },
      data: { a: 30, b: 1 },
    })
    expect(await start().ended).toBe(1)
    expect(tool?.output).toContain('QuorumNotReached')
    expect(tool?.output).toMatch(/\.json:1: FederatedRound "short": .* 1 of 2 nodes can use their data/)
    expect(tool?.output.trimEnd().split('\n').at(-1)).toMatch(/^b: DatasetMismatch: /)
  })

  it('warns about skipped rows and about a device whose data is rejected', async () => {
    const completion = { minUpdates: 1, deadlineSeconds: 5 }
    const participants = { profiles: ['gateway'] }
    writeTestFolder(folder, {
      rounds: { short: { rounds: 1, completion, participants } },
      data: { a: 30, b: 30 },
    })
    const getDataFile = (device: string): string => globSync(join(folder, 'data', device, '*'))[0] ?? ''
    appendFileSync(getDataFile('a'), '\n1\n')
    writeFileSync(getDataFile('b'), 'something,else\n1,2\n')
    expect(await start().ended, tool?.errors).toBe(0)
    expect(tool?.output).toMatch(/\nVerdict of short:\n.*only one node trained/)
    expect(tool?.output).toMatch(/\nwarning: \S+: 30 samples; skipped: brokenLine 1\n/)
    expect(tool?.output).toContain('\n  warning: b: left out: DatasetMismatch: ')
    const [kept] = (await readRuns(folder)).sources
    expect(kept?.run?.findings.at(-1)?.detail).toContain('the nodes skipped: brokenLine 1')
    expect(kept?.run?.findings).toContainEqual(
      expect.objectContaining({
        reason: 'DatasetMismatch',
        nodes: [expect.objectContaining({ nodes: ['b'] })],
      }),
    )
  })

  it('finishes its work after a reader has closed the pipe', async () => {
    writeTestFolder(folder, { rounds: { short: { rounds: 1 } }, data: { a: 9, b: 9 }, fleet: 'devices: 4' })
    const args = [CLI_PROGRAM, 'simulate', '.', '--skip-alone', '--csv=rounds.out']
    const child = spawn(process.execPath, args, { cwd: folder, stdio: ['ignore', 'pipe', 'ignore'] })
    child.stdout.destroy()
    expect(await once(child, 'exit')).toEqual([0, null])
    expect(readFileSync(join(folder, 'rounds.out'), 'utf8')).toContain('\nshort,')
  })

  it('exits with 2 and starts nothing if fleet.yaml is invalid', async () => {
    writeTestFolder(folder, { rounds: { average: {} }, data: 60, fleet: 'devices: none' })
    expect(await start().ended).toBe(2)
    expect(tool?.errors).toBe('fleet.yaml: devices is "none"; expected an integer from 1 to 10000\n')
    expect(tool?.output).toBe('')
  })

  it('exits with 130 on SIGINT and leaves no process running', async () => {
    writeTestFolder(folder, {
      rounds: { endless: { rounds: 100_000 } },
      data: { a: 9, b: 9, c: 9 },
      fleet: FLEET,
    })
    const { ended } = start('--seeds=2')
    await expect.poll(() => tool?.output).toContain('endless')
    tool?.kill('SIGINT')
    expect(await ended).toBe(130)
    expect(tool?.alive()).toEqual([])
  })
})
