// Runs cases two at a time, because most of them start processes.
import { forEachConcurrent } from '#util/for-each-concurrent.ts'

import type { Outcome, Outcomes } from '../outcome.ts'

/** Returns the outcomes in case order. */
export async function observeEach<Case>(
  cases: Readonly<Record<string, Case>>,
  observe: (testCase: Case, name: string) => Promise<Outcome>,
): Promise<Outcomes> {
  const outcomes: Outcomes = Object.fromEntries(Object.keys(cases).map((name) => [name, { accepted: false }]))
  const work = async ([name, testCase]: [string, Case]): Promise<void> => {
    outcomes[name] = await observe(testCase, name)
  }
  await forEachConcurrent(Object.entries(cases), work, { concurrency: 2, shouldStop: () => false })
  return outcomes
}
