// Tests exports from a real hub to an in-memory registry, including a hub restart.
import { expect, it } from 'vitest'
import { modelPlan, Scenario, until } from '../testing/scenario.ts'
import { createExporter } from './exporter.ts'
import { fakeRegistry } from './testing/fake-servers.ts'

const REGISTRY = 'oci://registry.example/models'

it('exports a rolled-out version to the planned registry exactly once', async () => {
  const registry = fakeRegistry()
  const login = { origin: 'https://registry.example', login: undefined, isAllowed: () => true }
  const credentials = {
    registry: async () => Promise.resolve(login),
    bucket: async () => Promise.reject(new Error('no bucket credentials')),
  }
  const exporter = createExporter({ credentials, send: registry.send, now: () => Date.now() })
  const scenario = await Scenario.start({ exporter })
  try {
    // The plan may refer to a version before that version exists.
    const plan = modelPlan({ publishing: { storageUris: [REGISTRY], rolledOut: 1 } })
    await scenario.applyModel(plan)
    await until(async () => (await scenario.model()).places[0]?.version === 1)
    const { places, versions } = await scenario.model()
    expect(places).toMatchObject([
      { address: 'registry.example/models/city/traffic:v1', next: 0, reason: '' },
    ])
    expect([...registry.objects.keys()]).toContain(
      `/v2/models/city/traffic/blobs/${versions[0]?.digest ?? ''}`,
    )

    const requestCount = registry.requests.length
    await scenario.restart()
    await scenario.applyModel(plan)
    expect((await scenario.model()).places).toEqual(places)
    expect(registry.requests).toHaveLength(requestCount)
  } finally {
    await scenario.stop()
  }
})
