// Twins for tests and benchmarks, and a twins API on loopback that serves them.
import { pino } from 'pino'
import { Registry } from 'prom-client'
import type { WallClock } from '#util/clock.ts'
import { createTwinsCertificates } from '#operator/bootstrap/certificates.ts'
import type { TwinsAccess } from '../access.ts'
import { startTwinsApi, type TwinsApiSettings } from '../server.ts'
import { TwinStore } from '../store/store.ts'
import type { Twin } from '../store/twin.ts'
import type { Endpoint } from './client.ts'

/** A classifier's twin in the namespace `city`. The version tells its states apart. */
export function makeTwin(index: number, modelVersion = 1, timeMs = 0): Twin {
  return {
    namespace: 'city',
    profile: 'roadside',
    dataset: 'traffic',
    model: 'congestion',
    device: `segment-${String(index).padStart(6, '0')}`,
    node: `edge-${Math.floor(index / 100)}`,
    prediction: {
      modelVersion,
      timeMs,
      class: 'slow',
      probabilities: { slow: 0.7125, free: 0.2, jam: 0.0875 },
    },
    actuators: [{ name: 'signal', desired: 'relief', delivered: 'relief', failSafe: false }],
  }
}

export function createStore(count: number): TwinStore {
  const profiles = ['roadside', 'tunnel'].map((name, silentNodes) => ({ name, silentNodes }))
  const store = new TwinStore((namespace) => (namespace === 'city' ? profiles : []))
  for (let index = 0; index < count; index += 1) store.set(makeTwin(index))
  return store
}

/** A token that starts with `reader` is the name of a user who may read the namespace `city`. */
export const CITY_READERS: TwinsAccess = {
  authenticate: (token) => Promise.resolve(token.startsWith('reader') ? { username: token } : undefined),
  authorize: (_user, { namespace }) => Promise.resolve(namespace === 'city'),
}

export interface TestApi extends Endpoint {
  readonly registry: Registry
  close(): Promise<void>
}

export async function startTestApi(
  store: TwinStore,
  given: Partial<TwinsApiSettings> & { readonly clock?: WallClock } = {},
): Promise<TestApi> {
  const tls = await createTwinsCertificates('tributary-system', Date.now())
  const { clock = { now: () => Date.now() }, ...settings } = given
  const registry = new Registry()
  const hub = { instance: crypto.randomUUID(), host: '127.0.0.1', logger: pino({ enabled: false }) }
  const all = { port: 0, tls, access: CITY_READERS, ...settings }
  return { ...(await startTwinsApi(store, all, { ...hub, clock, registry })), ca: tls.authority, registry }
}
