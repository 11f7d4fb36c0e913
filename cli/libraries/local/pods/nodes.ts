// Acts as scheduler and kubelet: binds each pod to its node, runs it as a process, and stops it on deletion.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { TokenIssuer } from '#federation/coordinator/server/token-issuer.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { startInformer, type Informer } from '#operator/kube/informer.ts'
import type { KubeMetrics } from '#operator/kube/metrics.ts'
import { nodes, pods, type Pod } from '#operator/kube/resources.ts'
import { toKey, type Logger, type Random } from '#operator/kube/types.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import { toPodView } from '#operator/runtime/views.ts'
import type { Clock } from '#util/clock.ts'
import { buildPodCommand } from './command.ts'
import { prepareIdentity } from './identity.ts'
import { PodProcess } from './pod-process.ts'
import type { LocalTrainers } from './trainers.ts'

export interface LocalNodesOptions {
  readonly client: KubeClient
  readonly issuer: TokenIssuer
  /** Contains one directory per node. */
  readonly root: string
  /** Executable and arguments of the edge program. */
  readonly program: readonly string[]
  /** Environment variables passed to every process. As in a container, processes inherit no other variables. */
  readonly environment: Readonly<Record<string, string>>
  /** Runs the pods' container trainers. Without it, none is started. */
  readonly trainers?: LocalTrainers | undefined
  readonly clock: Clock
  /** Clock for the restart backoff. Defaults to `clock`. */
  readonly restartClock?: Clock
  readonly random: Random
  readonly log: Logger
  readonly metrics: KubeMetrics
}

/** Returns the directory that stands in for a node's disk. */
export const getDiskDir = (root: string, node: string): string => join(root, node, 'disk')

export class LocalNodes {
  readonly #options: LocalNodesOptions
  readonly #informer: Informer<Pod>
  /** Keyed by pod UID. */
  readonly #running = new Map<string, Promise<PodProcess>>()
  readonly #unsubscribe: () => void
  readonly #removing = new Set<string>()
  readonly #offNodes = new Set<string>()
  #isStopping = false

  constructor(options: LocalNodesOptions) {
    this.#options = options
    this.#informer = startInformer({ ...options, type: pods })
    this.#unsubscribe = this.#informer.cache.subscribe(({ type, object }) => {
      if (type !== 'deleted') this.#syncPod(object)
    })
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    this.#unsubscribe()
    await this.#informer.stop()
    const running = await Promise.allSettled(this.#running.values())
    await Promise.all(running.map(async (each) => each.status === 'fulfilled' && (await each.value.stop())))
  }

  isOff(node: string): boolean {
    return this.#offNodes.has(node)
  }

  /** Kills the node's processes. As on a cluster, its pods keep their last status and cannot finish terminating. */
  async switchOff(node: string): Promise<void> {
    this.#offNodes.add(node)
    await this.#setReady(node, 'Unknown')
    for (const { metadata } of this.#listPods(node)) {
      const { uid = '' } = metadata
      const process = await this.#running.get(uid)?.catch(() => undefined)
      await process?.kill()
      this.#running.delete(uid)
    }
  }

  /** Call only after `switchOff` has resolved. */
  async switchOn(node: string): Promise<void> {
    this.#offNodes.delete(node)
    for (const pod of this.#listPods(node)) this.#syncPod(pod)
    await this.#setReady(node, 'True')
  }

  #listPods(node: string): readonly Pod[] {
    return this.#informer.cache.list((pod) => toPodView(pod).node === node)
  }

  async #setReady(name: string, status: 'True' | 'Unknown'): Promise<void> {
    const { client, clock } = this.#options
    const conditions = [{ type: 'Ready', status, lastTransitionTime: formatTimestamp(clock.now()) }]
    await client.applyStatus(nodes, {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name },
      status: { conditions },
    })
  }

  #syncPod(pod: Pod): void {
    const { node, phase, deleting } = toPodView(pod)
    const hasEnded = !deleting && (phase === 'Succeeded' || phase === 'Failed')
    if (this.#offNodes.has(node) || hasEnded) return
    const { uid = '', deletionTimestamp } = pod.metadata
    const known = this.#running.get(uid)
    const work =
      deletionTimestamp !== undefined
        ? this.#remove(pod, known)
        : (known ?? this.#running.set(uid, this.#start(pod)).get(uid))
    work?.catch((error: unknown) => {
      this.#options.log.error(
        { pod: toKey(pod.metadata), error: String(error) },
        'failed to start or stop pod',
      )
    })
  }

  async #start(pod: Pod): Promise<PodProcess> {
    const { client, issuer, root, program, environment, clock, restartClock = clock } = this.#options
    const { name, namespace = '', uid = '' } = pod.metadata
    const { node } = toPodView(pod)
    await client.mergePatch(pods, { namespace, name }, { metadata: { uid }, spec: { nodeName: node } })
    const podDir = join(root, node, 'pods', `${name}-${uid}`)
    const location = { node, podDir, disk: getDiskDir(root, node) }
    const sidecar = this.#options.trainers?.prepare(pod, location)
    const command = buildPodCommand(pod, { ...location, trainerDir: sidecar?.sharedDir })
    if (command.tokenFile !== undefined) {
      const serviceAccount = pod.spec?.serviceAccountName ?? 'default'
      const token = await issuer.issue({ namespace, serviceAccount, pod: { name, uid, node } })
      await mkdir(join(command.tokenFile, '..'), { recursive: true })
      await writeFile(command.tokenFile, token, { mode: 0o600 })
    }
    const metadata = { name, namespace, uid }
    const init = await prepareIdentity(pod, location, this.#options)
    return new PodProcess({
      pod,
      command,
      sidecar,
      program,
      environment,
      podDir,
      clock: restartClock,
      updateStatus: async (running) => {
        if (this.#isStopping) return
        const status = init
          ? { ...running, initContainerStatuses: [init, ...(running.initContainerStatuses ?? [])] }
          : running
        await client.applyStatus(pods, { apiVersion: 'v1', kind: 'Pod', metadata, status })
      },
    })
  }

  async #remove(pod: Pod, running: Promise<PodProcess> | undefined): Promise<void> {
    const { name, namespace, uid = '' } = pod.metadata
    if (this.#removing.has(uid)) return
    this.#removing.add(uid)
    await running?.then((process) => process.stop())
    await this.#options.client.delete(pods, { namespace, name }, { uid, gracePeriodSeconds: 0 })
    this.#running.delete(uid)
    this.#removing.delete(uid)
  }
}
