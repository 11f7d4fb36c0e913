// Exports from a real hub to an in-memory registry, including a restart.
import { expect, it } from 'vitest'
import { modelPlan, Story, until } from '../testing/story.ts'
import { publisher } from './publisher.ts'
import { registryStandIn } from './testing/servers.ts'

const REGISTRY = 'oci://registry.example/models'

it('exports a rolled-out version once to the registry in the plan', async () => {
  const registry = registryStandIn()
  const login = { origin: 'https://registry.example', login: undefined, isNamed: () => true }
  const credentials = {
    registry: async () => Promise.resolve(login),
    bucket: async () => Promise.reject(new Error('no bucket credentials')),
  }
  const copies = publisher({ credentials, send: registry.send, now: () => Date.now() })
  const story = await Story.begin({ publisher: copies })
  try {
    // The plan may refer to a version before that version exists.
    const plan = modelPlan({ publishing: { storageUris: [REGISTRY], rolledOut: 1 } })
    await story.applyModel(plan)
    await until(async () => (await story.model()).places[0]?.version === 1)
    const { places, versions } = await story.model()
    expect(places).toMatchObject([
      { address: 'registry.example/models/city/traffic:v1', next: 0, reason: '' },
    ])
    expect([...registry.kept.keys()]).toContain(`/v2/models/city/traffic/blobs/${versions[0]?.digest ?? ''}`)

    const asked = registry.asked.length
    await story.restart()
    await story.applyModel(plan)
    expect((await story.model()).places).toEqual(places)
    expect(registry.asked).toHaveLength(asked)
  } finally {
    await story.end()
  }
})
