// Simulates scheduler and kubelets: runs each pod as a simulated participant with a real pod-bound token.
import type { KubeClient } from '#operator/kube/api.ts'
import { startInformer } from '#operator/kube/informer.ts'
import type { Informer } from '#operator/kube/informer.ts'
import { pods } from '#operator/kube/resources.ts'
import type { Pod } from '#operator/kube/resources.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { resourceType } from '#operator/kube/types.ts'
import type { KubeObject, ObjectRef } from '#operator/kube/types.ts'
import { toPodView } from '#operator/runtime/views.ts'
import type { WorkerPool } from './worker-pool.ts'
import { requestToken } from './tokens.ts'

const CONCURRENCY = 16

export interface KubeletOptions {
  readonly client: KubeClient
  readonly namespace: string
  readonly crowds: WorkerPool
}

export class Kubelets {
  readonly #options: KubeletOptions
  readonly #informer: Informer<Pod>
  readonly #seen = new Set<string>()
  readonly #queue: Pod[] = []
  #inFlight = 0

  constructor(options: KubeletOptions) {
    this.#options = options
    const { client, namespace } = options
    this.#informer = startInformer({ ...createHarness(), client, type: pods, namespace })
    this.#informer.cache.subscribe(({ type, object }) => {
      const { uid = '', deletionTimestamp } = object.metadata
      const key = `${deletionTimestamp === undefined ? 'run' : 'end'} ${uid}`
      if (type === 'deleted' || this.#seen.has(key)) return
      this.#seen.add(key)
      this.#queue.push(object)
      this.#processNext()
    })
  }

  get podCount(): number {
    return this.#informer.cache.size
  }

  async stop(): Promise<void> {
    await this.#informer.stop()
  }

  #processNext(): void {
    if (this.#inFlight >= CONCURRENCY) return
    const pod = this.#queue.shift()
    if (!pod) return
    this.#inFlight += 1
    const work = pod.metadata.deletionTimestamp === undefined ? this.#startPod(pod) : this.#stopPod(pod)
    work
      .catch((error: unknown) => {
        const detail = `kubelet: ${String(error)}`
        const node = toPodView(pod).node
        this.#options.crowds.events.push({ kind: 'error', node, number: 0, detail, atMs: Date.now() })
      })
      .finally(() => {
        this.#inFlight -= 1
        this.#processNext()
      })
      .catch(() => undefined)
  }

  async #startPod(pod: Pod): Promise<void> {
    const { client, crowds } = this.#options
    const { name, namespace, uid = '' } = pod.metadata
    const ref = { namespace, name }
    const { node } = toPodView(pod)
    await bind(client, ref, node)
    await client.applyStatus(pods, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...ref, uid },
      status: { phase: 'Running' },
    })
    const bound = { apiVersion: 'v1', kind: 'Pod', name, uid }
    const token = await requestToken(client, { namespace, name: 'default' }, bound)
    crowds.send(node, { kind: 'participate', node, campaign: getCampaignUid(pod), token })
  }

  async #stopPod(pod: Pod): Promise<void> {
    const { client, crowds } = this.#options
    const { name, namespace, uid } = pod.metadata
    const { node } = toPodView(pod)
    crowds.send(node, { kind: 'end', node, campaign: getCampaignUid(pod) })
    await client.delete(pods, { namespace, name }, { uid, gracePeriodSeconds: 0 })
  }
}

function getCampaignUid({ metadata }: Pod): string {
  return metadata.ownerReferences?.[0]?.uid ?? ''
}

const bindings = resourceType<KubeObject & { target: object }>({
  apiVersion: 'v1',
  kind: 'Binding',
  plural: 'bindings',
  namespaced: true,
})

async function bind(client: KubeClient, ref: ObjectRef, node: string): Promise<void> {
  const target = { apiVersion: 'v1', kind: 'Node', name: node }
  await client.create(bindings, { apiVersion: 'v1', kind: 'Binding', metadata: ref, target })
}
