// Secure aggregation at a real hub, with scripted members that leave, stall and cheat.
import { randomFillSync } from 'node:crypto'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import { SmallDisk } from '#federation/coordinator/testing/small-disk.ts'
import type { Share } from '#federation/privacy/masking/messages.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import {
  RoundState_Phase as Phase,
  type RoundPlan,
  type RoundsPage,
  type RoundsRequest,
} from '#federation/wire/generated/tributary.ts'
import type { HubOptions } from '../options.ts'
import { call, floats, patch } from '../testing/clients.ts'
import { operatorToken, podToken } from '../testing/fakes.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { MaskedCampaign } from '../testing/masked-campaign.ts'
import { MaskedMember } from '../testing/masked-member.ts'
import { Scenario, until } from '../testing/scenario.ts'

const PROTECTION: Protection = { maxSamples: 10, secureAggregation: { minMembers: 3, maxChange: 1 } }
const NODES = 'abcdefgh'
/** An attempt has 600 s, so a connected member has 150 s to send, and a disconnected one 30 s to return. */
const SECOND = 1000

let scenario: Scenario
let campaign: MaskedCampaign
let disk: SmallDisk | undefined
let nowMs = 1_800_000_000_000
const timers = new Map<() => void, number>()

afterEach(async () => {
  campaign.close()
  await scenario.stop()
  await disk?.unmount()
  disk = undefined
  timers.clear()
})

async function start(
  count: number,
  round: Partial<RoundPlan> = {},
  { protection = PROTECTION, ...options }: Partial<HubOptions> & { protection?: Protection } = {},
): Promise<MaskedMember[]> {
  const after = (delayMs: number, callback: () => void) => {
    timers.set(callback, nowMs + delayMs)
    return () => void timers.delete(callback)
  }
  scenario = await Scenario.start({ clock: { now: () => nowMs, after }, ...options })
  const members = Array.from({ length: count }, (_, at) => new MaskedMember(scenario, NODES[at]!, protection))
  campaign = new MaskedCampaign({
    endpoint: () => scenario.endpoint,
    directory: scenario.test.directory,
    protection,
    certificates: new Map(members.map(({ node, certificate }) => [node, certificate])),
  })
  await campaign.apply(round)
  return members
}

/** Moves the hub's clock. Each poll fires the timers that are due, so one that is set a moment later is not missed. */
function advance(seconds: number): void {
  nowMs += seconds * SECOND
}

async function current() {
  for (const [callback, dueMs] of [...timers]) if (dueMs <= nowMs && timers.delete(callback)) callback()
  return (await campaign.state()).current
}

const getStates = async () => (await current())?.masking?.groups.map(({ state }) => state).join()
const waitForStates = async (states: string) => until(async () => (await getStates()) === states)
const waitForReady = async (count: number) => until(async () => (await current())?.masking?.ready === count)
const waitForMessage = async (text: string) =>
  until(async () => (await current())?.masking?.message.includes(text) === true)

async function waitForPhase(phase: Phase) {
  await until(async () => (await current())?.phase === phase)
  return (await current())!
}

async function getFailures(): Promise<Record<string, string>> {
  const failed = (await campaign.state()).participants.filter(({ failureReason }) => failureReason !== '')
  return Object.fromEntries(failed.map(({ node, failureReason }) => [node, failureReason]))
}

const each = async <T>(members: readonly MaskedMember[], step: (member: MaskedMember) => Promise<T>) =>
  Promise.all(members.map((member) => step(member)))

/** Node a has 3 samples, b has 6, and so on. */
function getUpdate(node: string) {
  const at = NODES.indexOf(node) + 1
  return { samples: 3 * at, values: Float32Array.of(at / 10, -at / 20, 0, 1) }
}

async function send(member: MaskedMember, change?: (words: Int32Array) => Int32Array): Promise<void> {
  const upload = await member.mask(getUpdate(member.node), change)
  expect((await upload()).status).toBe(201)
}

async function joinAndShare(members: readonly MaskedMember[]): Promise<void> {
  await each(members, (member) => member.ready())
  await each(members, (member) => member.share())
}

async function finish(members: readonly MaskedMember[]): Promise<void> {
  await each(members, send)
  await reveal(members)
}

/** All wait for the task first, because the hub withdraws it once it has enough shares. */
async function reveal(members: readonly MaskedMember[]): Promise<void> {
  await each(members, (member) => member.waitFor('unmask'))
  await each(members, (member) => member.unmask())
}

async function expectMeanOf(nodes: string): Promise<void> {
  const { parametersDigest, received } = await waitForPhase(Phase.EVALUATING)
  const updates = Array.from(nodes, getUpdate).map((update) => ({
    ...update,
    w: Math.min(update.samples, 10),
  }))
  const total = updates.reduce((sum, { w }) => sum + w, 0)
  const mean = [0, 1, 2, 3].map(
    (at) => updates.reduce((sum, { w, values }) => sum + w * values[at]!, 0) / total,
  )
  const merged = await campaign.readParameters(parametersDigest)
  expect([...merged]).toEqual(mean.map((value) => expect.closeTo(value, 6) as number))
  expect(received).toBe(nodes.length)
}

async function restart(members: readonly MaskedMember[], whileDown?: () => Promise<void>): Promise<void> {
  for (const member of members) member.disconnect()
  campaign.close()
  await scenario.restart(whileDown)
}

const roundDirectory = () => join(scenario.test.directory, 'campaigns', CAMPAIGN, 'rounds', '1')

async function listFiles(): Promise<string[]> {
  const entries = await readdir(roundDirectory(), { recursive: true, withFileTypes: true })
  return entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name))
}

/** The hub records the end of a group before it removes the members' files, so a directory may vanish in mid-listing. */
async function waitForNoMemberFiles(): Promise<void> {
  await until(async () => {
    const paths = await listFiles().catch(ignoreMissing)
    return paths?.every((path) => !path.includes('/members/')) === true
  })
}

const corrupt = (shares: Share[]) =>
  shares.map(({ node, share }) => ({ node, share: (share.startsWith('A') ? 'B' : 'A') + share.slice(1) }))

describe('a masked round', () => {
  it('merges the mean with capped weights, shows no counts or losses, and keeps no shares', async () => {
    const members = await start(5)
    await joinAndShare(members)
    await finish(members)
    await expectMeanOf('abcde')
    expect(await current()).toMatchObject({
      samples: 0,
      trainingLoss: Number.NaN,
      masking: { groups: [{ state: 'Summed', members: 5, counted: 5, clampedValues: 0 }], message: '' },
    })
    await waitForNoMemberFiles()
  })

  it('logs one upload for each member', async () => {
    const members = await start(3)
    await joinAndShare(members)
    await finish(members)
    await each(members, ({ pod }) => scenario.evaluate(pod, 1, { loss: 1 }))
    const { control } = scenario.clients
    const request = { uid: CAMPAIGN, afterRound: 0 }
    const read = () =>
      call<RoundsRequest, RoundsPage>(control.readRounds.bind(control), request, operatorToken)
    await until(async () => (await read()).rounds.length > 0)
    expect(JSON.parse((await read()).rounds[0]!)).toMatchObject({ updates: 3, bytesUp: 3 * 16 })
  })

  it('rejects a plain update without storing it', async () => {
    const [a] = await start(3)
    const update = await scenario.buildUpdate(a!.pod, 'a', floats(1, 2, 3, 4))
    const { status, body } = await patch(scenario.endpoint, update, { token: podToken('a') })
    expect([status, body.toString()]).toEqual([422, expect.stringContaining('only masked updates')])
    expect((await listFiles()).filter((path) => path.endsWith('.update'))).toEqual([])
  })

  it('survives a restart in every step, and resumes a masked upload', async () => {
    const members = await start(3)
    const [a, b, c] = members as [MaskedMember, MaskedMember, MaskedMember]
    await each(members, (member) => member.ready())
    await a.share()
    await waitForMessage('the shares of b, c')
    await restart(members)
    await each([b, c], (member) => member.share())
    const upload = await a.mask(getUpdate('a'))
    expect((await upload(0, 10)).status).toBe(204)
    await send(b)
    await restart(members)
    expect(await upload()).toMatchObject({ status: 409, headers: { 'upload-offset': '10' } })
    expect((await upload(10)).status).toBe(201)
    expect((await upload(10)).status).toBe(201)
    await send(c)
    await each(members, (member) => member.waitFor('unmask'))
    await a.unmask()
    await waitForMessage('has shares from 1 members')
    await restart(members)
    await reveal([b, c])
    await expectMeanOf('abc')
  })

  it('sums again if it crashed between the record and the file of a sum', async () => {
    const members = await start(3)
    await joinAndShare(members)
    await each(members, send)
    // A paused round does not commit, but its groups are still summed.
    await each(members, (member) => member.waitFor('unmask'))
    await campaign.apply({}, { round: undefined })
    await reveal(members.slice(1))
    await waitForMessage('has shares from 2 members')
    const saved = await Promise.all(
      (await listFiles()).map(async (path) => [path, await readFile(path)] as const),
    )
    await reveal(members.slice(0, 1))
    await waitForStates('Summed')
    await restart(members, async () => {
      for (const path of await listFiles()) if (/tiers.*\.update$/.test(path)) await rm(path)
      for (const [path, bytes] of saved) {
        await mkdir(dirname(path), { recursive: true })
        await writeFile(path, bytes)
      }
    })
    await reveal(members.slice(0, 1))
    await campaign.apply()
    await expectMeanOf('abc')
  })

  it('stops waiting for a silent node at half of the deadline', async () => {
    const members = (await start(4, { minimumUpdates: 3 })).slice(0, 3)
    await each(members, (member) => member.ready())
    await waitForReady(3)
    advance(299)
    expect(await getStates()).toBe('')
    advance(1)
    await waitForStates('Sharing')
    await each(members, (member) => member.share())
    await finish(members)
    await expectMeanOf('abc')
  })

  it('counts a node that is left over as dropped', async () => {
    const members = await start(4, { minimumUpdates: 3 })
    const first = members.slice(0, 3)
    await each(first, (member) => member.ready())
    await waitForReady(3)
    advance(300)
    await waitForStates('Sharing')
    await members[3]!.ready()
    await waitForMessage('too few nodes are left for a group of 3 (minMembers): d')
    await each(first, (member) => member.share())
    await finish(first)
    await expectMeanOf('abc')
    expect((await current())?.late?.dropped).toBe(1)
  })

  it('closes with enough updates, and cuts the other nodes off', async () => {
    const members = (await start(7, { minimumUpdates: 3, enoughUpdates: 3 })).slice(0, 3)
    await joinAndShare(members)
    await finish(members)
    await expectMeanOf('abc')
    expect(await current()).toMatchObject({ cutOff: 4, late: { dropped: 0 } })
  })

  it('can be deleted with an open group', async () => {
    const members = await start(3)
    await joinAndShare(members)
    await send(members[0]!)
    const { control } = scenario.clients
    await call(control.deleteCampaign.bind(control), { uid: CAMPAIGN }, operatorToken)
    expect(await readdir(join(scenario.test.directory, 'campaigns'))).toEqual([])
  })
})

describe('members that drop out', () => {
  it('are left out of the sum, whether they shared or not', async () => {
    const members = await start(7, { minimumUpdates: 5 })
    await each(members, (member) => member.ready())
    await each(members.slice(0, 6), (member) => member.share())
    await waitForMessage('the shares of g')
    advance(60)
    await waitForStates('Sending')
    const late = await members[5]!.mask(getUpdate('f'))
    await each(members.slice(0, 5), send)
    advance(150)
    await waitForStates('Unmasking')
    expect((await current())?.masking?.openMembers).toEqual(Array.from('abcde'))
    expect((await late()).status).toBe(410)
    await reveal(members.slice(0, 5))
    await expectMeanOf('abcde')
    expect((await current())?.late?.dropped).toBe(2)
  })

  it('dissolve a group that the quorum needs whole; its members regroup with new keys', async () => {
    const members = await start(4)
    const [offer] = await each(members, (member) => member.ready())
    await each(members, (member) => member.share())
    await each(members.slice(0, 3), send)
    members[3]!.disconnect()
    await until(async () => (await campaign.state()).participants[3]?.connected === false)
    advance(30)
    await waitForStates('Dissolved')
    await waitForNoMemberFiles()
    await members[0]!.ready({ keys: offer!.keys })
    expect(await waitForPhase(Phase.SHORT)).toMatchObject({ reason: 'QuorumOutOfReach' })
    expect((await campaign.state()).participants[0]?.failureMessage).toContain(
      'already used in another group',
    )
    await campaign.apply({ attempt: 2 })
    await joinAndShare(members)
    await finish(members)
    await expectMeanOf('abcd')
  })

  it('sit out the attempt if they stall a group while connected', async () => {
    const members = await start(5, { minimumUpdates: 3 })
    const honest = members.slice(0, 3)
    await each(members, (member) => member.ready())
    await each(honest, (member) => member.share())
    await waitForMessage('the shares of d, e')
    advance(60)
    await waitForStates('Dissolved')
    expect(await getFailures()).toEqual({ d: 'MaskingStalled', e: 'MaskingStalled' })
    await joinAndShare(honest)
    await finish(honest)
    await expectMeanOf('abc')
  })

  it('are not blamed for a pause', async () => {
    const members = await start(3)
    await joinAndShare(members)
    await waitForStates('Sending')
    await campaign.apply({}, { round: undefined })
    await members[0]!.pod.waitForIdle('RoundPaused')
    advance(86_400)
    await campaign.apply()
    await members[0]!.pod.waitFor('train')
    await finish(members)
    await expectMeanOf('abc')
  })

  it('are not blamed for a full disk', async () => {
    disk = await SmallDisk.mount()
    const members = await start(3, {}, { directory: disk.path })
    await joinAndShare(members)
    const upload = await members[0]!.mask(getUpdate('a'))
    await disk.fillLeaving(1024 * 1024)
    expect((await upload()).status).toBe(507)
    await until(async () => (await current())?.reason === 'DiskFull')
    await disk.removeBallast()
    advance(200)
    await until(async () => (await current())?.reason === '')
    await finish(members)
    await expectMeanOf('abc')
  })
})

describe('a group that has begun to unmask', () => {
  it('is awaited through further attempts', async () => {
    const members = await start(3)
    await joinAndShare(members)
    await each(members, send)
    await reveal(members.slice(0, 2))
    await waitForMessage('has shares from 2 members')
    members[2]!.disconnect()
    advance(600)
    expect((await waitForPhase(Phase.SHORT)).message).toContain('is waiting for c')
    await campaign.apply({ attempt: 2 })
    await waitForPhase(Phase.COLLECTING)
    advance(599)
    expect(await getStates()).toBe('Unmasking')
    await reveal(members.slice(2))
    await expectMeanOf('abc')
  })

  it('is GroupNotOpened if the round ends without its shares', async () => {
    const members = await start(6, { minimumUpdates: 3 })
    const stuck = members.slice(0, 3)
    const other = members.slice(3)
    await each(stuck, (member) => member.ready())
    await waitForReady(3)
    advance(300)
    await waitForStates('Sharing')
    await each(stuck, (member) => member.share())
    await each(stuck, send)
    await reveal(stuck.slice(1))
    await joinAndShare(other)
    await finish(other)
    await waitForStates('Unmasking,Summed')
    advance(300)
    await expectMeanOf('def')
    expect(await getStates()).toBe('NotOpened,Summed')
    expect(await getFailures()).toEqual({ a: 'GroupNotOpened', b: 'GroupNotOpened', c: 'GroupNotOpened' })
    expect((await current())?.late?.dropped).toBe(3)
    await waitForNoMemberFiles()
  })
})

describe('a member that cheats', () => {
  it('does not change the sum with wrong shares if the others suffice', async () => {
    const members = await start(4)
    await joinAndShare(members)
    await each(members, send)
    await members[0]!.unmask(corrupt)
    await reveal(members.slice(1, 3))
    await waitForMessage('has shares from 3 members')
    expect(await getStates()).toBe('Unmasking')
    await reveal(members.slice(3))
    await expectMeanOf('abcd')
  })

  it('leaves its group unopened with wrong shares if they do not', async () => {
    const members = await start(3)
    await joinAndShare(members)
    await each(members, send)
    await members[0]!.unmask(corrupt)
    await reveal(members.slice(1))
    expect(await waitForPhase(Phase.SHORT)).toMatchObject({
      received: 0,
      message: expect.stringContaining('some of their shares are wrong') as string,
    })
    expect(Object.values(await getFailures())).toEqual(Array(3).fill('GroupNotOpened'))
  })

  const add = (at: number, amount: number) => (words: Int32Array) => words.with(at, words[at]! + amount)
  const clipped = { ...PROTECTION, clipping: { type: 'Fixed', maximumNorm: 1 } } as const
  it.each([
    ['random bytes', PROTECTION, (words: Int32Array) => randomFillSync(words), 'masks do not cancel'],
    ['an excessive weight', PROTECTION, add(5, 13), 'total weight is impossible'],
    ['an excessive value', PROTECTION, add(2, 2 ** 27), 'a value is larger'],
    ['an excessive norm', clipped, add(2, 2 ** 26), 'its norm is larger'],
  ])('gets its group rejected with %s, in every attempt', async (_, protection, change, problem) => {
    const members = await start(3, {}, { protection })
    await joinAndShare(members)
    await Promise.all([send(members[0]!, change), each(members.slice(1), send)])
    await reveal(members)
    await waitForPhase(Phase.SHORT)
    await campaign.apply({ attempt: 2 })
    await until(async () => (await current())?.attempt === 2)
    expect(await waitForPhase(Phase.SHORT)).toMatchObject({
      received: 0,
      message: expect.stringContaining(problem) as string,
    })
    expect(Object.values(await getFailures())).toEqual(Array(3).fill('GroupSumImplausible'))
  })

  it('fails alone with keys that it did not sign, other parameters or settings, or incomplete shares', async () => {
    const members = await start(8, { minimumUpdates: 3 })
    const honest = members.slice(0, 3)
    const { keys } = await honest[0]!.ready()
    await members[4]!.ready({ keys })
    await members[5]!.ready({ keys: undefined })
    await members[6]!.ready({ parameters: 'sha256:other' })
    await members[7]!.ready({}, { transfer: 'other' })
    await each(members.slice(1, 4), (member) => member.ready())
    await members[3]!.share((shares) => shares.slice(1))
    await each(honest, (member) => member.share())
    await finish(honest)
    await expectMeanOf('abc')
    const reason = 'MaskMessageRejected'
    expect(await getFailures()).toEqual({ d: reason, e: reason, f: reason, g: reason, h: reason })
  })

  it('cannot upload a masked update of another size, or replace one', async () => {
    const members = await start(3)
    await joinAndShare(members)
    const short = await members[0]!.mask(getUpdate('a'), (words) => words.slice(1))
    const other = await members[0]!.mask(getUpdate('b'))
    expect((await short()).status).toBe(422)
    await send(members[0]!)
    expect((await other()).status).toBe(409)
    await each(members.slice(1), send)
    await reveal(members)
    await expectMeanOf('abc')
  })
})
