// Lays out the coefficients of a linear model, for the campaign page and the report.
import type { Coefficients } from '#insights/verdict/explanation.ts'
import type { FederationVerdict } from '#insights/verdict/verdict.ts'
import type { Figure } from './explanation.ts'
import { createDisclosure, createTable, element } from './markup.ts'

const FIRST_TERMS = 25
/** The intercept may cancel a large term, such as that of a year, so fewer digits would not reproduce a prediction. */
const DIGITS = 7

export function createCoefficientsFigure({ explanation, seeds }: FederationVerdict): Figure | undefined {
  const { coefficients } = explanation ?? {}
  if (!coefficients) return undefined
  const { outputs, intercepts, terms } = coefficients
  const titles = ['Term', ...(outputs.length > 1 ? outputs : ['Coefficient'])]
  const header = titles.map((title) => element('th', { scope: 'col' }, title))
  const rows = [{ column: 'Intercept', values: intercepts }, ...terms].map((term) => [
    element('th', { scope: 'row' }, formatTerm(term)),
    ...term.values.map((value) => element('td', {}, String(Number(value.toPrecision(DIGITS))))),
  ])
  const rest = rows.slice(FIRST_TERMS)
  const content = [createTable('Coefficients', 'coefficients', header, rows.slice(0, FIRST_TERMS))]
  if (rest.length > 0)
    content.push(
      createDisclosure(
        `Show ${rest.length} more`,
        createTable('Further coefficients', 'coefficients', header, rest),
      ),
    )
  const notes = [
    ...(terms.some(({ category }) => category !== undefined)
      ? ['A category adds its coefficient, which compares it with the first category of its column.']
      : []),
    ...(terms.some(({ isMissing }) => isMissing)
      ? [
          'A missing value counts as its column’s mean or declared substitute, and adds the coefficient shown for that. It was not learned as an effect.',
        ]
      : []),
    'The coefficients have no confidence intervals, and weight decay shrinks them. Inputs that repeat each other share their effect.',
  ]
  const description = `${describeScore(coefficients)} the intercept plus each column, in its own unit, times its coefficient${seeds ? ', for the first seed' : ''}.`
  return { title: 'Coefficients', description, content, notes }
}

function formatTerm({ column, category, isMissing }: Coefficients['terms'][number]): string {
  if (isMissing) return `${column} is missing`
  return category === undefined ? column : `${column} = ${category}`
}

function describeScore({ kind, outputs: [first], against }: Coefficients): string {
  if (kind === 'Values') return 'The prediction is'
  if (kind === 'Logits') return "The probabilities are the softmax of the classes' scores. Each score is"
  return against === undefined ? 'The log-odds are' : `The log-odds of "${first}" against "${against}" are`
}
