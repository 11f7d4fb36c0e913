// Reports a model's detections and false alarms for a rare class, because a good overall score can hide both. Pure.
import { sum, sumBy } from '#util/sum.ts'
import type { Explanation } from './explanation.ts'
import { SAMPLES } from './format.ts'
import type { Alarms, ShownVerdict } from './verdict.ts'

/** A class is rare if another is this many times as frequent. */
const RARE_RATIO = 5

export function findAlarms(confusion: Explanation['confusion'] = []): Alarms | undefined {
  const sizes = confusion.map(({ predicted }) => sum(predicted))
  const cases = Math.min(...sizes.filter((size) => size > 0))
  const index = sizes.indexOf(cases)
  const rarest = confusion[index]
  if (!rarest || RARE_RATIO * cases > Math.max(...sizes)) return undefined
  return {
    name: rarest.label,
    cases,
    alarms: sumBy(confusion, ({ predicted }) => predicted[index] ?? 0),
    found: rarest.predicted[index] ?? 0,
  }
}

/** Prefers the counts from held-out samples. Falls back to the test set, for example if `spec.privacy` is set. */
export function describeAlarms(verdict: ShownVerdict): string[] {
  const { alarms: own, explanation, scoredOn, seeds, weights } = verdict
  const counts = own ?? findAlarms(explanation?.confusion)
  if (!counts) return []
  const { name, cases, alarms, found } = counts
  const samples = SAMPLES[own ? (scoredOn === 'Nodes' ? 'Nodes' : 'HeldOut') : 'TestSet']
  const finds = `On ${samples}${seeds ? ' of the first seed' : ''}, the model finds ${found} of ${cases} in the rare class "${name}"`
  const wrong = alarms - found
  const worth = `${wrong} of its ${alarms} alarms ${wrong === 1 ? 'is' : 'are'} false`
  return [
    `${finds}, and ${alarms === 0 ? 'it raises no alarm' : worth}${weights ? ', counting samples by their weight' : ''}.`,
  ]
}
