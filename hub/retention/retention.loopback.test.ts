// spec.revisionHistoryLimit on a running hub. The fake nodes install whatever the hub sends.
import { afterEach, describe, expect, it } from 'vitest'
import { computeDigest } from '#util/digest.ts'
import { TestFleet } from '../recovery/testing/fleet.ts'
import { changeSource, file, TAG } from '../recovery/testing/sources.ts'

let fleet: TestFleet
afterEach(async () => fleet.stop())

const FAST = { retentionIntervalMs: 20 }
const rollout = (spec: object) => ({ rollout: { rollout: JSON.stringify(spec), steps: [], heldNodes: [] } })
const listStored = async (): Promise<number[]> => (await fleet.state()).versions.map(({ version }) => version)
const expectStored = async (...versions: number[]): Promise<void> => expect.poll(listStored).toEqual(versions)

async function update(spec: TestFleet['spec']): Promise<void> {
  fleet.spec = { ...fleet.spec, ...spec }
  await fleet.apply()
}

async function importVersions(...versions: number[]): Promise<void> {
  for (const version of versions) await changeSource(fleet, `${TAG}${version}`, file(version))
}

describe('revisionHistoryLimit', () => {
  it('deletes the files of older versions and keeps their place in the lineage', async () => {
    fleet = await TestFleet.start(FAST)
    await importVersions(3, 4, 5)
    await fleet.waitUntilServing(5)
    await expectStored(5, 4, 3, 2, 1)
    await update({ revisionHistoryLimit: 1 })
    // The running campaign started from version 1 and published version 2.
    await expectStored(5, 4, 2, 1)
    await fleet.finishCampaign()
    await expectStored(5, 4)
    await expect.poll(async () => (await fleet.scenario.blob(computeDigest(file(3)))).status).toBe(404)
    await fleet.backUp()
    await fleet.applyUntilReady()
    expect((await fleet.state()).retention).toMatchObject({ stored: 2, pruned: 3 })
    expect(await changeSource(fleet, `${TAG}again`, file(3))).toMatchObject({ reason: 'AlreadyInLineage' })
    await importVersions(6)
    await fleet.waitUntilServing(6)
    await expectStored(6, 5)
    expect(fleet.nodes[0].served).toEqual(fleet.nodes[0].served.toSorted())
  })

  it('keeps the version of an offline node until the node has moved on', async () => {
    fleet = await TestFleet.start(FAST)
    await fleet.finishCampaign()
    fleet.nodes[1].disconnect()
    await importVersions(3, 4)
    await update({ revisionHistoryLimit: 0 })
    await expectStored(4, 2)
    fleet.nodes[1].connect()
    await expectStored(4)
  })

  it('keeps the previous stable version, so that a rejection still rolls back', async () => {
    fleet = await TestFleet.start(FAST)
    await fleet.finishCampaign()
    const steps = [{ nodes: '100%', minReadySeconds: 0 }]
    await update(rollout({ steps }))
    for (const version of [3, 4]) {
      await importVersions(version)
      await expect.poll(async () => (await fleet.state()).rollout?.stable).toBe(version)
    }
    await update({ revisionHistoryLimit: 0 })
    await expectStored(4, 3)
    await update(rollout({ steps, reject: { versions: [4] } }))
    await fleet.waitUntilServing(3)
  })

  it('keeps the last good version under a pin, and returns to it although the newest is rejected', async () => {
    const steps = [{ nodes: '100%', minReadySeconds: 0 }]
    fleet = await TestFleet.start(FAST, rollout({ steps }))
    await importVersions(3)
    await fleet.waitUntilServing(3)
    await update(rollout({ steps, reject: { versions: [3] } }))
    await fleet.waitUntilServing(2)
    await update(rollout({ steps, version: 1 }))
    await fleet.waitUntilServing(1)
    await importVersions(4, 5)
    await fleet.finishCampaign()
    await update({ ...rollout({ steps, version: 1, reject: { versions: [5] } }), revisionHistoryLimit: 0 })
    await expectStored(5, 2, 1)
    await update(rollout({ steps }))
    await fleet.waitUntilServing(2)
    expect(fleet.nodes[0].served).toEqual([1, 2, 3, 2, 1, 2])
  })

  it('keeps a version that is pinned together with the limit', async () => {
    fleet = await TestFleet.start(FAST)
    await fleet.finishCampaign()
    await importVersions(3, 4)
    await fleet.waitUntilServing(4)
    // Versions above a pin wait for their rollout, so they are kept once the pin is in effect. Only the latest is here.
    await update({ revisionHistoryLimit: 0, ...rollout({ version: 3 }) })
    await fleet.waitUntilServing(3)
    await expectStored(4, 3)
  })
})

describe('the volume warning', () => {
  it('follows the free space', async () => {
    const volume = { sizeBytes: 1024 ** 3, freeBytes: 1024 ** 2 }
    fleet = await TestFleet.start({ ...FAST, measureVolume: async () => Promise.resolve(volume) })
    const getWarning = async (): Promise<string | undefined> => (await fleet.state()).retention?.volumeWarning
    await expect.poll(getWarning).toMatch(/less than 153.6 MiB of 1024.0 MiB free/)
    volume.freeBytes = volume.sizeBytes
    await expect.poll(getWarning).toBe('')
  })
})
