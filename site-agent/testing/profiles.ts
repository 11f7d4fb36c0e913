// An owner's DeviceProfile, as the site reads it.
import type { ModelFacts } from '#federation/sites/model-facts.ts'
import { type SiteProfile, parseProfile } from '../collection/profile.ts'

export const PUMPS = {
  name: 'pumps',
  mqtt: { address: 'mqtt://127.0.0.1:1883', topic: 'hall/{device}/state' },
  properties: [{ name: 'heat' }, { name: 'noise' }],
}
export const VALVES = {
  name: 'valves',
  mqtt: { address: 'mqtt://127.0.0.1:1883', topic: 'hall/{device}/command' },
  model: 'wear',
  dataset: 'live',
}
export const WEAR: ModelFacts = {
  takes: ['columns'],
  columns: ['heat'],
  classes: ['ok', 'fails'],
  learned: [],
}

export const toProfileText = (spec: object = {}, metadata: object = {}): string =>
  JSON.stringify({
    apiVersion: 'tributary.dev/v1alpha1',
    kind: 'DeviceProfile',
    metadata: { name: 'hall', ...metadata },
    spec: {
      nodeSelector: {},
      sensors: [PUMPS],
      datasets: [{ name: 'live', sensor: 'pumps' }],
      actuators: [VALVES],
      ...spec,
    },
  })

export const aSiteProfile = (spec: object = {}, readingsFolder = '/state/readings'): SiteProfile =>
  parseProfile(Buffer.from(toProfileText(spec)), { namespaces: ['study'], readingsFolder })
