import { expect, it } from 'vitest'
import { formatLocalResults } from './trainer-results.ts'

const CONTAINER = { trainer: { type: 'Container', container: {} } }

function format(status: object, spec: object = CONTAINER): string[] {
  return formatLocalResults({ metadata: { name: 'c', uid: 'c' }, spec, status } as never)
}

it("shows the nodes' notes, but only those of a container trainer", () => {
  const data = { notes: [{ node: 'a', count: 2, message: 'accuracy is above 1' }] }
  expect(format({ data })).toEqual(['\nResults of c:', '  note: a and 1 more: accuracy is above 1'])
  expect(format({ data }, {})).toEqual([])
})
