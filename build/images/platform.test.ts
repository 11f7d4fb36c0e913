import { describe, expect, it } from 'vitest'
import { toImageArchitecture, toNodeArchitecture } from './platform.ts'

describe('architecture names', () => {
  it.each(['x64', 'arm64'] as const)('round-trips %s', (name) => {
    expect(toNodeArchitecture(toImageArchitecture(name))).toBe(name)
  })

  it('rejects an unsupported architecture and names it', () => {
    expect(() => toImageArchitecture('ppc64')).toThrow('"ppc64"')
  })
})
