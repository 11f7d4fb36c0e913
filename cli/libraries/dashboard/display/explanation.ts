// Lays out what a model uses and where it errs, for the campaign page and the report.
import { describeInputs } from '#insights/verdict/describe-inputs.ts'
import type { TwoClasses } from '#insights/verdict/explanation.ts'
import { SAMPLES } from '#insights/verdict/format.ts'
import type { FederationVerdict } from '#insights/verdict/verdict.ts'
import { truncateMiddle } from '#util/text/shorten.ts'
import { formatShare } from './format.ts'
import { createDisclosure, createTable, element, type Markup } from './markup.ts'
import { createMatrix, MATRIX_LEGEND } from './matrix.ts'
import { createSharePlot } from './share-plot.ts'

const FIRST_INPUTS = 10
const MAX_SHOWN_NAME = 60

export interface Figure {
  title: string
  description: string
  content: Markup[]
  notes?: readonly string[]
}

export function createInputsFigure(verdict: FederationVerdict): Figure | undefined {
  const inputs = describeInputs(verdict)
  if (!inputs) return undefined
  const largest = Math.max(...inputs.rows.map(({ importance }) => importance))
  const rows = inputs.rows.map(({ name, value, importance }) => {
    // An input that does not help has no bar.
    const width = `${importance > 0 ? ((100 * importance) / largest).toFixed(1) : 0}%`
    const bar = element('svg', {}, element('rect', { width, height: '100%', rx: 2 }))
    return [
      element('th', { scope: 'row', title: name }, truncateMiddle(name, MAX_SHOWN_NAME)),
      element('td', {}, value),
      element('td', { 'aria-hidden': 'true' }, bar),
    ]
  })
  const header = [...createHeader('Input', 'Importance'), element('td', { 'aria-hidden': 'true' })]
  const first = rows.slice(0, FIRST_INPUTS)
  const rest = rows.slice(FIRST_INPUTS)
  const content = first.length > 0 ? [createTable('Inputs', 'inputs', header, first)] : []
  if (rest.length > 0)
    content.push(
      createDisclosure(`Show ${rest.length} more`, createTable('Further inputs', 'inputs', header, rest)),
    )
  return { title: 'What the model uses', description: inputs.caption, content, notes: inputs.notes }
}

/** The matrix of the test set only stands in for the campaign's own. */
export function listErrorFigures(
  { explanation = {}, scoredOn, seeds }: FederationVerdict,
  hasOwnMatrix: boolean,
): Figure[] {
  const { twoClasses, confusion } = explanation
  const seed = seeds ? ', for the first seed' : ''
  const figures = twoClasses ? listCurves(twoClasses, SAMPLES[scoredOn] + seed) : []
  if (hasOwnMatrix || !confusion) return figures
  return [...figures, createMatrixFigure(confusion, `On the test set${seed}.`)]
}

export function createMatrixFigure(rows: Parameters<typeof createMatrix>[0], origin: string): Figure {
  return {
    title: 'Confusion matrix',
    description: `${origin} ${MATRIX_LEGEND}`,
    content: [createMatrix(rows)],
  }
}

function listCurves(
  { positive, prevalence, precisionRecall, calibration }: TwoClasses,
  samples: string,
): Figure[] {
  const subject = `Class "${positive}", on ${samples}.`
  // Precision is not linear between two thresholds, so a straight line would flatter the model.
  const steps = precisionRecall.flatMap(({ recall, precision }, index) => [
    { x: precisionRecall[index - 1]?.recall ?? 0, y: precision },
    { x: recall, y: precision },
  ])
  const groups = calibration.map(({ predicted, observed }) => ({ x: predicted, y: observed }))
  const curve = {
    title: 'Precision and recall',
    description: `${subject} The dashed line is a guess, with a precision of ${formatShare(prevalence)}.`,
    content: [
      createSharePlot({
        x: 'Recall',
        y: 'Precision',
        line: steps,
        dots: [],
        reference: [prevalence, prevalence],
      }),
      createValues(
        createHeader('Threshold', 'Recall', 'Precision'),
        precisionRecall.map(({ threshold, recall, precision }) => [threshold, recall, precision]),
        'Precision and recall by threshold',
      ),
    ],
  }
  const calibrated = {
    title: 'Calibration',
    description: `${subject} On the dashed line, the class is as frequent as the model predicts.`,
    content: [
      createSharePlot({
        x: 'Predicted probability',
        y: 'Observed share',
        line: groups,
        dots: groups,
        reference: [0, 1],
      }),
      createValues(
        createHeader('Predicted', 'Observed'),
        groups.map(({ x, y }) => [x, y]),
        'Calibration by group',
      ),
    ],
  }
  return [...(steps.length > 0 ? [curve] : []), ...(groups.length > 0 ? [calibrated] : [])]
}

const createHeader = (...titles: string[]): Markup[] =>
  titles.map((title) => element('th', { scope: 'col' }, title))

function createValues(header: Markup[], shares: number[][], label: string): Markup {
  const rows = shares.map((row) => row.map((share) => element('td', {}, formatShare(share))))
  return createDisclosure('Show values', createTable(label, 'plot-values', header, rows))
}
