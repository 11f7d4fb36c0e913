// Runs the operator in-process and restarts it with empty caches after simulated crashes. As with SIGKILL, a crash
// breaks all connections, and nothing more from that instance reaches the API server or the hub.
import type { KubeConfig } from '@kubernetes/client-node'
import { createKubeClient } from '#operator/kube/client.ts'
import type { Leadership } from '#operator/kube/lease.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { startCaches } from '#operator/runtime/caches.ts'
import { startControllers } from '#operator/controllers.ts'
import type { OperatorOptions } from '#operator/controllers.ts'
import type { Clock } from '#util/clock.ts'
import type { FaultyHubClient } from './faulty-hub-client.ts'

export interface OperatorRunnerOptions {
  /** Points at the fault proxy. */
  kubeConfig: KubeConfig
  port: () => FaultyHubClient
  /** Resets all of the operator's open connections. */
  cut: () => void
  clock: Clock
  namespace: string
  /** Timeout of one request to the API server. */
  requestTimeoutMs: number
}

interface Instance {
  kill: () => void
  waitForExit: () => Promise<void>
}

/** Simulates a container's restart delay. Meanwhile, the crashed instance's in-flight requests arrive. */
const RESTART_AFTER_MS = 30

export class OperatorRunner {
  readonly #options: OperatorRunnerOptions
  readonly #instances: Instance[] = []
  #restart: NodeJS.Timeout | undefined
  #stopped = false
  /** Recent errors logged by the operator, newest last. */
  readonly errors: string[] = []

  constructor(options: OperatorRunnerOptions) {
    this.#options = options
  }

  start(): void {
    this.#instances.push(this.#startInstance())
  }

  /** Crashes the operator and schedules a restart. */
  crash(): void {
    // A late request may trigger the fault after the plan has finished. Restarting then would leak an instance.
    if (this.#stopped) return
    this.#instances.at(-1)?.kill()
    this.#options.cut()
    clearTimeout(this.#restart)
    this.#restart = setTimeout(() => {
      this.start()
    }, RESTART_AFTER_MS)
  }

  async stop(): Promise<void> {
    this.#stopped = true
    clearTimeout(this.#restart)
    this.#instances.at(-1)?.kill()
    await Promise.all(this.#instances.map((instance) => instance.waitForExit()))
  }

  #startInstance(): Instance {
    const { kubeConfig, clock, namespace, requestTimeoutMs } = this.#options
    const harness = createHarness(clock)
    const hub = this.#options.port()
    const client = createKubeClient(kubeConfig, { metrics: harness.metrics, timeoutMs: requestTimeoutMs })
    const log = { ...harness.log, error: this.#recordError }
    const options: OperatorOptions = {
      ...harness,
      client,
      hub,
      log,
      instance: 'operator',
      podSettings: POD_SETTINGS,
      installation: { namespace, ownerReferences: [] },
    }
    const ended = new AbortController()
    const leadership: Leadership = {
      signal: ended.signal,
      assertHeld: () => {
        ended.signal.throwIfAborted()
      },
    }
    const watches = startCaches(options)
    const leading = startControllers(options, watches.caches, leadership)
    // An instance that crashes before its caches sync never becomes leader.
    const led = leading.catch((error: unknown) => {
      if (!ended.signal.aborted) this.#recordError({ err: error }, 'operator failed to start')
      return undefined
    })
    let stopped: Promise<void> = Promise.resolve()
    return {
      kill: () => {
        ended.abort(new Error('killed'))
        hub.die()
        stopped = watches.stop()
      },
      waitForExit: async () => {
        await led.then((running) => running?.stop())
        await stopped
        client.close()
      },
    }
  }

  readonly #recordError = (fields: object, message: string): void => {
    const { key = '', err } = fields as { key?: string; err?: unknown }
    this.errors.push(`${message} ${key} ${err instanceof Error ? err.message : ''}`)
    if (this.errors.length > 20) this.errors.shift()
  }
}

const POD_SETTINGS = {
  image: 'tributary/edge-agent:test',
  imagePullPolicy: 'Never' as const,
  hubAddress: '192.0.2.1:30843',
  hubCertificateAuthority: 'PEM',
  campaignsFolder: '/var/lib/tributary/campaigns',
}
