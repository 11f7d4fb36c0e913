import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { publish } from '../../testing/published-models.ts'
import { Catalog } from '../install/catalog.ts'
import { NO_RUNTIME } from '../runtime/no-runtime.ts'
import { listDatedModels, saveCreationTimes } from './creation-times.ts'
import { ModelStore } from './store.ts'

it.each([
  { city: 1, port: 2, loaded: ['port', 'city'], want: 'city' },
  { city: 2, port: 1, loaded: ['city', 'port'], want: 'port' },
  { city: 1, port: 1, loaded: ['port', 'city'], want: 'city' },
  { city: 1, port: 2, loaded: ['port'], want: 'loading' },
  { city: undefined, port: 2, loaded: ['city', 'port'], want: 'missing' },
])(
  'resolves a shared name to $want, also after a restart (created: city $city, port $port; loaded: $loaded)',
  async ({ city, port, loaded, want }) => {
    const folder = await mkdtemp(join(tmpdir(), 'names-'))
    const store = new ModelStore(folder)
    const desired = [
      { namespace: 'port', name: 'traffic', createdUnixMs: port },
      { namespace: 'city', name: 'traffic', createdUnixMs: city },
    ]
    await saveCreationTimes(
      store,
      desired.map((model) => ({ ...model, createdUnixMs: 7 })),
    )
    await saveCreationTimes(store, desired)
    for (const expected of [desired, await listDatedModels(store)]) {
      const catalog = new Catalog()
      catalog.expect(expected)
      for (const namespace of loaded)
        catalog.activate({
          manifest: publish({ namespace }).manifest,
          manifestDigest: '',
          thread: NO_RUNTIME,
        })
      const lookup = catalog.find('traffic')
      expect(lookup.kind === 'found' ? lookup.serving.manifest.namespace : lookup.kind).toBe(want)
    }
    await rm(folder, { recursive: true })
  },
)
