// Runs `tributary run` as a process and checks its output, exit status and cleanup.
import { execFile } from 'node:child_process'
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { getRunsDir, readRuns } from '#local/runs/store.ts'
import { int } from '#training/graph/graph.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'
import { writeCampaign } from '../testing/campaign-folder.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'
import { predict } from '../testing/predict.ts'

/** 127.0.0.1 in the notation of /proc/net/tcp. */
const LOOPBACK = '0100007F'

let folder: string
let run: ProcessGroup | undefined
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
})
afterEach(() => {
  run?.killAll()
  rmSync(folder, { recursive: true })
})

const start = (...flags: string[]): ProcessGroup =>
  (run = new ProcessGroup([CLI_PROGRAM, 'run', join(folder, 'campaign'), ...flags], folder, {
    // A relative path must work too, although pods start in other directories.
    TMPDIR: '.',
  }))

const readKept = async () => (await readRuns(join(folder, 'campaign'))).sources

describe('tributary run', () => {
  it('trains a campaign, queries every agent and saves the results to --out', async () => {
    writeCampaign(join(folder, 'campaign'))
    appendFileSync(join(folder, 'campaign/data/a/rows.csv'), '\n0.1,0.2,0.3,0.4,,\n')
    appendFileSync(join(folder, 'campaign/test.csv'), '\n0.1\n')
    const addresses = start('--out=kept').watchAddresses()
    expect(await run?.ended, run?.errors).toBe(0)
    expect(run?.output).toMatch(/\nforecast\s+Completed\s+2\/2\s+2\/2\s+\S+\s+v2\n/)
    expect(run?.output).toMatch(/\nforecast\s+v2\s+Ready\s+2\/2 /)
    expect(run?.output).toContain('\n  a, b: version 2, ')
    expect(run?.output).not.toMatch(/NotConnected|PodPending|not saved/)
    expect(run?.output.split('\n').at(-2)).toBe(`  tributary dashboard --folder ${join(folder, 'campaign')}`)
    expect(readdirSync(join(folder, 'kept')).sort()).toEqual([
      'forecast.manifest.json',
      'forecast.onnx',
      'forecast.status.json',
      'objects.yaml',
      'signing-key.pem',
    ])
    expect(run?.output).toContain(
      '\nSaved to kept: objects.yaml, signing-key.pem, forecast.onnx, forecast.manifest.json, forecast.status.json\n',
    )
    expect(run?.output).toMatch(/\nAlone, .* same test rows:\n {2}a: meanAbsoluteError \d/)
    expect(run?.output).toMatch(/\nVerdict of forecast:\n.*ederat.*\n.* on the test set:\nnode .*\na +8 /)
    const objects = readFileSync(join(folder, 'kept/objects.yaml'), 'utf8')
    expect(objects).toContain('kind: FederatedRound\n')
    expect(objects).toContain('\n  outcome: Completed\n')
    const readTime = (pattern: RegExp): number => Date.parse(pattern.exec(objects)?.[1] ?? '')
    expect(readTime(/\n {2}name: agent-a\n[^]*?creationTimestamp: (\S+)/)).toBeGreaterThanOrEqual(
      readTime(/ completedAt: (\S+)/),
    )
    expect(objects).toMatch(/ data:\s+nodes: 2\s+rows: 82\s+samples: 82\s+skipped:\s+missingLabel: 1\n/)
    expect(run?.output).toContain('\nwarning: test.csv: 30 samples; skipped: brokenLine 1\n')
    expect(run?.output).toContain('\nwarning: a: 2.4 % of the data is dropped: missingLabel 1\n')
    expect(run?.alive()).toEqual([])
    expect([...addresses]).toEqual([LOOPBACK])
    expect(await readKept()).toMatchObject([
      { record: { spec: { outcome: 'Completed', roundCounts: { kept: 2 } } }, verdict: { isStorable: true } },
    ])
    const stored = readFileSync(join(getRunsDir(join(folder, 'campaign')), '1/campaigns.json'), 'utf8')
    // Keys, tokens, certificates and weights would be long words. Monday is a cell of node b.
    expect(stored.replaceAll(/"id":"FederatedRound\/[^"]*"/g, '')).not.toMatch(/[\w+/]{40}|Monday/)
    const cells = readFileSync(join(folder, 'campaign/data/a/rows.csv'), 'utf8').match(/\d\.\d{4,}/g) ?? []
    expect(cells.length).toBeGreaterThan(0)
    const numbers = new Set(stored.match(/\d+\.\d+/g))
    expect(cells.filter((cell) => numbers.has(cell))).toEqual([])
  })

  it('shows one progress line on a terminal, then the verdict on the held-out rows and the next step', async () => {
    writeCampaign(join(folder, 'campaign'), { evaluation: { holdoutFraction: 0.5, split: 'Random' } })
    rmSync(join(folder, 'campaign/test.csv'))
    appendFileSync(join(folder, 'campaign/data/a/rows.csv'), '\n0.1,0.2,0.3,0.4,,\n')
    const command = `stty cols 80; TERM=xterm ${formatCommand([process.execPath, CLI_PROGRAM])} run campaign --out=kept`
    const { stdout } = await promisify(execFile)('script', ['-qec', command, '/dev/null'], { cwd: folder })
    const rows = stdout
      .trimEnd()
      .split('\r\n')
      .map((row) => row.split('\r\u001B[K'))
    expect(rows.filter((row) => row.length > 1)).toEqual([rows[2]])
    expect(rows[2]).toContainEqual(expect.stringMatching(/^forecast: \w+, round \d\/2/))
    const lines = rows.slice(2).map((row) => row.at(-1) ?? '')
    expect(lines.length).toBeLessThanOrEqual(25)
    expect(lines.filter(({ length }) => length > 80)).toEqual([])
    expect(lines[0]).toMatch(/^(Federating|The federated model) /)
    expect(lines).toContain('warning: a: 2.4 % of the data is dropped: missingLabel 1')
    expect(lines.slice(-2)).toEqual(['Next, see the curves with:', '  tributary dashboard --folder campaign'])
    const status = JSON.parse(
      readFileSync(join(folder, 'kept/forecast.status.json'), 'utf8'),
    ) as FederatedRoundStatus
    const [, samples, ...scores] = lines.find((line) => line.startsWith('overall'))?.split(/ +/) ?? []
    const [baseline, first, , federated] = scores.map(Number)
    const read = (result?: { metrics: Record<string, number> }): unknown =>
      expect.closeTo(result?.metrics['rootMeanSquaredError'] ?? NaN, 2)
    expect([Number(samples), first, federated]).toEqual([
      40,
      ...[status.initial, status.evaluation].map(read),
    ])
    // No constant beats the mean of the held-out labels themselves, which the status uses.
    expect(baseline).toBeGreaterThan(
      (status.evaluation?.baseline?.metrics['rootMeanSquaredError'] ?? NaN) + 0.0005,
    )
  })

  it('keeps the reason why a node never trained, but none of its cells', async () => {
    writeCampaign(join(folder, 'campaign'), { rounds: 1, completion: { minUpdates: 1 } })
    writeFileSync(
      join(folder, 'campaign/data/b/rows.csv'),
      `a,b,c,d,target,other\n${'Canary,0,0,0,0,0\n'.repeat(20)}`,
    )
    expect(await start('--skip-alone').ended, run?.errors).toBe(0)
    const findings = (await readKept()).flatMap((source) => source.run?.findings ?? [])
    expect(findings.flatMap(({ nodes }) => nodes)).toMatchObject([
      { reason: 'DatasetUnreadable', nodes: ['b'] },
    ])
    expect(JSON.stringify(findings)).not.toContain('Canary')
  })

  it('names TMPDIR if that directory is missing', async () => {
    run = new ProcessGroup([CLI_PROGRAM, 'run', 'campaign'], folder, { TMPDIR: join(folder, 'missing') })
    expect(await run.ended).toBe(1)
    expect(run.errors).toMatch(
      /^tributary: ENOENT: .*missing.*; set TMPDIR to a directory that you can write to\n$/,
    )
  })

  it('keeps serving with --serve until SIGINT', async () => {
    writeCampaign(join(folder, 'campaign'), { rounds: 1 })
    rmSync(join(folder, 'campaign/test.csv'))
    const rows = ['1.125,0,0,0,0,0', ...Array<string>(9).fill('2,0,0,0,0,0')]
    writeFileSync(join(folder, 'campaign/data/a/rows.csv'), `a,b,c,d,target,other\n${rows.join('\n')}\n`)
    const { ended } = start('--serve', '--skip-alone')
    await expect.poll(() => run?.output).toMatch(/\n {2}b: http:\S+\n$/)
    expect(run?.output).toContain('  a, b: version 2, ready\n')
    expect(run?.output).toContain('\nThe model was not saved; to save it, run again with --out DIR.\n')
    expect(run?.output).toContain('\nwarning: a: line 2 has a number like 1.234')
    const address = /a: (http:\S+)/.exec(run?.output ?? '')?.[1] ?? ''
    expect(address).toMatch(/\/v2\/models\/default\.forecast$/)
    expect(await (await fetch(address)).json()).toMatchObject({ versions: ['2'] })
    run?.kill('SIGINT')
    expect(await ended).toBe(130)
    expect(run?.output).not.toContain('Nothing was saved')
  })

  it('serves an untrainable model from a folder that has no campaign or data', async () => {
    writeCampaign(join(folder, 'campaign'))
    for (const name of ['data', 'manifests/FederatedRound.json', 'manifests/DeviceProfile.json'])
      rmSync(join(folder, 'campaign', name), { recursive: true })
    const nodes = [node('ArgMax', ['x'], 'y', { axis: int(1) })]
    writeFileSync(join(folder, 'campaign/model.onnx'), modelBytes({ inputs: [x('batch', 4)], nodes }))
    const { ended } = start('--serve')
    await expect.poll(() => run?.output).toMatch(/\n {2}device-1: http:\S+\n$/)
    const address = /device-1: (http:\S+)/.exec(run?.output ?? '')?.[1] ?? ''
    expect(run?.output).not.toContain('ROUND')
    const [agent = '', model = ''] = address.split('/v2/models/')
    expect(await predict(agent, model, [[0, 9, 0, 0]])).toEqual({ modelVersion: '1', rows: [[1]] })
    run?.kill('SIGINT')
    expect(await ended).toBe(130)
  })

  it("ends the output of a failed campaign with each node's failure reason", async () => {
    const training = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD', learningRate: 1000 } }
    // With a quorum of 2, the first failure would close the round, and the slower node would only be late.
    const completion = { minUpdates: 1, deadlineSeconds: 60 }
    writeCampaign(join(folder, 'campaign'), { completion, training: { ...training, batchSize: 1 } })
    const { ended } = start('--out=kept')
    expect(await ended, run?.errors).toBe(1)
    expect(run?.output).toContain('\nNo model was saved for EdgeModel forecast: ')
    expect(readdirSync(join(folder, 'kept'))).not.toContain('forecast.onnx')
    expect(run?.output).toMatch(/QuorumNotReached.* after 1 attempt.*learningRate is 1000: try a tenth/)
    expect(run?.output.trimEnd()).toMatch(/\na: TrainingDiverged: .*\nb: TrainingDiverged: .*$/)
    const why = new ProcessGroup([CLI_PROGRAM, 'why', '--folder=campaign', '--fail-on=critical'], folder)
    expect(await why.ended, why.errors).toBe(3)
    expect(why.output).toMatch(/^fr\/forecast: Failed .*TrainingDiverged on .*run the folder again/s)
    expect(why.output).not.toMatch(/kubectl|agent/i)
    expect(run?.alive()).toEqual([])
  })

  it.each([
    { spec: { rounds: 0 }, says: 'spec.rounds: Invalid value: 0' },
    { spec: { suspend: true }, says: 'spec.suspend: true would prevent training' },
  ])('exits with 2 and starts nothing if the spec is invalid: $spec', async ({ spec, says }) => {
    writeCampaign(join(folder, 'campaign'), spec)
    const { ended } = start()
    expect(await ended).toBe(2)
    expect(run?.errors).toContain(`FederatedRound "forecast": ${says}`)
    expect(run?.output).toBe('')
  })

  it.each([
    { signal: 'SIGINT' as const, status: 130 },
    { signal: 'SIGKILL' as const, status: 'SIGKILL' },
  ])('leaves no process running after $signal', async ({ signal, status }) => {
    writeCampaign(join(folder, 'campaign'), { rounds: 100_000 })
    const { ended } = start()
    await expect.poll(() => run?.output).toMatch(/Training\s+\d+\/100000\s+\d\/2/)
    run?.kill(signal)
    expect(await ended).toBe(status)
    expect(run?.output.includes('Nothing was saved')).toBe(signal === 'SIGINT')
    expect(run?.errors.includes('progress, without a model, is kept as run 1')).toBe(signal === 'SIGINT')
    expect((await readKept()).map(({ record }) => record?.spec.reason)).toEqual(
      signal === 'SIGINT' ? ['Interrupted'] : [],
    )
    await expect.poll(() => run?.alive()).toEqual([])
  })
})
