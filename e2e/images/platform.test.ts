import { describe, expect, it } from 'vitest'
import { architectureOf, nodeArchitectureOf } from './platform.ts'

describe('architecture names', () => {
  it.each(['x64', 'arm64'] as const)('round-trips %s', (name) => {
    expect(nodeArchitectureOf(architectureOf(name))).toBe(name)
  })

  it('rejects an unsupported architecture and names it', () => {
    expect(() => architectureOf('ppc64')).toThrow('"ppc64"')
  })
})
