import { describe, expect, it } from 'vitest'
import type { ClusterProvider, ProviderName } from './cluster.ts'
import { chooseProvider, getRequestedProvider } from './providers.ts'

/** A stub provider that only reports its availability. */
function provider(name: ProviderName, reason?: string): ClusterProvider {
  const never = () => Promise.reject(new Error(`unexpected call to provider ${name}`))
  return { name, unavailable: () => Promise.resolve(reason), up: never, attach: never, down: never }
}

describe('chooseProvider', () => {
  it.each([
    { case: 'netns when both providers are available', netns: undefined, kind: undefined, chosen: 'netns' },
    { case: 'kind when netns needs root', netns: 'needs root', kind: undefined, chosen: 'kind' },
  ])('chooses $case', async ({ netns, kind, chosen }) => {
    const all = [provider('netns', netns), provider('kind', kind)]
    expect((await chooseProvider(undefined, all)).name).toBe(chosen)
  })

  it('chooses the provider named by CLUSTER', async () => {
    const wanted = getRequestedProvider({ CLUSTER: 'kind' })
    expect((await chooseProvider(wanted, [provider('netns'), provider('kind')])).name).toBe('kind')
  })

  it('reports why each provider is unavailable', async () => {
    const all = [provider('netns', 'needs root'), provider('kind', 'Docker is not running')]
    await expect(chooseProvider(undefined, all)).rejects.toThrow(
      'no cluster provider is available on this machine; netns: needs root; kind: Docker is not running',
    )
  })

  it('rejects an unknown provider name', () => {
    expect(() => getRequestedProvider({ CLUSTER: 'minikube' })).toThrow(
      'CLUSTER=minikube: expected netns or kind',
    )
    expect(getRequestedProvider({ CLUSTER: '' })).toBeUndefined()
  })
})
