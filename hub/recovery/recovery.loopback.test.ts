// Recovery after the hub loses data or EdgeModels get new UIDs. The fake nodes install whatever the hub sends.
import { generateKeyPairSync } from 'node:crypto'
import { afterEach, describe, expect, it } from 'vitest'
import { RELEASE } from '#federation/releases.ts'
import { findSigner } from '#federation/artifact/dsse.ts'
import { MODEL } from '#federation/coordinator/testing/plans.ts'
import { computeDigest } from '#util/digest.ts'
import { MODEL_URI } from '../testing/harness.ts'
import { tinyModel } from '../testing/fakes.ts'
import { until } from '../testing/scenario.ts'
import { TestFleet } from './testing/fleet.ts'

let fleet: TestFleet
afterEach(async () => fleet.stop())

const served = (): number[][] => fleet.nodes.map((node) => node.served)
const onBoth = (...versions: number[]): number[][] => [versions, versions]
const versions = async (): Promise<number[]> => (await fleet.state()).versions.map(({ version }) => version)
const rollout = (spec: object) => ({ rollout: { rollout: JSON.stringify(spec), steps: [], heldNodes: [] } })
const SINGLE_STEP = rollout({ steps: [{ nodes: '100%', minReadySeconds: 0 }] })
const changeSource = (): unknown =>
  fleet.scenario.test.files.set(MODEL_URI, tinyModel(Float32Array.of(9, 9, 9, 9)))

describe('recovery from an empty volume', () => {
  it('recovers versions from the nodes and continues their numbering', async () => {
    fleet = await TestFleet.start()
    const before = (await fleet.state()).versions
    await fleet.restore()
    await fleet.applyUntilReady()
    await expect.poll(async () => (await fleet.state()).versions).toEqual(before)
    await fleet.waitUntilServing(await fleet.train())
    expect(served()).toEqual(onBoth(1, 2, 3))
  })

  it.each([
    { key: 'an old key that is not retired', isRetired: false, recovered: [2, 1] },
    { key: 'a retired key', isRetired: true, recovered: [1] },
  ])('recovers versions $recovered if the nodes have them under $key', async ({ isRetired, recovered }) => {
    const options = {}
    fleet = await TestFleet.start(options)
    const { test } = fleet.scenario
    const { privateKey: signingKey, publicKey } = generateKeyPairSync('ed25519')
    Object.assign(options, {
      signingKey,
      trustedKeys: [publicKey, ...(isRetired ? [] : [test.verificationKey])],
    })
    Object.assign(test, { verificationKey: publicKey })
    await fleet.restore()
    await fleet.apply()
    if (isRetired) await fleet.waitFor(/no connected agent can upload/)
    await expect.poll(versions).toEqual(recovered)
    // The nodes get a recovered version back with the current key's signature.
    const isResigned = () =>
      fleet.nodes.map(
        ({ stored }) => findSigner(stored[0]?.envelope ?? Buffer.of(), [publicKey]) !== undefined,
      )
    await expect.poll(isResigned).toEqual([!isRetired, !isRetired])
  })

  it('recovers without the source file', async () => {
    fleet = await TestFleet.start()
    fleet.scenario.test.files.clear()
    await fleet.restore()
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(await fleet.train())
    expect(served()).toEqual(onBoth(1, 2, 3))
  })

  it('stays stalled while no agent can upload, until the user skips the version', async () => {
    fleet = await TestFleet.start()
    for (const node of fleet.nodes) node.canUpload = false
    await fleet.restore()
    await fleet.apply()
    expect((await fleet.waitFor(/no connected agent can upload/)).history).toMatchObject({
      reason: 'HubDataLost',
    })
    await expect.poll(versions).toEqual([1])
    expect(served()).toEqual(onBoth(1, 2))
    fleet.history.skipVersions = [2]
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(1)
    expect((await fleet.state()).history).toMatchObject({ highestVersion: 2, lostVersions: [2] })
    expect(await fleet.train()).toBe(3)
  })

  it('tells the user to upgrade an agent that is too old to upload, and recovers after that', async () => {
    fleet = await TestFleet.start()
    for (const node of fleet.nodes) node.release = '0.5.0'
    await fleet.restore()
    await fleet.apply()
    await fleet.waitFor(/an upload failed \(\w: the agent runs release 0.5.0/)
    expect(served()).toEqual(onBoth(1, 2))
    fleet.nodes[1].disconnect()
    fleet.nodes[1].release = RELEASE
    fleet.nodes[1].connect()
    await fleet.applyUntilReady()
    expect(await versions()).toContain(2)
  })

  it('rejects a corrupt upload and requests the file from another node', async () => {
    fleet = await TestFleet.start()
    for (const node of fleet.nodes) node.corruptsUploads = true
    await fleet.restore()
    fleet.nodes[1].disconnect()
    await fleet.apply()
    await fleet.waitFor(/an upload failed \(a: the uploaded file does not match its signed manifest/)
    fleet.nodes[1].corruptsUploads = false
    fleet.nodes[1].connect()
    await expect.poll(versions).toEqual([2, 1])
    expect(served()).toEqual(onBoth(1, 2))
  })

  it('rejects an unrequested upload', async () => {
    fleet = await TestFleet.start()
    const [node] = fleet.nodes
    await expect(node.upload(computeDigest(node.stored[0]!.envelope))).rejects.toThrow('did not request')
  })

  it('lets the user adopt versions from an earlier object when only the nodes have them', async () => {
    fleet = await TestFleet.start({}, SINGLE_STEP)
    await fleet.restore()
    fleet.recreateObject()
    await fleet.apply()
    const { history } = await fleet.waitFor(new RegExp(`spec.recovery.adopt to ${MODEL}`))
    expect(history?.reason).toBe('AdoptionRequired')
    fleet.history.adopt = MODEL
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(2)
    await fleet.waitUntilServing(await fleet.train())
    expect(served()).toEqual(onBoth(1, 2, 3))
    expect((await fleet.state()).history?.uid).toBe(MODEL)
  })
})

describe('recovery from an older backup', () => {
  it.each([
    ['without steps', {}],
    ['with steps', SINGLE_STEP],
  ])('downgrades no node and reuses no version number, %s', async (_name, spec) => {
    fleet = await TestFleet.start({}, spec)
    const backup = await fleet.backUp()
    for (let campaigns = 0; campaigns < 3; campaigns++) await fleet.waitUntilServing(await fleet.train())
    await fleet.restore(backup)
    await fleet.applyUntilReady()
    await expect.poll(versions).toEqual([5, 4, 2, 1])
    expect((await fleet.state()).history).toMatchObject({ highestVersion: 5, lostVersions: [3] })
    await fleet.waitUntilServing(await fleet.train())
    expect(served()).toEqual(onBoth(1, 2, 3, 4, 5, 6))
  })

  it('takes the rollback target from the status, not from the backup', async () => {
    fleet = await TestFleet.start({}, SINGLE_STEP)
    const backup = await fleet.backUp()
    for (let campaigns = 0; campaigns < 2; campaigns++) await fleet.waitUntilServing(await fleet.train())
    await fleet.restore(backup)
    await fleet.applyUntilReady()
    await expect.poll(async () => (await fleet.state()).rollout).toMatchObject({ stable: 4, previous: 3 })
  })

  it('ignores a pin that exists only in the backup', async () => {
    fleet = await TestFleet.start({}, SINGLE_STEP)
    fleet.spec = rollout({ version: 1 })
    await fleet.apply()
    await fleet.waitUntilServing(1)
    const backup = await fleet.backUp()
    fleet.spec = SINGLE_STEP
    await fleet.apply()
    await fleet.waitUntilServing(await fleet.train())
    const before = structuredClone(served())
    await fleet.restore(backup)
    await expect.poll(versions).toContain(3)
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(3)
    expect(served()).toEqual(before)
  })

  it('lets agents keep a version that the hub lost and cannot recover, even if the status and volume are stale', async () => {
    fleet = await TestFleet.start()
    const backup = await fleet.backUp()
    const status = fleet.history
    await fleet.waitUntilServing(await fleet.train())
    for (const node of fleet.nodes) node.canUpload = false
    await fleet.restore(backup)
    fleet.history = status
    await fleet.applyUntilReady()
    const reasons = async () => (await fleet.state()).agents.map(({ failureReason }) => failureReason)
    await expect.poll(reasons).toEqual(['HubDataLost', 'HubDataLost'])
    await fleet.waitUntilServing(await fleet.train())
    expect(served()).toEqual(onBoth(1, 2, 3, 4))
  })
})

describe('recovery from a backup that predates an adoption', () => {
  const progress = async () => (await fleet.state()).rollout

  it('lets a rejection in the status override decisions made before the operator connected', async () => {
    fleet = await TestFleet.start({}, SINGLE_STEP)
    const backup = await fleet.backUp()
    fleet.recreateObject()
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(await fleet.train())
    const { uid } = fleet
    await fleet.restore(backup)
    fleet.uid = MODEL
    await expect.poll(progress).toMatchObject({ stable: 3 })
    const revision = (await fleet.state()).history?.revision ?? 0
    fleet.uid = uid
    fleet.history = { ...fleet.history, revision, stable: 2, refused: [3] }
    await fleet.applyUntilReady()
    await expect.poll(progress).toMatchObject({ stable: 2, refused: [3] })
  })

  it('trusts the status over a backup that predates the adoption of versions from the nodes', async () => {
    fleet = await TestFleet.start({}, SINGLE_STEP)
    for (let campaigns = 0; campaigns < 3; campaigns++) await fleet.waitUntilServing(await fleet.train())
    const backup = await fleet.backUp()
    await fleet.restore()
    fleet.recreateObject()
    await fleet.apply()
    await fleet.waitFor(/spec.recovery.adopt/)
    fleet.history.adopt = MODEL
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(5)
    await expect.poll(versions).toContain(4)
    fleet.spec = rollout({ steps: [{ nodes: '100%', minReadySeconds: 0 }], version: 4 })
    await fleet.apply()
    await fleet.waitUntilServing(4)
    const before = structuredClone(served())
    fleet.spec = SINGLE_STEP
    await fleet.restore(backup)
    fleet.history.refused = [5]
    await fleet.applyUntilReady()
    await expect.poll(progress).toMatchObject({ stable: 4, refused: [5] })
    expect(served()).toEqual(before)
  })
})

describe('an EdgeModel with a new UID', () => {
  it('adopts the versions of its predecessor and recovers them after a later data loss', async () => {
    fleet = await TestFleet.start({}, SINGLE_STEP)
    fleet.recreateObject()
    await fleet.applyUntilReady()
    expect(await versions()).toEqual([2, 1])
    await fleet.waitUntilServing(await fleet.train())
    await fleet.restore()
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(await fleet.train())
    expect(served()).toEqual(onBoth(1, 2, 3, 4))
    await fleet.control('deleteModel')
    await until(() => fleet.nodes.every((node) => node.version === 0))
  })

  it.each([
    ['adopt', [2, 1], onBoth(1, 2)],
    ['discard', [1], onBoth(1, 2, 1)],
  ] as const)(
    'waits for spec.recovery.%s if its source file differs',
    async (field, expected, expectedServed) => {
      fleet = await TestFleet.start()
      changeSource()
      fleet.recreateObject()
      await fleet.apply()
      await fleet.waitFor(/the source file differs/)
      expect(served()).toEqual(onBoth(1, 2))
      fleet.history[field] = MODEL
      await fleet.applyUntilReady()
      await fleet.waitUntilServing(expected[0])
      expect(await versions()).toEqual(expected)
      expect(served().map((each) => each.filter((version) => version > 0))).toEqual(expectedServed)
    },
  )

  it('starts from version 1 after a deletion, also on a node that was offline', async () => {
    fleet = await TestFleet.start()
    fleet.nodes[1].disconnect()
    await fleet.control('deleteModel')
    fleet.recreateObject()
    await fleet.applyUntilReady()
    fleet.nodes[1].connect()
    await fleet.waitUntilServing(1)
    expect(await fleet.train()).toBe(2)
  })
})

describe('recovery when both the volume and the object come from a backup', () => {
  const SOAKING = rollout({ steps: [{ nodes: 1, minReadySeconds: 600 }, { nodes: '100%' }] })
  const restoreWithoutStatus = async (backup: string, spec = fleet.spec): Promise<void> => {
    await fleet.restore(backup)
    fleet.recreateObject()
    fleet.spec = spec
    await fleet.apply()
  }

  it('does not revive a model that was deleted after the backup', async () => {
    fleet = await TestFleet.start()
    const backup = await fleet.backUp()
    await fleet.control('deleteModel')
    fleet.recreateObject()
    const successor = fleet.uid
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(1)
    for (let campaigns = 0; campaigns < 2; campaigns++) await fleet.waitUntilServing(await fleet.train())
    const before = served().map((each) => [...each, 4])
    await restoreWithoutStatus(backup)
    await fleet.waitFor(new RegExp(`spec.recovery.adopt to ${successor}`))
    fleet.history.adopt = successor
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(await fleet.train())
    expect(served()).toEqual(before)
  })

  it('adopts the most recent model with its name, even if a deleted model had higher versions', async () => {
    fleet = await TestFleet.start()
    await fleet.waitUntilServing(await fleet.train())
    const withDeleted = await fleet.backUp()
    await fleet.control('deleteModel')
    changeSource()
    fleet.recreateObject()
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(1)
    await fleet.waitUntilServing(await fleet.train())
    const successor = fleet.uid
    const markOrphaned = async (uid: string): Promise<void> => {
      fleet.uid = uid
      await fleet.control('orphanModel')
      fleet.uid = successor
    }
    await fleet.restore(withDeleted)
    await markOrphaned(MODEL)
    await fleet.applyUntilReady()
    await fleet.restore(await fleet.backUp())
    for (const uid of [successor, MODEL]) await markOrphaned(uid)
    fleet.recreateObject()
    await fleet.applyUntilReady()
    expect((await fleet.state()).history?.uid).toBe(successor)
    expect(served().map((each) => each.slice(-2))).toEqual(onBoth(1, 2))
  })

  it('starts new campaigns from the served version while that version is rolled out again', async () => {
    fleet = await TestFleet.start({}, SINGLE_STEP)
    const backup = await fleet.backUp()
    await fleet.waitUntilServing(await fleet.train())
    await restoreWithoutStatus(backup, SOAKING)
    await expect.poll(versions).toEqual([3, 2, 1])
    await fleet.train()
    const [next, before] = (await fleet.state()).versions
    expect(next).toMatchObject({ version: 4, parentDigest: before?.digest })
  })

  it('keeps a retried version, although the backup lists it as rejected', async () => {
    fleet = await TestFleet.start({}, SINGLE_STEP)
    const applyRequest = async (request: object, version: number): Promise<void> => {
      fleet.spec = rollout({ steps: [{ nodes: '100%', minReadySeconds: 0 }], ...request })
      await fleet.apply()
      await fleet.waitUntilServing(version)
    }
    await applyRequest({ reject: { versions: [2] } }, 1)
    const backup = await fleet.backUp()
    await applyRequest({ retry: { version: 2 } }, 2)
    await restoreWithoutStatus(backup, SINGLE_STEP)
    await expect.poll(async () => (await fleet.state()).rollout?.stable).toBe(2)
    expect(served()).toEqual(onBoth(1, 2, 1, 2))
  })

  it('does not wait for a stable version that the nodes no longer store', async () => {
    fleet = await TestFleet.start()
    const status = fleet.history
    for (let campaigns = 0; campaigns < 2; campaigns++) await fleet.waitUntilServing(await fleet.train())
    await fleet.restore()
    fleet.history = status
    await fleet.applyUntilReady()
    await expect.poll(versions).toEqual([4, 3, 1])
    expect(served()).toEqual(onBoth(1, 2, 3, 4))
  })

  it('ignores an outdated pin in the backup and does not reuse a rolled-back version number', async () => {
    fleet = await TestFleet.start({}, SINGLE_STEP)
    const pin = async (version: number): Promise<void> => {
      fleet.spec = rollout({ version })
      await fleet.apply()
      await fleet.waitUntilServing(version)
    }
    await pin(1)
    const backup = await fleet.backUp()
    await fleet.train()
    await pin(3)
    await pin(2)
    const before = structuredClone(served())
    await restoreWithoutStatus(backup, SOAKING)
    await expect.poll(async () => (await fleet.state()).rollout?.reason).toBe('Soaking')
    expect(await fleet.train()).toBe(4)
    expect(served()).toEqual(before)
  })
})

describe('spec.recovery', () => {
  it('ignores leftover adopt and skipVersions fields on a recreated object', async () => {
    fleet = await TestFleet.start()
    await fleet.control('deleteModel')
    fleet.recreateObject()
    fleet.history = { adopt: MODEL, skipVersions: [2] }
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(1)
    await fleet.waitUntilServing(await fleet.train())
    await fleet.restore()
    await fleet.applyUntilReady()
    await expect.poll(versions).toEqual([3, 1])
    expect(served().map((each) => each.slice(-2))).toEqual(onBoth(1, 3))
  })

  it('skips a version only after the nodes have had a chance to upload its predecessor', async () => {
    fleet = await TestFleet.start()
    await fleet.waitUntilServing(await fleet.train())
    await fleet.restore(undefined, { connect: false })
    fleet.history.skipVersions = [3]
    await fleet.apply()
    await expect.poll(versions).toEqual([1])
    for (const node of fleet.nodes) node.connect()
    await fleet.waitUntilServing(2)
    expect(served()).toEqual(onBoth(1, 2, 3, 2))
  })
})

describe('a model without an EdgeModel object', () => {
  const GRACE_MS = 3_600_000

  it('is removed from nodes after the grace period and redeployed when its object is restored', async () => {
    let aheadMs = 0
    fleet = await TestFleet.start({ clock: { now: () => Date.now() + aheadMs }, orphanGraceMs: GRACE_MS })
    await fleet.control('orphanModel')
    expect(served()).toEqual(onBoth(1, 2))
    aheadMs = GRACE_MS
    await until(() => fleet.nodes.every((node) => node.version === 0))
    fleet.recreateObject()
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(2)
    expect(served()).toEqual(onBoth(1, 2, 0, 2))
  })

  it('stays on the nodes while the hub has no record of it', async () => {
    fleet = await TestFleet.start()
    const before = fleet.nodes.map(({ messages }) => messages)
    await fleet.restore()
    await until(() => fleet.nodes.every(({ messages }, index) => messages > (before[index] ?? 0)))
    expect(served()).toEqual(onBoth(1, 2))
  })
})
