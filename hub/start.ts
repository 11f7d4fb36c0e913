// Starts the hub with its production dependencies. Keys come from mounted Secrets. TokenReviews, ConfigMaps and the
// credentials of sources come from the API server. The compiler runs in child processes.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Logger as Pino } from 'pino'
import type { Registry } from 'prom-client'
import { loadKernels } from '#kernels/native-kernels.ts'
import { CrashJournal } from '#util/process/crash-journal.ts'
import { memoryKills } from '#util/process/memory.ts'
import type { WallClock } from '#util/clock.ts'
import { TOKEN_AUDIENCE } from '#federation/wire/protocol.ts'
import { startModelCompiler } from './compiler/compiler.ts'
import { runHub } from './hub.ts'
import { followKeys } from './keys.ts'
import { HubMemory } from './memory.ts'
import { DownloadDirectory } from './models/download-directory.ts'
import { createRemoteSource } from './models/remote-source.ts'
import type { ReadSecret } from './models/source-secrets.ts'
import { createModelSource, type ModelSource } from './models/source.ts'
import type { Fetch, Send } from '#federation/storage/http/client.ts'
import type { Exporter } from './export/exported-version.ts'
import { mountedCredentials, readS3Secret } from './export/credentials.ts'
import { createExporter } from './export/exporter.ts'
import { createRoundTable, type RoundTable } from './export/rounds/table.ts'
import type { ReviewedIdentity } from '#federation/coordinator/server/identity.ts'
import type { RunningHub } from './options.ts'
import type { HubEnvironment } from './settings.ts'
import { createClusterAccess } from './twins/cluster-access.ts'
import type { TwinsApiSettings } from './twins/server.ts'
import { reviewAccess } from '#operator/kube/access-review.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import type { KubeClient, TokenReviewStatus } from '#operator/kube/api.ts'
import { loadKubeConfig } from '#operator/kube/kube-config.ts'
import { createKubeMetrics } from '#operator/kube/metrics.ts'
import { secrets } from '#operator/kube/resources.ts'
import { inspectConfigMap, readConfigMap } from '#operator/kube/config-map.ts'
import { type KubeObject, resourceType } from '#operator/kube/types.ts'
import { API_VERSION } from '#crds/common/names.ts'

const TWINS_REVIEW_TIMEOUT_MS = 5_000

const deviceProfiles = resourceType<KubeObject>({
  apiVersion: API_VERSION,
  kind: 'DeviceProfile',
  plural: 'deviceprofiles',
  namespaced: true,
})

export interface HubProcess {
  clock: WallClock
  random: () => number
  registry: Registry
  log: Pino
  /** Entry module of the compiler's child processes and of threads. */
  compilerEntry: URL
  fetch: Fetch
  /** Sends requests to the registries and buckets that versions are exported to. */
  send: Send
}

export async function startHub(environment: HubEnvironment, process: HubProcess): Promise<RunningHub> {
  const { registry, log, clock, random } = process
  const client = createKubeClient(loadKubeConfig(environment.KUBECONFIG), {
    metrics: createKubeMetrics(registry),
    userAgent: 'tributary-hub',
  })
  const { kernels, native, description } = loadKernels()
  if (native) log.info({ kernels: description }, 'loaded native aggregation kernels')
  else log.warn({ kernels: description }, 'failed to load native aggregation kernels; merging will be slower')
  const account = (name: string): string => `system:serviceaccount:${environment.POD_NAMESPACE}:${name}`
  const directory = environment.TRIBUTARY_DATA_FOLDER
  const journal = await CrashJournal.open(join(directory, 'journal'), () => clock.now(), memoryKills)
  const memory = new HubMemory()
  const closing = new AbortController()
  const { subscribe, ...keys } = await followKeys(environment, { log, signal: closing.signal })
  const hub = await runHub({
    ...keys,
    instance: String(random()),
    directory,
    reviewToken: async (token) => toIdentity(await client.reviewToken(token, [TOKEN_AUDIENCE])),
    tokenKeys: async () => {
      const { issuer, keySet } = await client.getTokenIssuer()
      return { issuer, keySet: JSON.stringify(keySet) }
    },
    listProfiles: async (namespace) =>
      (await client.listAll(deviceProfiles, { namespace })).flatMap(({ metadata }) => metadata.uid ?? []),
    operatorUsername: account(environment.TRIBUTARY_OPERATOR_SERVICE_ACCOUNT),
    agentUsername: account(environment.TRIBUTARY_AGENT_SERVICE_ACCOUNT),
    modelSource: await configureModelSource(environment, client, process),
    exporter: configureExporter(environment.TRIBUTARY_PUBLISHING_FOLDER, process),
    roundTable: configureRoundTable(environment, process),
    twinsApi: configureTwinsApi(environment, client),
    compiler: startModelCompiler({
      entry: process.compilerEntry,
      folder: directory,
      journal,
      memoryBytes: () => memory.bytesForJobs,
    }),
    threadEntry: process.compilerEntry,
    memory,
    kernels,
    clock,
    logger: log,
    registry,
    port: environment.TRIBUTARY_LISTEN_PORT,
    healthPort: environment.TRIBUTARY_HEALTH_PORT,
    orphanGraceMs: environment.TRIBUTARY_ORPHAN_GRACE_SECONDS * 1000,
  })
  subscribe(() => {
    hub
      .applyKeys()
      .catch((error: unknown) =>
        log.error({ err: error }, 'failed to apply the keys; restart the hub to retry'),
      )
  })
  return {
    ...hub,
    close: async () => {
      closing.abort()
      await journal.close()
      await hub.close()
    },
  }
}

const file = (dir: string, name: string): Promise<string> => readFile(join(dir, name), 'utf8')

async function readKeyPair(dir: string): Promise<{ key: string; certificate: string }> {
  return { key: await file(dir, 'tls.key'), certificate: await file(dir, 'tls.crt') }
}

function configureTwinsApi(environment: HubEnvironment, shared: KubeClient): TwinsApiSettings | undefined {
  const { TRIBUTARY_TWINS_TLS_FOLDER: dir } = environment
  if (dir === undefined) return undefined
  const client = shared.withTimeout(TWINS_REVIEW_TIMEOUT_MS)
  return {
    port: environment.TRIBUTARY_TWINS_LISTEN_PORT,
    limits: environment.TRIBUTARY_TWINS_LIMITS,
    tls: () => readKeyPair(dir),
    access: createClusterAccess({
      token: (token, audiences) => client.reviewToken(token, audiences),
      access: (spec) => reviewAccess(client, spec),
    }),
  }
}

async function configureModelSource(
  environment: HubEnvironment,
  client: KubeClient,
  { fetch, clock }: HubProcess,
): Promise<ModelSource> {
  const readSecret: ReadSecret = async (namespace, name) =>
    (await client.get(secrets, { namespace, name }))?.data
  const source = createModelSource({
    readConfigMap: (...names) => readConfigMap(client, ...names),
    remote: createRemoteSource({
      directory: await DownloadDirectory.open(join(environment.TRIBUTARY_DATA_FOLDER, 'source-downloads')),
      fetch,
      now: () => clock.now(),
      readSecret: environment.TRIBUTARY_SOURCE_SECRETS ? readSecret : undefined,
      allowedSources: environment.TRIBUTARY_ALLOWED_SOURCES,
    }),
  })
  return { ...source, inspect: (...query) => inspectConfigMap(client, ...query) }
}

function configureExporter(dir: string | undefined, { send, clock, log }: HubProcess): Exporter | undefined {
  if (dir === undefined) return undefined
  return createExporter({ credentials: mountedCredentials(dir), send, now: () => clock.now(), logger: log })
}

function configureRoundTable(
  environment: HubEnvironment,
  { send, clock, log }: HubProcess,
): RoundTable | undefined {
  const { TRIBUTARY_ROUND_EXPORT_URI: storageUri, TRIBUTARY_PUBLISHING_FOLDER: dir } = environment
  if (storageUri === '') return undefined
  if (dir === undefined) throw new Error('TRIBUTARY_ROUND_EXPORT_URI requires TRIBUTARY_PUBLISHING_FOLDER')
  const readSettings = async () => readS3Secret(join(dir, 'rounds'))
  return createRoundTable({ storageUri, readSettings, send, now: () => clock.now(), logger: log })
}

/** Returns undefined unless the review confirms a service account token whose audience is the hub. */
export function toIdentity(review: TokenReviewStatus): ReviewedIdentity | undefined {
  const username = review.user?.username ?? ''
  const account = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(username)
  if (!review.authenticated || !review.audiences?.includes(TOKEN_AUDIENCE) || !account?.[1] || !account[2])
    return undefined
  const claim = (name: string): string | undefined =>
    review.user?.extra?.[`authentication.kubernetes.io/${name}`]?.[0]
  return {
    username,
    namespace: account[1],
    serviceAccount: account[2],
    podName: claim('pod-name'),
    podUid: claim('pod-uid'),
    nodeName: claim('node-name'),
  }
}
