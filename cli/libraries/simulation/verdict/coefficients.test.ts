// Checks the numbers that the page shows against the predictions of the published file.
import { expect, it } from 'vitest'
import { createCoefficientsFigure } from '#dashboard/display/coefficients.ts'
import type { Markup } from '#dashboard/display/markup.ts'
import { FederationVerdict } from '#insights/verdict/verdict.ts'
import { VERDICT } from '#local/testing/kept-runs.ts'
import { admit, compile, maxError, serve, type Settings } from '#training/compiler/labels/testing/cases.ts'
import type { PlannedData } from '#training/data/data.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import type { Node } from '#training/graph/graph.ts'
import { LocalTrainer } from '#training/index.ts'
import { publishModel } from '#training/onnx/publish.ts'
import { modelBytes, node, someNumbers, weight, x } from '#training/testdata/models.ts'
import { sum } from '#util/sum.ts'
import { findCoefficients } from './coefficients.ts'
import { listInputGroups } from './input-groups.ts'

const SIDES = ['north', 'south', 'west']
const COLUMNS = [
  { name: 'year', center: 2010, width: 8 },
  { name: 'dose', center: 0.002, width: 0.001, substitute: 0.0025, optional: true },
  { name: 'side', categories: SIDES, optional: true },
]
const ROWS = [
  [2001, 0.001, 0],
  [2020, NaN, 1],
  [2013, 0.004, 2],
  [1999, 0.003, NaN],
]
const CLASSES = { loss: { type: 'SoftmaxCrossEntropy' } } as const

/** Returns the cells of the page's table, and the file that a campaign would publish. */
async function explain(source: Uint8Array, data: PlannedData, settings: Settings, rows = ROWS) {
  const model = admit(source, data)
  const compiled = await compile(model, settings)
  const { manifest } = compiled
  const parameters = Float32Array.from(someNumbers(manifest.parameterCount, 3))
  const description = descriptionIn(model)
  const groups = listInputGroups(description, manifest)
  const draw = { x: Float32Array.from(rows.flat()), count: rows.length, parameters, groups }
  const trainer = await LocalTrainer.load(compiled)
  const evaluator = { trainer, signal: new AbortController().signal }
  const coefficients = await findCoefficients(draw, description, evaluator).finally(() => trainer.close())
  const figure = createCoefficientsFigure(
    FederationVerdict.parse({ ...VERDICT, explanation: { coefficients } }),
  )
  const table = new Map(figure?.content.flatMap(listRows).map(([term, ...cells]) => [term, cells]))
  return { figure, table, published: await publishModel(model, manifest, new Uint8Array(parameters.buffer)) }
}

function listRows(markup: Markup): string[][] {
  if (typeof markup === 'string') return [[markup]]
  const rows = markup.children.flatMap(listRows)
  return markup.tag === 'tr' ? [rows.flat()] : rows
}

const build = (outputs: number, ending = 'Identity', before: Node[] = [], shape = [5]): Uint8Array =>
  modelBytes({
    inputs: [x('batch', ...shape)],
    nodes: [...before, node('Gemm', [before[0]?.name ?? 'x', 'w', 'b'], 'z'), node(ending, ['z'], 'y')],
    initializers: {
      w: weight(
        shape.reduce((a, b) => a * b),
        outputs,
      ),
      b: weight(outputs),
    },
  })

const logit = (p = NaN): number => Math.log(p / (1 - p))

it.each([
  ['a scaled number', build(1), { labelScale: { center: 5000, width: 300 } }, {}, (y: number[]) => y],
  ['two logits', build(2), { classes: ['no', 'yes'] }, CLASSES, ([no = 0, yes = 0]: number[]) => [yes - no]],
  ['three logits', build(3), { classes: ['a', 'b', 'c'] }, CLASSES, (y: number[]) => y],
  ['two probabilities', build(2, 'Softmax'), {}, CLASSES, (y: number[]) => [logit(y[1])]],
  [
    'one probability',
    build(1, 'Sigmoid'),
    {},
    { loss: { type: 'BinaryCrossEntropy' } } as const,
    (y: number[]) => y.map(logit),
  ],
])(
  'shows coefficients that reproduce %s from the raw columns',
  async (...[, source, data, settings, toScores]) => {
    const { table, published } = await explain(source, { columns: COLUMNS, ...data }, settings)
    for (const row of ROWS) {
      const [year = NaN, dose = NaN, side = NaN] = row
      const terms = Object.entries({
        Intercept: 1,
        year,
        ...(Number.isNaN(dose) ? { 'dose is missing': 1 } : { dose }),
        [Number.isNaN(side) ? 'side is missing' : `side = ${SIDES[side]}`]: 1,
      })
      const wanted = toScores((await serve(published, row))['y'] ?? [])
      const shown = wanted.map((_, at) => sum(terms.map(([term, by]) => by * Number(table.get(term)?.[at]))))
      expect(maxError(shown, wanted)).toBeLessThan(2e-3)
    }
  },
)

it('names the classes of the log-odds, and the rows of a window', async () => {
  const source = build(2, 'Identity', [node('Flatten', ['x'], 'flat')], [2, 2])
  const columns = [{ name: 'a' }, { name: 'b' }]
  const data = { columns, window: { rows: 2, order: 'RowsFirst' as const }, classes: ['ok', 'worn'] }
  const { table, figure } = await explain(source, data, CLASSES, [[1, 2, 3, 4]])
  expect([...table.keys()]).toEqual(['Term', 'Intercept', 'a[-1]', 'a[0]', 'b[-1]', 'b[0]'])
  expect(figure?.description).toContain('log-odds of "worn" against "ok"')
})

it.each(['Relu', 'Tanh'])('shows no coefficients for a model with %s', async (op) => {
  const { figure } = await explain(build(1, 'Identity', [node(op, ['x'], 'bent')]), { columns: COLUMNS }, {})
  expect(figure).toBeUndefined()
})
