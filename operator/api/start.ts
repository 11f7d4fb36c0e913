// Runs the aggregated API in every replica, leader or not. See docs/decisions/apis.md.
import { getErrorMessage } from '#util/errors.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import type { ServerCertificates } from '../bootstrap/certificates.ts'
import { configMaps, namespaces } from '../kube/resources.ts'
import type { ForwardContext } from './forward.ts'
import { parseFrontProxy } from './front-proxy.ts'
import { AUTHENTICATION_CONFIG_MAP } from './names.ts'
import { Registration, type RegistrationOptions } from './registration.ts'
import { startSubresourceServer, type SubresourceServer } from './server.ts'

/**
 * Kubernetes waits 5 s before it empties a terminating namespace. After that, the operator may have lost the service
 * account with which it withdraws the APIService.
 */
const TICK_MS = 2_000
/** While nothing changes, everything but the namespace is read only on every fifteenth tick. */
const SETTLED_TICKS = 15
/** Leaves time to withdraw within the pod's grace period. */
const TIMEOUT_MS = 5_000

interface ApiOptions
  extends Omit<RegistrationOptions, 'authority'>, Pick<ForwardContext, 'hub' | 'getCaches' | 'collector'> {
  readonly certificates: ServerCertificates
}

export interface RunningApi {
  stop(): Promise<void>
}

export async function startApi(options: ApiOptions): Promise<RunningApi> {
  const { certificate: cert, key, authority } = options.certificates
  const server = await startSubresourceServer({ ...options, tls: { cert, key } })
  const client = options.client.withTimeout(TIMEOUT_MS)
  const context = { ...options, client, authority, port: server.port }
  const registration = new Registration(context)
  const stopping = new AbortController()
  const running = maintain(context, { server, registration }, stopping.signal)
  return {
    stop: async () => {
      stopping.abort()
      await running
      await registration.leave().catch((error: unknown) => {
        options.log.warn({ message: getErrorMessage(error) }, 'failed to withdraw the aggregated API')
      })
      await server.close()
      options.hub.close()
    },
  }
}

async function maintain(
  { client, log, namespace }: RegistrationOptions,
  { server, registration }: { server: SubresourceServer; registration: Registration },
  signal: AbortSignal,
): Promise<void> {
  let ticksLeft = 0
  let lastProblem = ''
  const tick = async (): Promise<void> => {
    if ((await client.get(namespaces, { name: namespace }))?.metadata.deletionTimestamp)
      return registration.withdraw('the namespace is being deleted')
    if ((ticksLeft -= 1) > 0) return
    const proxy = parseFrontProxy((await client.get(configMaps, AUTHENTICATION_CONFIG_MAP))?.data)
    server.trust(proxy)
    if (!proxy) {
      ticksLeft = SETTLED_TICKS
      await registration.withdraw('the cluster has no aggregation layer')
      throw new Error(
        'the API server has no --requestheader-client-ca-file, so push, pull, versions and nodes are off',
      )
    }
    if (await registration.reconcile()) ticksLeft = SETTLED_TICKS
    lastProblem = ''
  }
  while (!signal.aborted) {
    try {
      await tick()
    } catch (error) {
      const message = getErrorMessage(error)
      if (message !== lastProblem) log.warn({ message }, 'cannot maintain the aggregated API; retrying')
      lastProblem = message
    }
    await sleepUnlessAborted(TICK_MS, signal)
  }
}
