// Tests which messages an agent receives about a version delta. The test uses real TLS.
import { RELEASE } from '#federation/releases.ts'
import { expect, it } from 'vitest'
import { agentToken, tinyCompiler } from '../testing/fakes.ts'
import { modelPlan, Scenario, until } from '../testing/scenario.ts'

it('announces a new version at once and its delta later, but sends no message just to withdraw the delta', async () => {
  const computing = Promise.withResolvers<Buffer>()
  const scenario = await Scenario.start({
    compiler: { ...tinyCompiler, modelDelta: async () => computing.promise },
  })
  try {
    await scenario.modelReady()
    const [first] = (await scenario.model()).versions
    const { stream, desired } = scenario.follow('a', [])
    const report = (version: number, digest = ''): void => {
      const served = { namespace: 'city', name: 'traffic', version, digest }
      const failure = { failureReason: '', failureMessage: '', failedVersion: 0 }
      stream.write({ softwareVersion: RELEASE, models: [{ ...served, ...failure }] })
    }
    report(1, first?.digest)
    await until(async () => (await scenario.model()).agents.length === 1)
    await scenario.publishNext()
    await until(() => desired.at(-1)?.models[0]?.version === 2)
    expect(desired.at(-1)?.models[0]?.deltas).toEqual([])
    computing.resolve(Buffer.from('difference'))
    await until(() => desired.at(-1)?.models[0]?.deltas.length === 1)
    const [delta] = desired.at(-1)?.models[0]?.deltas ?? []
    expect(delta?.baseDigest).toBe(first?.digest)
    const digest = delta?.blob?.digest ?? ''
    expect((await scenario.blob(digest, agentToken('a'))).body.toString()).toBe('difference')
    const messages = desired.length
    report(2, (await scenario.model()).versions[0]?.digest)
    await until(async () => (await scenario.model()).agents[0]?.version === 2)
    // Adding a rollout makes the hub recompute every node's desired models.
    const steps = [{ nodes: '100%', minReadySeconds: 0 }]
    await scenario.applyModel(
      modelPlan({ rollout: { rollout: JSON.stringify({ steps }), steps: [], heldNodes: [] } }),
    )
    await until(async () => (await scenario.model()).rollout !== undefined)
    await scenario.applyModel(modelPlan({ servingNodes: ['elsewhere'] }))
    await until(() => desired.at(-1)?.models.length === 0)
    expect(desired).toHaveLength(messages + 1)
    stream.cancel()
  } finally {
    await scenario.stop()
  }
})
