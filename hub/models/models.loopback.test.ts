// The model lifecycle over real TLS: download, rejection, publishing, signing, and distribution to serving nodes.
import { generateKeyPairSync } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { RELEASE } from '#federation/releases.ts'
import { verifyManifest } from '#federation/artifact/manifest.ts'
import { ModelState_Phase } from '#federation/wire/generated/tributary.ts'
import { call } from '../testing/clients.ts'
import { agentToken, operatorToken, tinyModel } from '../testing/fakes.ts'
import { MODEL } from '#federation/coordinator/testing/plans.ts'
import { modelPlan, Scenario, until } from '../testing/scenario.ts'

let scenario: Scenario
beforeEach(async () => {
  scenario = await Scenario.start()
})
afterEach(async () => scenario.stop())

describe('model lifecycle', () => {
  it("rejects an invalid model permanently and reports the compiler's message", async () => {
    scenario.test.files.set('configmap://bad/model.onnx', Buffer.from('BAD'))
    await scenario.applyModel(modelPlan({ storageUri: 'configmap://bad/model.onnx' }))
    await until(async () => (await scenario.model()).phase === ModelState_Phase.REFUSED)
    expect(await scenario.model()).toMatchObject({ message: 'operator Scan has no gradient' })
  })

  it('rejects a file whose digest does not match, and names both digests', async () => {
    const digest = `sha256:${'0'.repeat(64)}`
    await scenario.applyModel(modelPlan({ digest }))
    await until(async () => (await scenario.model()).phase === ModelState_Phase.REFUSED)
    expect((await scenario.model()).message).toMatch(/has digest sha256:.* expected sha256:0000/)
  })

  it('reports a missing source as unreachable and becomes ready once the source exists', async () => {
    await scenario.applyModel(modelPlan({ storageUri: 'configmap://later/model.onnx' }))
    await until(async () => (await scenario.model()).phase === ModelState_Phase.UNREACHABLE)
    scenario.test.files.set('configmap://later/model.onnx', tinyModel(Float32Array.of(1)))
    await until(async () => (await scenario.model()).phase === ModelState_Phase.READY)
    expect(await scenario.model()).toMatchObject({ parameterCount: 1, versions: [{ version: 1 }] })
  })

  it('removes a deleted model and its blobs', async () => {
    await scenario.modelReady()
    const [version] = (await scenario.model()).versions
    const { stream, desired } = scenario.follow('a')
    await until(() => desired.at(-1)?.models.length === 1)
    const remove = scenario.clients.control.deleteModel.bind(scenario.clients.control)
    await call(remove, { uid: MODEL }, operatorToken)
    expect((await scenario.model()).phase).toBe(ModelState_Phase.UNKNOWN)
    expect((await scenario.blob(version?.digest ?? '')).status).toBe(404)
    await until(() => desired.at(-1)?.models.length === 0)
    stream.cancel()
  })

  it('distributes a model only to its serving nodes', async () => {
    await scenario.modelReady()
    const { stream, desired } = scenario.follow('elsewhere')
    await until(() => desired.length > 0)
    expect(desired).toEqual([{ models: [] }])
    await scenario.applyModel(modelPlan({ servingNodes: ['elsewhere'] }))
    await until(() => desired.at(-1)?.models[0]?.version === 1)
    stream.cancel()
  })

  it("tracks each agent's loaded version and connection state", async () => {
    await scenario.modelReady()
    const { stream } = scenario.follow('a')
    const loaded = { failureReason: '', failureMessage: '', failedVersion: 0 }
    const served = {
      namespace: 'city',
      name: 'traffic',
      version: 1,
      digest: `sha256:${'0'.repeat(64)}`,
      ...loaded,
    }
    stream.write({ softwareVersion: RELEASE, models: [served] })
    await until(async () => (await scenario.model()).agents.length > 0)
    const agent = { node: 'a', version: 1, connected: true, silentSinceUnixMs: 0 }
    expect((await scenario.model()).agents).toMatchObject([agent])
    stream.cancel()
    await until(async () => (await scenario.model()).agents[0]?.connected === false)
    expect((await scenario.model()).agents[0]?.silentSinceUnixMs).toBeGreaterThan(0)
  })

  it('tracks an agent that reported before its node was added to the serving nodes', async () => {
    await scenario.modelReady()
    const { stream, desired } = scenario.follow('late', ['traffic'])
    await until(() => desired.length > 0)
    await scenario.applyModel(modelPlan({ servingNodes: ['late'] }))
    await until(async () => (await scenario.model()).agents.length > 0)
    expect((await scenario.model()).agents).toMatchObject([{ node: 'late', version: 1, connected: true }])
    stream.cancel()
  })
})

describe('signing key rotation', () => {
  it('re-signs published versions before the hub accepts requests again', async () => {
    const changes = { signingKey: generateKeyPairSync('ed25519').privateKey }
    const rotated = await Scenario.start(changes)
    try {
      await rotated.modelReady()
      const keys = generateKeyPairSync('ed25519')
      changes.signingKey = keys.privateKey
      await rotated.restart()
      const { desired } = rotated.follow('a')
      await until(() => desired.length > 0)
      const digest = desired[0]?.models[0]?.manifest?.digest ?? ''
      const envelope = await rotated.blob(digest, agentToken('a'))
      expect(verifyManifest(envelope.body, [keys.publicKey])).toMatchObject({ name: 'traffic', version: 1 })
    } finally {
      await rotated.stop()
    }
  })
})

describe('agent whose current manifest has a signing time in the future', () => {
  it('receives a re-signed manifest that other agents do not get', async () => {
    await scenario.modelReady()
    const ahead = scenario.follow('a')
    const other = scenario.follow('b')
    await until(() => ahead.desired.length === 1 && other.desired.length === 1)
    const floorUnixMs = Date.now() + 86_400_000
    const rejection = { failureReason: 'VersionRollback', failureMessage: '', failedVersion: 1 }
    const details = { counts: [], heldSinceUnixMs: 0, preparedVersion: 0, floorUnixMs }
    const model = { namespace: 'city', name: 'traffic', version: 0, digest: '', ...rejection, details }
    ahead.stream.write({ softwareVersion: RELEASE, models: [model] })
    await until(() => ahead.desired.length === 2)
    const digest = ahead.desired[1]?.models[0]?.manifest?.digest ?? ''
    const envelope = JSON.parse((await scenario.blob(digest, agentToken('a'))).body.toString()) as {
      payload: string
    }
    const manifest = JSON.parse(Buffer.from(envelope.payload, 'base64').toString()) as { created: string }
    expect(Date.parse(manifest.created)).toBeGreaterThan(floorUnixMs)
    expect(other.desired).toHaveLength(1)
  })
})

describe('invalid agent report', () => {
  it('is not stored, and the error names the invalid field', async () => {
    await scenario.modelReady()
    const { stream } = scenario.follow('a')
    const ended = new Promise<unknown>((resolve) => stream.once('error', resolve))
    const loaded = { failureReason: '', failureMessage: '', failedVersion: 0 }
    const served = { namespace: 'city', name: 'traffic', version: 1, ...loaded }
    stream.write({ softwareVersion: RELEASE, models: [{ ...served, digest: 'x'.repeat(3_000_000) }] })
    const details = expect.stringContaining('models.0.digest') as string
    expect(await ended).toMatchObject({ code: 3, details })
    expect((await scenario.model()).agents).toEqual([])
  })
})
