// Runs `init`, `simulate` and `predict` as processes, and checks that the saved model is what the output says.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { readRuns } from '#local/runs/store.ts'
import { sum, sumBy } from '#util/sum.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'
import { generateRows, type Job, noise, toCsv } from '../testing/job-folder.ts'
import { ProcessGroup } from '../testing/process-group.ts'

let dir: string
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'tributary-test-'))
})
afterEach(() => rmSync(dir, { recursive: true }))

async function run(command: string, status = 0): Promise<string> {
  const tool = new ProcessGroup([CLI_PROGRAM, ...command.split(' ')], dir)
  expect(await tool.ended, tool.errors).toBe(status)
  return tool.output + tool.errors
}

async function init(row: Job['row'], length: number, flags: string): Promise<void> {
  for (const [at, name] of ['a', 'b', 'c', 'test'].entries())
    writeFileSync(join(dir, `${name}.csv`), toCsv(generateRows(row, at * length, length)))
  await run(`init f --data a.csv b.csv c.csv --test test.csv --label y ${flags}`.trim())
}

function editCampaign(from: string | RegExp, to: string): void {
  const path = join(dir, 'f/manifests/federated-round.yaml')
  writeFileSync(path, readFileSync(path, 'utf8').replace(from, to))
}

async function predict(): Promise<{ notes: string; rows: string[][] }> {
  const notes = await run('predict out/f.onnx test.csv --folder f --keep y --out p.csv')
  const lines = readFileSync(join(dir, 'p.csv'), 'utf8').trim().split('\n').slice(1)
  return { notes, rows: lines.map((line) => line.split(',')) }
}

it.each(['--model trees', '--model linear'])(
  'gives a rare class its real probability, and the same predictions as without stored weights: %s',
  async (flags) => {
    const row: Job['row'] = (index) => {
      const isRare = index % 100 < 3
      return {
        p: noise(index) + noise(index, 2) + Number(isRare),
        q: noise(index, 1),
        y: isRare ? 'fail' : 'ok',
      }
    }
    await init(row, 1500, flags)
    editCampaign(/rounds: \d+/, 'rounds: 8')
    editCampaign(', auc]', ']')
    expect(await run('simulate f --out out')).toMatch(/finds \d+ of \d+ in the rare class "fail", and/)
    const real = await predict()
    const cases = real.rows.filter(([label]) => label === 'fail').length
    const toRatio = (rows: string[][]): number => sumBy(rows, ([, , fail]) => Number(fail)) / cases
    expect(real.notes).not.toContain('guess')
    expect(Math.abs(toRatio(real.rows) - 1)).toBeLessThan(0.2)
    const { verdict } = { ...(await readRuns(join(dir, 'f'))).sources[0] }
    const { calibration = [] } = verdict?.explanation?.twoClasses ?? {}
    expect(sumBy(calibration, ({ predicted }) => predicted) / calibration.length).toBeLessThan(0.05)

    editCampaign(/( +)classWeights: \w+/, '$&\n$1storeClassWeights: false')
    await run('simulate f --out out --skip-alone')
    const weighted = await predict()
    expect(weighted.notes).toContain('its probabilities overstate a rare class')
    expect(toRatio(weighted.rows)).toBeGreaterThan(2)
    expect(weighted.rows.map(([, name]) => name)).toEqual(real.rows.map(([, name]) => name))
  },
)

it.each(['--model trees', '--model linear'])(
  'computes auc from the probabilities that predict gives: %s',
  async (flags) => {
    const classes = ['late', 'lost', 'ok']
    const row: Job['row'] = (index) => {
      const y = index % 50 === 0 ? 'lost' : index % 3 === 0 ? 'late' : 'ok'
      return { p: noise(index) + Number(y === 'late') / 2, q: noise(index, 1) + Number(y === 'lost') / 2, y }
    }
    await init(row, 1500, flags)
    editCampaign(/rounds: \d+/, 'rounds: 6')
    editCampaign(/classWeights: \w+/, 'classWeights: Balanced')
    editCampaign(/metrics: .*/, 'metrics: [auc]')
    await run('simulate f --out out')
    const { rows } = await predict()
    const aucs = classes.map((name, index) => {
      const list = (isCase: boolean): number[] =>
        rows.flatMap((cells) => ((cells[0] === name) === isCase ? Number(cells[2 + index]) : []))
      const cases = list(true)
      const others = list(false)
      const wins = sumBy(cases, (p) => sumBy(others, (other) => (1 + Math.sign(p - other)) / 2))
      return wins / cases.length / others.length
    })
    const { metrics } = JSON.parse(readFileSync(join(dir, 'out/f.test.json'), 'utf8')) as {
      metrics: { auc: number }
    }
    const { verdict } = { ...(await readRuns(join(dir, 'f'))).sources[0] }
    for (const reported of [metrics.auc, verdict?.overall.federated ?? NaN])
      expect(Math.abs(reported - sumBy(aucs, (auc) => auc / classes.length))).toBeLessThan(1e-3)
  },
)

it('says that the newest rows are not learned, and learns them in a refit', async () => {
  const row: Job['row'] = (index) => {
    const promo = Number((index % 300 >= 245 || index >= 900) && noise(index, 1) > 0)
    const day = new Date(Date.UTC(2025, 0, 1 + (index < 900 ? index % 300 : index))).toJSON().slice(0, 10)
    return { day, heat: noise(index), promo, y: 10 * noise(index) + 60 * promo }
  }
  await init(row, 300, '--model trees')
  editCampaign(/rounds: \d+/, 'rounds: 25')
  expect(await run('simulate f --skip-alone')).toMatch(/not learned the newest 20 % .* Next: .* --refit/)
  const output = await run('simulate f --skip-alone --refit --out out')
  const [first, refit] = [...output.matchAll(/test set, .*rootMeanSquaredError ([\d.]+)/g)].map(([, n]) =>
    Number(n),
  )
  expect(refit).toBeLessThan((first ?? 0) / 3)
  const { rows } = await predict()
  const squares = rows.map(([label, prediction]) => (Number(label) - Number(prediction)) ** 2)
  expect(Math.sqrt(sum(squares) / rows.length)).toBeCloseTo(refit ?? NaN, 1)
  expect(readdirSync(join(dir, 'out'))).toEqual([
    'f.before-refit.test.json',
    'f.onnx',
    'f.status.json',
    'f.test.json',
  ])
  expect((await readRuns(join(dir, 'f'))).sources.map(({ record }) => record?.spec.campaign.name)).toEqual([
    'f',
    'f',
  ])

  // Add a second, identical campaign. It must give the same parameters, although the first one's refit runs in between.
  const path = join(dir, 'f/manifests/federated-round.yaml')
  writeFileSync(join(dir, 'f/manifests/g.yaml'), readFileSync(path, 'utf8').replace('name: f', 'name: g'))
  expect(await run('simulate f --skip-alone --refit')).toMatch(/\nparameters +(\w+) +\1\n/)

  editCampaign('  publish:', '  evaluation: { holdoutFraction: 0.01 }\n  publish:')
  expect(await run('simulate f --refit', 2)).toContain('--refit: f cannot have a refit')
})
