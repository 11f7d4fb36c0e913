// Selects the provider. Root on Linux gets netns; other users get kind if Docker runs. CLUSTER overrides this.
import type { Cluster, ClusterProvider, ProviderName } from './cluster.ts'
import { kindProvider } from './kind/provider.ts'
import { netnsProvider } from './netns/provider.ts'

export const providers: readonly ClusterProvider[] = [netnsProvider, kindProvider]

export function getRequestedProvider(
  environment: Readonly<Record<string, string | undefined>>,
): ProviderName | undefined {
  const requested = environment['CLUSTER']
  if (requested === undefined || requested === '') return undefined
  const found = providers.find(({ name }) => name === requested)
  if (found !== undefined) return found.name
  throw new Error(`CLUSTER=${requested}: expected ${providers.map(({ name }) => name).join(' or ')}`)
}

/** Returns the requested or first available provider. If none is available, throws with each provider's reason. */
export async function chooseProvider(
  requested = getRequestedProvider(process.env),
  from = providers,
): Promise<ClusterProvider> {
  const candidates = requested === undefined ? from : from.filter((provider) => provider.name === requested)
  const reasons: string[] = []
  for (const provider of candidates) {
    const reason = await provider.unavailable()
    if (reason === undefined) return provider
    reasons.push(`${provider.name}: ${reason}`)
  }
  throw new Error(`no cluster provider is available on this machine; ${reasons.join('; ')}`)
}

export async function attachCluster(name: string): Promise<Cluster | undefined> {
  for (const provider of providers) {
    if ((await provider.unavailable()) !== undefined) continue
    const cluster = await provider.attach(name)
    if (cluster !== undefined) return cluster
  }
  return undefined
}
