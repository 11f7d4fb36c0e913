// Reads objects for commands that print once and exit. Nothing is retried, and errors name the remedy.
import { Registry } from 'prom-client'
import type { KubeClient, ListOptions } from '#operator/kube/api.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { createKubeMetrics } from '#operator/kube/metrics.ts'
import { collectionPath } from '#operator/kube/paths.ts'
import { createTransport } from '#operator/kube/transport.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import { type ConnectionFlags, loadConnection, USER_AGENT } from './connection.ts'
import { readServerTime } from './server-time.ts'

export interface ReaderFlags extends ConnectionFlags {
  /** In seconds; 0 waits forever. */
  requestTimeout?: number
}

interface Available<T> {
  items: T[]
  problem?: string
}

/** Longer timers overflow and fire at once. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1

const METADATA_ONLY = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1'
const MAX_METADATA_BYTES = 64 * 2 ** 20

export class ClusterReader implements Disposable {
  readonly client: KubeClient
  /** From --namespace or the context. */
  readonly namespace: string
  readonly #config: ReturnType<typeof loadConnection>['config']
  readonly #timeoutMs: number

  constructor(flags: ReaderFlags) {
    const { config, namespace } = loadConnection(flags)
    const { requestTimeout = 10 } = flags
    this.namespace = namespace || 'default'
    this.#config = config
    this.#timeoutMs = Math.min(requestTimeout * 1000 || Infinity, MAX_TIMEOUT_MS)
    const metrics = createKubeMetrics(new Registry())
    this.client = createKubeClient(config, { metrics, userAgent: USER_AGENT, timeoutMs: this.#timeoutMs })
  }

  [Symbol.dispose](): void {
    this.client.close()
  }

  /** Lists all namespaces unless `options` names one. */
  list<T extends KubeObject>(type: ResourceType<T>, options: ListOptions): Promise<T[]> {
    return this.#explainFailure(this.client.listAll(type, options), type, options.namespace)
  }

  /** For a kind that the command can do without: if the cluster lacks it or denies it, `problem` says so. */
  listIfAvailable<T extends KubeObject>(type: ResourceType<T>, options: ListOptions): Promise<Available<T>> {
    return ifAvailable(this.list(type, options))
  }

  /** Like `listIfAvailable`, but downloads only metadata. */
  async listNames(type: ResourceType<KubeObject>, namespace?: string): Promise<Available<string>> {
    const transport = createTransport(this.#config, USER_AGENT)
    const request = { method: 'GET', path: collectionPath(type, namespace), accept: METADATA_ONLY }
    const names = transport
      .json({ ...request, timeoutMs: this.#timeoutMs }, MAX_METADATA_BYTES)
      .then((list) =>
        ((list as { items: KubeObject[] | null }).items ?? []).map(({ metadata }) => metadata.name),
      )
      .finally(() => transport.close())
    return ifAvailable(this.#explainFailure(names, type, namespace))
  }

  async readTime(): Promise<number | undefined> {
    const transport = createTransport(this.#config, USER_AGENT)
    return await readServerTime(transport, this.#timeoutMs).finally(() => transport.close())
  }

  async #explainFailure<T>(
    reading: Promise<T>,
    type: ResourceType<KubeObject>,
    namespace?: string,
  ): Promise<T> {
    try {
      return await reading
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      throw new Error(this.#explain(error, type, namespace), { cause: error })
    }
  }

  #explain(error: ApiError, { kind, plural }: ResourceType<KubeObject>, namespace?: string): string {
    const server = `the API server at ${this.#config.getCurrentCluster()?.server ?? '(no cluster in the context)'}`
    const { detail } = error
    if (error.reason === 'Timeout')
      return `${server} did not respond within ${this.#timeoutMs / 1000} s; check the network, or raise --request-timeout`
    switch (error.status) {
      case 0:
        return `cannot read from ${server}: ${detail || 'the connection failed'}; check --context and --kubeconfig`
      case 401:
        return `${server} did not accept the kubeconfig's credentials; log in again`
      case 403:
        return namespace === undefined
          ? `${detail}; to read one namespace, use --namespace`
          : `${detail}; ask for the role view in namespace ${namespace}, or choose another with --namespace`
      case 404:
        return `the cluster has no kind ${kind}; install or upgrade Tributary's chart, or check --context`
      default:
        return `${server} failed to list ${plural}: ${error.status} ${detail}`
    }
  }
}

async function ifAvailable<T>(reading: Promise<T[]>): Promise<Available<T>> {
  try {
    return { items: await reading }
  } catch (error) {
    const { cause, message } = error as Error
    if (cause instanceof ApiError && [403, 404].includes(cause.status)) return { items: [], problem: message }
    throw error
  }
}
