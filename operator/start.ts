// Starts the operator. Keys and certificates come first, because the hub's pod waits for them.
import { hostname } from 'node:os'
import { RELEASE } from '#federation/releases.ts'
import { parseHubAddress } from '#federation/wire/endpoint.ts'
import { tokenFromFile } from '#federation/wire/token.ts'
import { type RunningApi, startApi } from './api/start.ts'
import { TWINS_TLS_SECRET } from '#federation/wire/twins-api.ts'
import { API_TLS_SECRET } from './api/names.ts'
import { type FollowOptions, followTrust, waitForIssuer } from './bootstrap/follow-trust.ts'
import { ensureKeyOwner, fetchOwner } from './bootstrap/key-owner.ts'
import {
  ensureApiCertificates,
  ensureCertificateKey,
  ensureTrust,
  ensureTwinsCertificates,
  type TrustOptions,
} from './bootstrap/trust.ts'
import { Certifier } from './federated-round/certificates/certifier.ts'
import { createControlClient } from './hub-client/hub-client.ts'
import { createSubresourceClient } from './hub-client/subresource-client.ts'
import { diagnoseHub } from './runtime/system-pods.ts'
import { createKubeClient } from './kube/client.ts'
import { startHealthServer } from '#federation/coordinator/server/health.ts'
import { getErrorMessage } from '#util/errors.ts'
import { loadKubeConfig } from './kube/kube-config.ts'
import { LeaderElection } from './kube/lease.ts'
import { createKubeMetrics } from './kube/metrics.ts'
import { deployments } from './kube/resources.ts'
import { registerBackupMetric } from './metrics/backup.ts'
import { registerObjectMetrics } from './metrics/object-metrics.ts'
import { listCaches, startCaches } from './runtime/caches.ts'
import type { Caches, OperatorCaches } from './runtime/caches.ts'
import { startControllers } from './controllers.ts'
import type { OperatorOptions } from './controllers.ts'
import { type OperatorEnvironment, toPodSettings } from './settings.ts'

export interface RunningOperator {
  /** Resolves with the reason when leadership is lost. Writes have stopped by then, and the process should exit. */
  lost: Promise<string>
  stop: () => Promise<void>
}

export async function startOperator(
  environment: OperatorEnvironment,
  process: Pick<OperatorOptions, 'clock' | 'random' | 'log' | 'registry'>,
): Promise<RunningOperator> {
  const { clock, log, random, registry } = process
  const metrics = createKubeMetrics(registry)
  const client = createKubeClient(loadKubeConfig(environment.KUBECONFIG), {
    metrics,
    timeoutMs: environment.TRIBUTARY_REQUEST_TIMEOUT_SECONDS * 1000,
  })
  const {
    POD_NAMESPACE: namespace,
    TRIBUTARY_DEPLOYMENT_NAME: deployment,
    TRIBUTARY_KEEP_KEYS: keep,
  } = environment
  const keyOwner = await ensureKeyOwner({ client, log, namespace, deployment, keep })
  const bootstrap = { client, namespace, ownerReferences: keyOwner, now: clock.now() }
  const { trust, follow } = await prepareTrust(environment, { ...bootstrap, ...process })
  const ownerReferences = await fetchOwner(client, deployments, { namespace, name: deployment })
  // Set once the caches have started, which is before the first hub call.
  const known: { caches?: Caches } = {}
  const connection = {
    diagnose: () => known.caches && diagnoseHub(known.caches.ownPods, known.caches.nodes),
    endpoint: {
      ...resolveHubAddress(environment),
      get authority() {
        return trust.hubAuthority
      },
      readToken: tokenFromFile(environment.TRIBUTARY_TOKEN_FILE),
    },
  }
  const onStreamError = (message: string): void => {
    log.warn({ message }, 'lost the stream of changes from the hub; reconnecting')
  }
  const hub = createControlClient({ ...connection, random, onStreamError, release: RELEASE }, () =>
    clock.now(),
  )
  const secret = await ensureCertificateKey(bootstrap)
  const options: OperatorOptions = {
    ...process,
    client,
    hub,
    metrics,
    instance: environment.POD_NAME,
    installation: { namespace, ownerReferences },
    podSettings: {
      ...toPodSettings(environment, trust.hubAuthority),
      get hubCertificateAuthority() {
        return trust.hubAuthority
      },
    },
    trust: { issuerSecret: environment.TRIBUTARY_HUB_TLS_SECRET, readTrust: hub.readTrust },
    certifier: new Certifier(secret),
    sites: { hub, secret, trust },
    collectors: collectorSettings(environment),
    agentLimitBytes: environment.TRIBUTARY_AGENT_RESOURCES,
    allowedTrainers: environment.TRIBUTARY_ALLOWED_TRAINERS,
    recordLimit: environment.TRIBUTARY_CAMPAIGN_RECORD_LIMIT,
  }
  const api = await startApiIfEnabled(environment, { ...options, bootstrap }, connection, () => known.caches)
  const watches = startCaches(options, trust)
  known.caches = watches.caches
  const stopping = new AbortController()
  const following = follow(stopping.signal)
  const stop = async (): Promise<void> => {
    stopping.abort()
    await Promise.all([following, watches.stop()])
  }
  return runElection(environment, options, { ...watches, stop }, api)
}

async function prepareTrust(
  environment: OperatorEnvironment,
  context: Omit<FollowOptions, 'issuerSecret' | 'otherSecrets'>,
) {
  const {
    TRIBUTARY_HUB_TLS_SECRET: issuerSecret,
    TRIBUTARY_TWINS_API: hasTwins,
    TRIBUTARY_API_PORT: apiPort,
  } = environment
  const otherSecrets = [
    ...(apiPort === undefined ? [] : [API_TLS_SECRET]),
    ...(hasTwins ? [TWINS_TLS_SECRET] : []),
  ]
  const options = { ...context, issuerSecret, otherSecrets }
  const trust = await ensureTrust(
    options,
    issuerSecret === undefined ? undefined : () => waitForIssuer(options, issuerSecret),
  )
  if (hasTwins) await ensureTwinsCertificates(options)
  return { trust, follow: (signal: AbortSignal) => followTrust(options, trust, signal) }
}

async function startApiIfEnabled(
  environment: OperatorEnvironment,
  { client, clock, log, bootstrap, collectors }: OperatorOptions & { bootstrap: TrustOptions },
  connection: Parameters<typeof createSubresourceClient>[0],
  getCaches: () => Caches | undefined,
): Promise<RunningApi | undefined> {
  const { TRIBUTARY_API_PORT: port, POD_NAMESPACE: namespace, POD_NAME: pod } = environment
  if (port === undefined) return undefined
  const certificates = await ensureApiCertificates(bootstrap)
  const hub = createSubresourceClient(connection, () => clock.now())
  const collector = collectors?.collector
  return startApi({ client, clock, log, namespace, pod, port, certificates, hub, getCaches, collector })
}

async function runElection(
  environment: OperatorEnvironment,
  options: OperatorOptions,
  watches: OperatorCaches,
  api: RunningApi | undefined,
): Promise<RunningOperator> {
  const { client, clock, registry } = options
  const synced = () =>
    listCaches(watches.caches).every((cache) => cache.synced) ? undefined : 'caches have not synced'
  const health = await startHealthServer({
    port: environment.TRIBUTARY_HEALTH_PORT,
    registry,
    ready: { caches: synced },
  })
  const lost = Promise.withResolvers<string>()
  let leading: Promise<{ stop: () => Promise<void> }> | undefined
  const election = new LeaderElection({
    ...options,
    lease: { namespace: environment.POD_NAMESPACE, name: 'tributary-operator' },
    timing: {
      leaseDurationMs: environment.TRIBUTARY_LEASE_DURATION_SECONDS * 1000,
      renewDeadlineMs: environment.TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS * 1000,
      retryPeriodMs: environment.TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS * 1000,
    },
    ownerReferences: options.installation.ownerReferences,
    identity: `${environment.POD_NAME}_${hostname()}_${clock.now()}`,
    onStarted: (leadership) => {
      leading = startControllers(options, watches.caches, leadership)
      leading.catch((error: unknown) => {
        lost.resolve(getErrorMessage(error))
      })
    },
    onLost: (reason) => {
      lost.resolve(reason)
    },
  })
  const settings = environment.TRIBUTARY_OBJECT_METRICS
  const source = { caches: watches.caches, isLeader: () => election.isLeader, now: () => clock.now() }
  if (settings) {
    registerObjectMetrics(registry, { ...source, settings })
    registerBackupMetric(registry, client, environment.POD_NAMESPACE)
  }
  return {
    lost: lost.promise,
    stop: async () => {
      await api?.stop()
      await leading?.then((running) => running.stop()).catch(() => undefined)
      await election.stop()
      await watches.stop()
      await health.close()
      options.hub.close()
      client.close()
    },
  }
}

function collectorSettings(environment: OperatorEnvironment): OperatorOptions['collectors'] {
  const { TRIBUTARY_AGENT_TLS_FOLDER: tlsFolder, TRIBUTARY_AGENT_TOKENS_FOLDER: tokensFolder } = environment
  return {
    collector: environment.TRIBUTARY_COLLECTOR,
    agentPort: environment.TRIBUTARY_AGENT_PORT,
    agentProtection: (tlsFolder ?? tokensFolder) ? { tlsFolder, tokensFolder } : undefined,
  }
}

/** Prefers the Service's IP address, which needs no DNS. Outside a cluster, uses the edge nodes' hub address. */
function resolveHubAddress(environment: OperatorEnvironment): { host: string; port: number } {
  const { TRIBUTARY_HUB_SERVICE_HOST: host, TRIBUTARY_HUB_SERVICE_PORT: port } = environment
  return host && port ? { host, port: Number(port) } : parseHubAddress(environment.TRIBUTARY_HUB_ADDRESS)
}
