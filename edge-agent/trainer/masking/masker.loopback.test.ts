// A real pod, with a scripted hub and two members in memory.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { expect, it, onTestFinished } from 'vitest'

import { getGroupId } from '#federation/privacy/masking/group.ts'
import { addWords, applyMasks } from '#federation/privacy/masking/masks.ts'
import { answerUnmasking, createShares, openShares } from '#federation/privacy/masking/member.ts'
import type { Group, Share } from '#federation/privacy/masking/messages.ts'
import { dequantize, getEncoding, readTrailer, TRAILER_WORDS } from '#federation/privacy/masking/quantize.ts'
import {
  formGroup,
  maskUpdate,
  routeShares,
  type TestMember,
  TestOperator,
} from '#federation/privacy/masking/testing/members.ts'
import { recoverMasks } from '#federation/privacy/masking/unmask.ts'
import { serializeProtection } from '#federation/privacy/settings.ts'
import type { MaskReady, MaskShares, MaskTask } from '#federation/wire/generated/tributary.ts'
import { updatePath } from '#federation/wire/protocol.ts'
import { digestTraining } from '#federation/wire/training-digest.ts'
import { computeDigest } from '#util/digest.ts'

import { ensureIdentityKey } from '../../state-dir/identity.ts'
import { ENTRY } from '../../testing/edge-process.ts'
import { rowsAsCsv, ScriptedCampaign } from '../../testing/scripted-campaign.ts'
import { runTraining } from '../trainer.ts'

const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000c'
const NODES = ['a', 'b', 'c']
const protection = { maxSamples: 100, secureAggregation: { minMembers: 3, maxChange: 1 } }
const encoding = getEncoding(protection)
const operator = new TestOperator()

async function setUp() {
  const campaign = await ScriptedCampaign.start()
  const folder = await mkdtemp(join(tmpdir(), 'masker-'))
  const workFolder = join(folder, 'work')
  await mkdir(workFolder)
  await writeFile(join(folder, 'rows.csv'), rowsAsCsv(40))
  const certificate = operator.certify(CAMPAIGN, 'a', await ensureIdentityKey(workFolder))
  let kill = async () => {}
  const restart = async () => {
    await kill()
    const stop = new AbortController()
    const pod = runTraining({
      hub: campaign.hub.endpoint,
      campaign: CAMPAIGN,
      node: 'a',
      protection,
      operatorKey: operator.key,
      dataset: JSON.stringify({ path: join(folder, 'rows.csv'), labelColumns: ['target', 'other'] }),
      dataFolder: folder,
      workFolder,
      threadEntry: ENTRY,
      shardEntry: ENTRY,
      softwareVersion: '1',
      log: pino({ level: 'silent' }),
      random: () => 0,
      signal: stop.signal,
    }).catch(() => {})
    kill = async () => {
      stop.abort(new Error('the pod is killed'))
      await pod
    }
  }
  onTestFinished(async () => {
    await kill()
    campaign.hub.close()
    await rm(folder, { recursive: true })
  })
  const assign = (step: Partial<MaskTask>) =>
    campaign.assign({
      kind: step.survivors
        ? { $case: 'idle', value: { reason: 'RoundShort' } }
        : { $case: 'train', value: { ...campaign.train, transfer: JSON.stringify({ protection }) } },
      masking: { round: 1, serial: 0, ...step },
      wanted: { rounds: [1] },
      protectionDigest: computeDigest(Buffer.from(serializeProtection(protection))),
    })
  /** Kills the pod first, so that each step relies on the disk alone. */
  const ask = async (step: Partial<MaskTask>, answer: string): Promise<unknown> => {
    await kill()
    campaign.messages.length = 0
    assign(step)
    await restart()
    const find = () =>
      campaign.messages.find(({ kind }) => [answer, 'failure'].includes(kind?.$case ?? ''))?.kind
    await expect.poll(find).toBeDefined()
    expect(find()).toMatchObject({ $case: answer })
    return find()?.value
  }
  return { campaign, workFolder, certificate, assign, ask }
}

/** The other members' updates are zero, and each weighs 10. */
async function playPeers(peers: TestMember[], group: Group, fromPod: Share[], length: number) {
  const sent = new Map([['a', fromPod]])
  const shared = []
  for (const { node, secrets } of peers) {
    const membership = { node, group, secrets }
    const { own, sealed } = await createShares(membership)
    sent.set(node, sealed)
    shared.push({ membership, own })
  }
  const results = shared.map(({ membership, own }) => {
    const held = openShares(membership, own, routeShares(sent, membership.node))
    const words = maskUpdate(membership, held, { values: new Float32Array(length), samples: 10 }, encoding)
    return { words, answer: answerUnmasking(membership, held, NODES) }
  })
  return { shares: { shares: routeShares(sent, 'a') }, results }
}

it('contributes to a sum across kills, keeps its plain update, and never sends it', async () => {
  const { campaign, workFolder, certificate, assign, ask } = await setUp()
  const { keys, parameters } = (await ask({}, 'maskReady')) as MaskReady
  const plain = new Float32Array(new Uint8Array(await readFile(join(workFolder, 'outbox/1.update'))).buffer)
  const training = digestTraining({ ...campaign.train, transfer: JSON.stringify({ protection }) })
  const scope = { campaign: CAMPAIGN, round: 1, parameters, training }
  const peers = ['b', 'c'].map((node) => operator.createMember(scope, node))
  const group = formGroup(scope, [{ node: 'a', certificate, keys: keys! }, ...peers])
  const sealed = (await ask({ group }, 'maskShares')) as MaskShares
  const { shares, results } = await playPeers(peers, group, sealed.shares, plain.length)

  const path = updatePath(CAMPAIGN, 1, 'a', getGroupId(group))
  campaign.hub.faults = [{ cutRequestAfter: 40 }]
  assign({ group, shares })
  await expect.poll(() => campaign.hub.uploads.get(path)?.accepted).toBe(true)
  const survivors = { nodes: NODES }
  const answer = (await ask({ group, shares, survivors }, 'maskUnmasking')) as MaskShares

  const { received, headers } = campaign.hub.uploads.get(path)!
  const sum = new Int32Array(new Uint8Array(received).buffer)
  for (const { words } of results) addWords(sum, words)
  const answers = [answer.shares, ...results.map((result) => result.answer)]
  applyMasks(sum, 0, (await recoverMasks({ group, sharers: NODES, survivors: NODES }, answers)) ?? [])
  expect(readTrailer(sum.subarray(-TRAILER_WORDS), 3)).toEqual({ weight: 30 + 10 + 10, clampedValues: 0 })
  const found = new Float64Array(plain.length)
  dequantize(sum.subarray(0, plain.length), found, encoding, 30)
  expect(plain.some((value) => Math.abs(value) > 1e-3)).toBe(true)
  expect([...found]).toEqual([...plain].map((value): unknown => expect.closeTo(value, 6)))

  // The hub asked for the plain update in every assignment.
  const uploads = campaign.hub.requests.filter(({ method }) => method !== 'GET')
  expect(new Set(uploads.map((request) => request.path))).toEqual(new Set([path]))
  expect(headers).toMatchObject({ 'update-samples': 'undefined', 'update-loss': 'undefined' })
  expect(await ask({ serial: 1 }, 'failure')).toMatchObject({ round: 1, reason: 'MaskingRejected' })
})
