// Observes the cases of a list, two at a time: most of them start processes.
import { sideBySide } from '#operator/side-by-side.ts'

import type { Outcome, Outcomes } from '../outcome.ts'

/** The outcomes are in the order of the cases. */
export async function observeEach<Case>(
  cases: Readonly<Record<string, Case>>,
  observe: (one: Case, name: string) => Promise<Outcome>,
): Promise<Outcomes> {
  const outcomes: Outcomes = Object.fromEntries(Object.keys(cases).map((name) => [name, { accepted: false }]))
  const work = async ([name, one]: [string, Case]): Promise<void> => {
    outcomes[name] = await observe(one, name)
  }
  await sideBySide(Object.entries(cases), work, { atOnce: 2, enough: () => false })
  return outcomes
}
