import { expect, it } from 'vitest'
import { HubMemory } from './memory.ts'

const MIB = 1024 * 1024

it.each([
  // With a small fleet, compiler jobs get the whole limit minus about 192 MiB, as in release 9a42cf6.
  { limit: 1024, nodes: 100, connections: 5266, jobs: 832 },
  { limit: 1024, nodes: 10_000, connections: 5266, jobs: 256 },
  { limit: 3072, nodes: 10_000, connections: 19_309, jobs: 1792 },
  { limit: 256, nodes: 0, connections: 585, jobs: 128 },
])(
  'leaves the expected memory for compiler jobs (limit: $limit MiB, nodes: $nodes, jobs: $jobs MiB)',
  ({ limit, nodes, connections, jobs }) => {
    const memory = new HubMemory(limit * MIB)
    memory.setExpected(() => nodes)
    expect(memory.maxConnections).toBe(connections)
    expect(memory.bytesForJobs).toBe(jobs * MIB)
  },
)
