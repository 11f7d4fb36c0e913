import { expect, it, onTestFinished } from 'vitest'
import { OBSERVED } from '#crds/problems/nodes/observed.ts'
import { REASONS } from '#crds/problems/problems.ts'
import type { Rows } from '#crds/problems/row.ts'
import { listOutcomes, type Outcome } from '../testing/outcomes.ts'

const QUOTES = ['message', 'note', 'detail']
const withoutMessages = (outcomes: [string, Outcome][]): unknown =>
  JSON.parse(JSON.stringify(outcomes, (key, value: unknown) => (QUOTES.includes(key) ? undefined : value)))

it('keeps all decisions, events, diagnoses and metrics if every row rewords its message', () => {
  const before = listOutcomes()
  const worded = Object.values(REASONS).flatMap((rows: Rows) =>
    Object.values(rows).filter((row) => row.message),
  )
  for (const row of [...worded, ...Object.values(OBSERVED)]) {
    const { message } = row
    Object.assign(row, { message: () => 'in other words' })
    onTestFinished(() => void Object.assign(row, { message }))
  }
  const after = listOutcomes()
  expect(JSON.stringify(after).split('in other words').length).toBeGreaterThan(200)
  expect(withoutMessages(after)).toEqual(withoutMessages(before))
})

it("keeps all diagnoses and metrics if every condition's message changes, also those of the hub and the nodes", () => {
  expect(withoutMessages(listOutcomes(() => 'in other words'))).toEqual(withoutMessages(listOutcomes()))
})
