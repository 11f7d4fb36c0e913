// Runs cases two at a time, because most of them start processes.
import { sideBySide } from '#operator/side-by-side.ts'

import type { Outcome, Outcomes } from '../outcome.ts'

/** Returns the outcomes in case order. */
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
