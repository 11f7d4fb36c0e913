// Makes the list of a model's inputs by importance, for the terminal, the dashboard and the report. Pure.
import { formatValue, PERCENTAGES, SAMPLES } from './format.ts'
import type { ShownVerdict } from './verdict.ts'

export interface InputsText {
  readonly caption: string
  /** The most important first. */
  readonly rows: { name: string; value: string; importance: number }[]
  readonly notes: string[]
}

/** Returns undefined if the inputs were not measured. */
export function describeInputs(verdict: ShownVerdict): InputsText | undefined {
  const { metric, scoredOn, overall, seeds, explanation } = verdict
  if (!explanation?.inputs) return undefined
  const { ranked, samples, shuffles, total } = explanation.inputs
  const amount = PERCENTAGES.includes(metric) ? 'many percentage points' : 'much'
  const caption = `By how ${amount} ${metric} worsens if an input is shuffled`
  if (ranked.length === 0)
    return { caption, rows: [], notes: [`The ${total} inputs are too many to measure in so short a run.`] }
  const format = (value: number): string => formatValue(verdict, value).replace(/^-(?=[0.]+$)/, '')
  const scope = samples < (overall.samples ?? 0) ? `${samples} samples drawn from ` : ''
  return {
    caption,
    rows: ranked.map(({ name, importance, spread }) => ({
      name,
      value: `${format(importance)} ± ${format(spread)}`,
      importance,
    })),
    notes: [
      `Each value is the mean and standard deviation of ${shuffles} shuffles on ${scope}${SAMPLES[scoredOn]}${seeds ? ', for the first seed' : ''}.`,
      'An input that is far ahead may leak the label. Inputs that repeat each other share their importance.',
      ...(total > ranked.length ? [`${total - ranked.length} less important inputs are not listed.`] : []),
    ],
  }
}
