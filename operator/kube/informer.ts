// An informer: a watch that feeds a cache until it is stopped. The cache stores only what `transform` returns.

import { getErrorMessage } from '#util/errors.ts'
import type { Clock } from '#util/clock.ts'
import { Cache } from './cache.ts'
import type { Transform, ReadonlyCache } from './cache.ts'
import type { KubeClient, Selection } from './api.ts'
import type { KubeMetrics } from './metrics.ts'
import { toKey } from './types.ts'
import type { KubeObject, Logger, Random, ResourceType } from './types.ts'
import { runWatch, WATCH_TIMING } from './watch.ts'
import type { WatchTiming } from './watch.ts'

export interface InformerOptions<T extends KubeObject> extends Selection {
  client: KubeClient
  type: ResourceType<T>
  /** Trims an object for the cache; must keep its name, namespace, uid and resourceVersion. */
  transform?: Transform<T> | undefined
  clock: Clock
  random: Random
  log: Logger
  metrics: KubeMetrics
  timing?: Partial<WatchTiming> | undefined
}

export interface Informer<T extends KubeObject> {
  readonly cache: ReadonlyCache<T>
  /** Stops the watch, and resolves when it has exited. */
  stop(): Promise<void>
}

export function startInformer<T extends KubeObject>(options: InformerOptions<T>): Informer<T> {
  const { client, type, namespace, labelSelector, fieldSelector, log, metrics, clock, random } = options
  const resource = type.plural
  const stopping = new AbortController()
  const timing = { ...WATCH_TIMING, ...options.timing }
  const { serverTimeoutSeconds, idleTimeoutMs } = timing
  const selection = { namespace, labelSelector, fieldSelector, signal: stopping.signal }
  const transform = guardTransform(options)
  const cache = new Cache<T>((error) => {
    log.error({ err: error, resource }, 'cache subscriber failed')
  })
  const done = runWatch({
    source: {
      list: (limit, continueToken) => client.list(type, { ...selection, limit, continueToken }),
      watch: (resourceVersion) =>
        client.watch(type, { ...selection, resourceVersion, serverTimeoutSeconds, idleTimeoutMs }),
    },
    sink: (output) => {
      const before = cache.size
      cache.receive(output, transform)
      // Add the difference instead of setting the gauge, because several caches may share one resource label.
      metrics.cacheObjects.inc({ resource }, cache.size - before)
    },
    onInterruption: ({ reason, message, delayMs }) => {
      metrics.watchRestarts.inc({ resource, reason })
      log.warn({ resource, reason, message, delayMs: Math.round(delayMs) }, 'watch interrupted; retrying')
    },
    timing,
    clock,
    random,
    signal: stopping.signal,
  })
  return {
    cache,
    stop: () => {
      stopping.abort(new Error('informer stopped'))
      return done
    },
  }
}

/** If the transform throws, logs the error and skips that object, so that the watch continues. */
function guardTransform<T extends KubeObject>(options: InformerOptions<T>): Transform<T> {
  const transform = options.transform ?? withoutManagedFields
  return (object, cached) => {
    try {
      return transform(object, cached)
    } catch (error) {
      const fields = {
        resource: options.type.plural,
        key: toKey(object.metadata),
        message: getErrorMessage(error),
      }
      options.log.error(fields, 'failed to transform object; not caching it')
      return undefined
    }
  }
}

export function withoutManagedFields<T extends KubeObject>(object: T): T {
  const metadata: T['metadata'] & { managedFields?: unknown } = { ...object.metadata }
  delete metadata.managedFields
  return { ...object, metadata }
}
