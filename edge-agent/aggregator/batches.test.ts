import { describe, expect, it } from 'vitest'

import { toMembers } from './batches.ts'

const update = (participant: string) => ({
  participant,
  digest: `sha256:${participant}`,
  samples: 2,
  steps: 3,
  loss: 0.5,
  size: 8,
  acceptedMs: 0,
})
const commit = { updates: [update('a'), update('b'), update('c')] }

describe('toMembers', () => {
  it('includes the digest, samples, steps and loss of each update', () => {
    expect(toMembers(commit, new Set())[0]).toEqual({
      node: 'a',
      digest: 'sha256:a',
      samples: 2,
      steps: 3,
      loss: 0.5,
    })
  })

  it('omits members that the hub has already counted', () => {
    expect(toMembers(commit, new Set(['b'])).map(({ node }) => node)).toEqual(['a', 'c'])
  })
})
