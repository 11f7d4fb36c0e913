// Runs the real hub and operator in this process against an in-memory object store, with the keys and settings that an
// installation would provide. The hub listens only on 127.0.0.1.
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { Logger } from 'pino'
import type { Registry } from 'prom-client'
import { buildRecord } from '#crds/campaign-record/build.ts'
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { createTokenIssuer, type TokenIssuer } from '#federation/coordinator/server/token-issuer.ts'
import { createKeyReviewer } from '#federation/coordinator/server/token-keys.ts'
import { createHubCertificates } from '#operator/bootstrap/certificates.ts'
import { readProgress } from '#operator/campaign-record/progress.ts'
import { createLocalDetailReader } from '#operator/api/local-details.ts'
import { createControlClient } from '#operator/hub-client/hub-client.ts'
import { createSubresourceClient } from '#operator/hub-client/subresource-client.ts'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import { runHub } from '#hub/hub.ts'
import { createModelSource, type ModelSource, SourceUnreachableError } from '#hub/models/source.ts'
import type { HubOptions, RunningHub } from '#hub/options.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { readConfigMap } from '#operator/kube/config-map.ts'
import { createKubeMetrics, type KubeMetrics } from '#operator/kube/metrics.ts'
import type { Random } from '#operator/kube/types.ts'
import { generateSecret } from '#federation/privacy/masking/keys.ts'
import { Certifier } from '#operator/federated-round/certificates/certifier.ts'
import { startCaches, type Caches } from '#operator/runtime/caches.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import type { DetailReader } from '#operator/runtime/detail-reader.ts'
import { startControllers, type OperatorOptions } from '#operator/controllers.ts'
import { CollectorSettings } from '#operator/pods/collector-settings.ts'
import type { Clock } from '#util/clock.ts'
import type { AgentSettings } from './agent-pod.ts'
import { getClassNames } from './folder/campaign-model.ts'
import { createLocalKubeClient } from './kube/client.ts'
import { ObjectStore } from './kube/store.ts'

export interface ControlPlaneOptions {
  /** Directory that stands in for the hub's volume. */
  readonly directory: string
  readonly compilerEntry: URL
  /** Local model files, keyed by the storageUri that they replace. */
  readonly downloads: ReadonlyMap<string, string>
  readonly allowedTrainers?: OperatorOptions['allowedTrainers']
  /** If set, the operator also writes the collectors' DaemonSets. */
  readonly twinsApi?: HubOptions['twinsApi']
  readonly onMerge?: HubOptions['onMerge']
  readonly clock: Clock
  readonly random: Random
  readonly log: Logger
  readonly registry: Registry
}

export interface ControlPlane {
  readonly client: KubeClient
  readonly caches: Caches
  readonly issuer: TokenIssuer
  readonly metrics: KubeMetrics
  readonly agents: AgentSettings
  /** Nodes and versions, as the aggregated API of a cluster serves them. */
  readonly details: DetailReader
  readonly twinsUrl: string | undefined
  /** The campaign's record as of now. That of the operator can be 30 s old. */
  readonly readRecord: (campaign: FederatedRoundResource) => Promise<CampaignRecordSpec>
  stopOperator(): Promise<void>
  stopHub(): Promise<void>
}

const NAMESPACE = 'tributary-system'
const OPERATOR = 'tributary-operator'
const AGENT = 'tributary-agent'
/** Path on each node; matches the chart. */
const CAMPAIGNS_DIR = '/var/lib/tributary-campaigns'
const POD_SETTINGS = { image: 'local', imagePullPolicy: 'Never', campaignsFolder: CAMPAIGNS_DIR } as const

export async function startControlPlane(options: ControlPlaneOptions): Promise<ControlPlane> {
  const { clock, random, log, registry } = options
  const client = createLocalKubeClient(new ObjectStore({ clock, newUid: () => randomUUID() }))
  const metrics = createKubeMetrics(registry)
  const issuer = await createTokenIssuer()
  const { hub, authority, signingPublicKey } = await startHub(options, client, issuer)
  const hubAddress = `127.0.0.1:${hub.port}`
  const token = await issuer.issue({ namespace: NAMESPACE, serviceAccount: OPERATOR })
  const endpoint = { host: '127.0.0.1', port: hub.port, authority, readToken: () => Promise.resolve(token) }
  const control = createControlClient(
    {
      endpoint,
      random,
      onStreamError: (message) => log.warn({ message }, 'hub request failed'),
    },
    () => clock.now(),
  )
  const subresources = createSubresourceClient({ endpoint }, () => clock.now())
  const operatorOptions: OperatorOptions = {
    client,
    hub: control,
    instance: 'local',
    clock,
    random,
    log,
    metrics,
    registry,
    allowedTrainers: options.allowedTrainers,
    // Each pod gets the port of its own agent when it is created.
    collectors: options.twinsApi && { collector: CollectorSettings.parse({}), agentPort: 0 },
    // Pods do not outlive the process, so the key need not either.
    certifier: new Certifier(generateSecret()),
    installation: { namespace: NAMESPACE, ownerReferences: [] },
    podSettings: { ...POD_SETTINGS, hubAddress, hubCertificateAuthority: authority },
  }
  const watches = startCaches(operatorOptions)
  // There is only one operator, so leader election is skipped.
  const leadership = { signal: new AbortController().signal, assertHeld: () => undefined }
  const operator = await startControllers(operatorOptions, watches.caches, leadership)
  return {
    client,
    caches: watches.caches,
    issuer,
    metrics,
    agents: {
      namespace: NAMESPACE,
      serviceAccount: AGENT,
      hubAddress,
      signingPublicKey,
      hubCertificateAuthority: authority,
    },
    details: createLocalDetailReader({ client, hub: subresources, clock, getCaches: () => watches.caches }),
    twinsUrl: hub.twinsPort === undefined ? undefined : `https://127.0.0.1:${hub.twinsPort}`,
    readRecord: (campaign) => readRecord(campaign, control, watches.caches, clock.now()),
    stopOperator: async () => {
      await operator.stop()
      await watches.stop()
      control.close()
      subresources.close()
    },
    stopHub: () => hub.close(),
  }
}

async function readRecord(
  campaign: FederatedRoundResource,
  hub: OperatorOptions['hub'],
  { models }: Caches,
  nowMs: number,
): Promise<CampaignRecordSpec> {
  const { uid = '', namespace } = campaign.metadata
  const model = models.get({ namespace, name: campaign.spec.modelRef?.name ?? '' })
  const classNames = model && getClassNames(model.spec)
  return buildRecord(campaign, await readProgress(hub, { uid, namespace, nowMs, classNames }))
}

async function startHub(
  { directory, compilerEntry, downloads, twinsApi, onMerge, clock, log, registry }: ControlPlaneOptions,
  client: KubeClient,
  { keys }: TokenIssuer,
): Promise<{ hub: RunningHub; authority: string; signingPublicKey: string }> {
  const { authority, key, certificate } = await createHubCertificates(clock.now())
  const signing = generateKeyPairSync('ed25519')
  const account = (name: string): string => `system:serviceaccount:${NAMESPACE}:${name}`
  const hub = await runHub({
    instance: randomUUID(),
    directory,
    tls: { key, certificate },
    signingKey: signing.privateKey,
    reviewToken: createKeyReviewer(() => keys, clock),
    tokenKeys: () => Promise.resolve(keys),
    operatorUsername: account(OPERATOR),
    agentUsername: account(AGENT),
    modelSource: createModelSource({
      readConfigMap: async (namespace, name, file) =>
        (await readConfigMap(client, namespace, name, file)) ??
        (await readLocalFile(downloads.get(`configmap://${name}/${file}`))),
      remote: createLocalSource(downloads),
    }),
    compiler: startModelCompiler({ entry: compilerEntry, folder: directory }),
    kernels: loadKernels().kernels,
    clock,
    logger: log,
    registry,
    twinsApi,
    onMerge,
    port: 0,
    healthPort: 0,
    host: '127.0.0.1',
  })
  const signingPublicKey = signing.publicKey.export({ type: 'spki', format: 'pem' })
  return { hub, authority, signingPublicKey }
}

async function readLocalFile(file: string | undefined): Promise<Uint8Array | undefined> {
  return file === undefined ? undefined : await readFile(file)
}

/** The command downloads remote sources before it starts the hub. */
function createLocalSource(files: ReadonlyMap<string, string>): ModelSource {
  return {
    load: ({ storageUri }) => {
      const file = files.get(storageUri)
      if (file === undefined)
        throw new SourceUnreachableError('NotFound', 'the folder has no file for this source')
      return createReadStream(file)
    },
  }
}
