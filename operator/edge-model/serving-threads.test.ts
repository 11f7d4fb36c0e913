import { expect, it } from 'vitest'
import { ModelState } from '#federation/wire/generated/tributary.ts'
import { aNode } from '#operator/testing/builders.ts'
import { buildThreadsConditions } from './serving-threads.ts'
import type { Observation } from './types.ts'

const A = { node: 'a', version: 1, threads: 2 }

it.each([
  { name: 'is absent if the field is unset', agents: [A] },
  {
    name: 'ignores nodes that have loaded nothing or do not serve',
    threads: 2,
    agents: [A, { node: 'b', version: 0 }, { node: 'z', version: 1 }],
    want: { status: 'True', message: '1 of 1 agents with a loaded version have threads: 2' },
  },
  {
    name: 'names an agent that has only one thread',
    threads: 2,
    agents: [A, { node: 'b', version: 1 }],
    want: { status: 'False', reason: 'ThreadsDiffer', message: expect.stringContaining('b has 1') as string },
  },
])('ThreadsApplied $name', ({ threads, agents, want }) => {
  const model = { spec: { serving: { nodeSelector: {}, threads } } } as Observation['model']
  const hub = { kind: 'known', state: ModelState.fromPartial({ agents }) } as const
  expect(buildThreadsConditions({ model, hub }, [aNode('a'), aNode('b')])).toMatchObject(want ? [want] : [])
})
