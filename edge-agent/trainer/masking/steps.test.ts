// The pod's rules. Every step runs on a newly opened store, as after a kill or in a new pod.
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { generateSecret, getPublicKey } from '#federation/privacy/masking/keys.ts'
import { createShares, openShares } from '#federation/privacy/masking/member.ts'
import type { Member, Share } from '#federation/privacy/masking/messages.ts'
import { getEncoding } from '#federation/privacy/masking/quantize.ts'
import {
  formGroup,
  maskUpdate,
  routeShares,
  TestOperator,
} from '#federation/privacy/masking/testing/members.ts'
import type { MaskTask } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'

import { emptyDir } from '../../state-dir/empty.ts'
import type { FinishedUpdate } from '../outbox/outbox.ts'
import { SessionStore } from './session.ts'
import { type StepResult, takeStep } from './steps.ts'

const SCOPE = { campaign: 'c', round: 2, parameters: 'p', training: 't' }
const ALL = ['a', 'b', 'c', 'd', 'e']
const encoding = getEncoding({
  maxSamples: 50,
  clipping: { type: 'Fixed', maximumNorm: 0.5 },
  secureAggregation: { minMembers: 5, maxChange: 1 },
})
const operator = new TestOperator()
const identitySecret = generateSecret()
const certificate = operator.certify('c', 'a', getPublicKey('Ed25519', identitySecret))
const peers = ALL.slice(1).map((node) => operator.createMember(SCOPE, node))

let folder: string
let update: FinishedUpdate | undefined

async function finishUpdate(values: Float32Array, round = 2): Promise<void> {
  const bytes = Buffer.from(values.buffer)
  await writeFile(join(folder, 'plain'), bytes)
  const file = { file: 'plain', digest: computeDigest(bytes), size: bytes.length }
  update = {
    ...file,
    round,
    parameters: 'p',
    training: 't',
    key: `${round}`,
    samples: 20,
    steps: 1,
    loss: 0,
    state: [],
  }
}

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'masking-'))
  await finishUpdate(Float32Array.of(0.1, -0.2, 0.3))
})
afterEach(async () => await rm(folder, { recursive: true }))

async function step(task: Partial<MaskTask>): Promise<StepResult | undefined> {
  const store = new SessionStore(folder)
  await store.open()
  const outbox = { path: ({ file }: FinishedUpdate) => join(folder, file) }
  const settings = {
    campaign: 'c',
    node: 'a',
    identitySecret,
    operatorKey: operator.key,
    minMembers: 5,
    encoding,
  }
  const { signal } = new AbortController()
  return await takeStep({ ...settings, store, outbox }, { round: 2, serial: 0, ...task }, update, signal)
}

async function announce(serial = 0): Promise<Member> {
  const result = await step({ serial })
  const kind = result && 'message' in result ? result.message.kind : undefined
  if (kind?.$case !== 'maskReady' || !kind.value.keys) throw new Error('the pod announced no keys')
  return { node: 'a', certificate, keys: kind.value.keys }
}

/** Returns the tasks of a group that the pod has joined. */
async function joinGroup(serial = 0) {
  const own = await announce(serial)
  const group = formGroup(SCOPE, [own, ...peers])
  await step({ serial, group })
  const sent = new Map<string, Share[]>()
  for (const { node, secrets } of peers) sent.set(node, (await createShares({ node, group, secrets })).sealed)
  const inbox = routeShares(sent, 'a')
  const send = { serial, group, shares: { shares: inbox } }
  return { own, group, inbox, send, unmask: (nodes: string[]) => ({ ...send, survivors: { nodes } }) }
}

describe('a pod under secure aggregation', () => {
  it('gives the same answer whenever a step is repeated', async () => {
    expect(await announce()).toEqual(await announce())
    const { group, send, unmask } = await joinGroup()
    for (const task of [{ group }, send, unmask(ALL), { group }])
      expect(await step(task)).toEqual(await step(task))
  })

  it('announces no keys before the update of that round is finished', async () => {
    expect(await step({ round: 3 })).toBeUndefined()
  })

  it('masks a large update in slices as it would whole, and again after losing the file', async () => {
    const values = Float32Array.from({ length: 140_001 }, (_, i) => Math.sin(i))
    await finishUpdate(values)
    const { group, inbox, send } = await joinGroup()
    const first = await step(send)
    const store = new SessionStore(folder)
    const { secrets, joined } = (await store.read()).session!
    const membership = { node: 'a', group, secrets }
    const words = maskUpdate(
      membership,
      openShares(membership, joined!.own, inbox),
      { values, samples: 20 },
      encoding,
    )
    const digest = computeDigest(new Uint8Array(words.buffer))
    expect(first).toMatchObject({ upload: { digest, size: 4 * 140_005 } })
    await writeFile(store.maskedPath, 'torn')
    expect(await step(send)).toEqual(first)
    expect(computeDigest(await readFile(store.maskedPath))).toBe(digest)
  })

  it('masks the same update with new keys after its group was dissolved', async () => {
    const before = await joinGroup()
    const masked = await step(before.send)
    const after = await joinGroup(1)
    expect(after.own.keys.maskKey).not.toBe(before.own.keys.maskKey)
    expect(await step(after.send)).not.toEqual(masked)
    await expect(step(before.unmask(ALL))).rejects.toThrow('current keys')
  })

  it('rejects a second unmasking with other survivors', async () => {
    const { send, unmask } = await joinGroup()
    await step(send)
    await step(unmask(ALL))
    await expect(step(unmask(['a', 'b', 'c', 'd']))).rejects.toThrow('already answered an unmasking')
  })

  it('joins no other group of the round or an earlier one after an unmasking, also once a later round has begun', async () => {
    const { send, unmask } = await joinGroup()
    await step(send)
    await step(unmask(ALL))
    await expect(step({ serial: 1 })).rejects.toThrow('has helped to unmask round 2')
    await finishUpdate(Float32Array.of(1), 3)
    expect(await step({ round: 3 })).toMatchObject({ message: { kind: { $case: 'maskReady' } } })
    for (const round of [1, 2]) await expect(step({ round })).rejects.toThrow('has helped to unmask round 2')
  })

  it('remembers an unmasked round, but no secret, when its directory is emptied', async () => {
    const { send, unmask } = await joinGroup()
    await step(send)
    await step(unmask(ALL))
    await emptyDir(folder)
    expect(await readdir(folder)).toEqual(['unmasked.json'])
    await expect(step({})).rejects.toThrow('has helped to unmask round 2')
  })

  it('rejects its own keys when they are replayed in a second group, and never announces them again', async () => {
    const { own } = await joinGroup()
    const group = formGroup(SCOPE, [own, ...peers, operator.createMember(SCOPE, 'f')])
    await expect(step({ group })).rejects.toThrow('already used in another group')
    expect((await announce()).keys).not.toEqual(own.keys)
  })

  it.each([
    [
      'a foreign certificate',
      () => [...peers, new TestOperator().createMember(SCOPE, 'f')],
      /certificate of f/,
    ],
    [
      'a key of an earlier round',
      () => [...peers, operator.createMember({ ...SCOPE, round: 1 }, 'f')],
      /keys of f/,
    ],
    [
      'a member that had other training settings',
      () => [...peers, operator.createMember({ ...SCOPE, training: 'other' }, 'f')],
      /keys of f .* training settings/,
    ],
    ['fewer members than its own setting', () => peers.slice(1), /4 members, expected 5/],
    [
      'a malformed key',
      () => [...peers, { ...peers[0]!, keys: { ...peers[0]!.keys, maskKey: '' } }],
      /malformed/,
    ],
  ])('rejects a group with %s', async (_, others, message) => {
    await expect(step({ group: formGroup(SCOPE, [await announce(), ...others()]) })).rejects.toThrow(message)
  })

  it('masks for only one list of peers', async () => {
    const { inbox, send } = await joinGroup()
    await step(send)
    await expect(step({ ...send, shares: { shares: inbox.slice(1) } })).rejects.toThrow('for other members')
  })

  it('reveals nothing to a group that has no update from it', async () => {
    await expect(step((await joinGroup()).unmask(ALL))).rejects.toThrow('sent no update')
  })

  it('puts no second update under the same masks', async () => {
    const { send } = await joinGroup()
    await step(send)
    await rm(new SessionStore(folder).maskedPath)
    await finishUpdate(Float32Array.of(0.3, 0.2, 0.1))
    await expect(step(send)).rejects.toThrow('is lost')
  })

  it('does not take a damaged record for an empty one', async () => {
    await announce()
    await writeFile(join(folder, 'masking/session.json'), '{')
    await expect(step({})).rejects.toThrow('session.json in the campaign')
  })
})
