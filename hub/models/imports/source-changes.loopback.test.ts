// A changed spec.source on a running hub. The fake nodes install whatever the hub sends.
import { afterEach, describe, expect, it } from 'vitest'
import { getSourceId } from '#federation/artifact/origin.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import { ModelState_Phase as Phase, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { TestFleet } from '../../recovery/testing/fleet.ts'
import { changeSource, file, listVersions, TAG, waitForSource } from '../../recovery/testing/sources.ts'
import { floats, patch } from '../../testing/clients.ts'
import { podToken, tinyModel } from '../../testing/fakes.ts'
import { MODEL_URI } from '../../testing/harness.ts'
import { until } from '../../testing/scenario.ts'

let fleet: TestFleet
afterEach(async () => fleet.stop())

const served = (): number[][] => fleet.nodes.map((node) => node.served)
const rollout = (spec: object) => ({ rollout: { rollout: JSON.stringify(spec), steps: [], heldNodes: [] } })
const CANARY = { steps: [{ nodes: 1, minReadySeconds: 600 }] }

async function startWithCanary(): Promise<void> {
  fleet = await TestFleet.start()
  fleet.spec = rollout(CANARY)
  await fleet.apply()
  await fleet.waitUntilServing(2)
}

describe('a changed source', () => {
  it('becomes the next version, with its origin in the signed manifest', async () => {
    fleet = await TestFleet.start()
    const storageUri = 'https://models.example/next.onnx?signature=secret'
    const digest = computeDigest(file(7))
    expect(await changeSource(fleet, storageUri, file(7))).toMatchObject({
      reason: 'Imported',
      version: 3,
      digest,
    })
    await fleet.waitUntilServing(3)
    const origin = { type: 'Source', uri: 'https://models.example/next.onnx', digest }
    expect((await fleet.state()).versions[0]).toMatchObject({ origin, campaign: '', parentDigest: '' })
    expect(fleet.nodes[0].stored[0]?.manifest.origin).toEqual({
      ...origin,
      sourceId: getSourceId({ storageUri }),
    })
    await fleet.waitUntilServing(await fleet.train())
    expect((await fleet.state()).versions[0]).toMatchObject({ version: 4, parentDigest: digest })
  })

  it.each([
    [
      'does not fit',
      tinyModel(Float32Array.of(1)),
      'SourceRejected',
      /^SignatureMismatch: .* version 2: the input has/,
    ],
    ['cannot be served', Buffer.from('text'), 'SourceRejected', /^OperatorNotSupported: /],
    ['is missing', undefined, 'SourceUnreachable', /there is no oci:.*will retry$/],
  ])('that %s leaves the model ready for campaigns', async (_name, bytes, reason, message) => {
    fleet = await TestFleet.start()
    const source = await changeSource(fleet, TAG, bytes)
    expect([source?.reason, (await fleet.state()).phase]).toEqual([reason, Phase.READY])
    expect(source?.message).toMatch(message)
    await expect
      .poll(async () => (await fleet.scenario.blob(computeDigest(bytes ?? file(7)))).status)
      .toBe(404)
    await fleet.waitUntilServing(await fleet.train())
    expect(served()[0]).toEqual([1, 2, 3])
    expect(await changeSource(fleet, `${TAG}2`, file(7))).toMatchObject({ reason: 'Imported', version: 4 })
  })

  it('is read again only when its revision changes, however the tag moves', async () => {
    fleet = await TestFleet.start()
    await changeSource(fleet, TAG, file(7))
    fleet.scenario.test.files.set(TAG, file(8))
    await fleet.backUp()
    expect(await waitForSource(fleet)).toMatchObject({ version: 3, digest: computeDigest(file(7)) })
    expect(await changeSource(fleet, TAG, undefined, { sourceRevision: 1 })).toMatchObject({
      version: 4,
      digest: computeDigest(file(8)),
    })
  })

  it('makes no version from a file in the lineage, unless it is forced, and then only once', async () => {
    fleet = await TestFleet.start()
    const trained = fleet.nodes[0].stored[0]?.file
    await changeSource(fleet, TAG, file(7))
    const known = { reason: 'AlreadyInLineage' }
    expect(await changeSource(fleet, MODEL_URI)).toMatchObject({ ...known, version: 1 })
    expect(await changeSource(fleet, 's3://copy/first', file(0))).toMatchObject({ ...known, version: 1 })
    expect(await changeSource(fleet, 's3://copy/trained', trained)).toMatchObject({ ...known, version: 2 })
    const force = async () => changeSource(fleet, MODEL_URI, undefined, { sourceForce: true })
    expect(await force()).toMatchObject({ reason: 'Imported', version: 4 })
    await fleet.waitUntilServing(4)
    await changeSource(fleet, TAG)
    await force()
    expect(await listVersions(fleet)).toEqual([4, 3, 2, 1])
  })

  it('waits for the rollout that is under way, and follows it if that is aborted', async () => {
    await startWithCanary()
    await changeSource(fleet, TAG, file(7))
    await until(() => fleet.nodes.some(({ version }) => version === 3))
    await changeSource(fleet, `${TAG}2`, file(8))
    expect((await fleet.state()).rollout).toMatchObject({ stable: 2, candidate: 3 })
    Object.assign(fleet.spec, rollout({ ...CANARY, abort: { version: 3 } }))
    await fleet.apply()
    await until(() => fleet.nodes.some(({ version }) => version === 4))
    expect((await fleet.state()).rollout).toMatchObject({ stable: 2, candidate: 4, refused: [3] })
    expect(fleet.nodes.map(({ version }) => version).sort()).toEqual([2, 4])
  })
})

describe('a campaign that started before an import', () => {
  async function finishRound(): Promise<void> {
    const { scenario } = fleet
    await scenario.applyCampaign()
    const run = async (node: string): Promise<void> => {
      const pod = scenario.participant(node)
      const update = await scenario.buildUpdate(pod, node, floats(5, 5, 5, 5))
      await patch(scenario.endpoint, update, { token: podToken(node) })
      await scenario.evaluate(pod, 10, { loss: 1 })
    }
    await Promise.all(['a', 'b'].map(run))
    await scenario.waitForPhase(RoundState_Phase.DONE)
  }

  it('fails instead of replacing the imported version', async () => {
    fleet = await TestFleet.start()
    await finishRound()
    await changeSource(fleet, TAG, file(7))
    await expect(fleet.scenario.publish(1)).rejects.toThrow(
      /started from version 2, and the imported version 3/,
    )
    expect((await fleet.scenario.campaign(CAMPAIGN)).failureReason).toBe('BaseReplaced')
    expect(await listVersions(fleet)).toEqual([3, 2, 1])
  })

  it('waits while the import is a canary, and publishes once it is rolled back', async () => {
    await startWithCanary()
    await finishRound()
    await changeSource(fleet, TAG, file(7))
    await expect(fleet.scenario.publish(1)).rejects.toThrow(/version 3 is being rolled out/)
    expect((await fleet.scenario.campaign(CAMPAIGN)).failureReason).toBe('')
    Object.assign(fleet.spec, rollout({ ...CANARY, abort: { version: 3 } }))
    await fleet.apply()
    await until(async () => (await fleet.state()).rollout?.refused.includes(3) === true)
    expect((await fleet.scenario.publish(1)).version).toBe(4)
  })
})
