/* Tributary's protocol as Flower's is measured: every step and check of the members and the hub, without network or disk. */
import { checkGroup, hasSignedKeys } from '#federation/privacy/masking/group.ts'
import { addWords, applyMasks } from '#federation/privacy/masking/masks.ts'
import { answerUnmasking, createShares, openShares } from '#federation/privacy/masking/member.ts'
import { Group, Shares, type Share } from '#federation/privacy/masking/messages.ts'
import { dequantize, getEncoding, readTrailer, TRAILER_WORDS } from '#federation/privacy/masking/quantize.ts'
import {
  formGroup,
  maskUpdate,
  routeShares,
  TestOperator,
} from '#federation/privacy/masking/testing/members.ts'
import { recoverMasks } from '#federation/privacy/masking/unmask.ts'
import { MaskGroup, MaskInbox } from '#federation/wire/generated/tributary.ts'
import { cpuSecondsSince, measureError, PROTECTION, SAMPLES, type Measured, type Updates } from './updates.ts'

export async function measureInMemory(updates: Updates, length: number, rounds: number): Promise<Measured> {
  let parameters: Float32Array = new Float32Array(length)
  const seconds: number[] = []
  for (let round = 1; round <= rounds; round++) {
    const before = process.cpuUsage()
    parameters = await runRound(updates, parameters, round)
    seconds.push(cpuSecondsSince(before))
  }
  return { seconds, error: measureError(parameters, updates) }
}

/** Returns the mean of the updates. */
async function runRound(updates: Updates, parameters: Float32Array, round: number): Promise<Float32Array> {
  const operator = new TestOperator()
  const encoding = getEncoding(PROTECTION)
  const { length } = parameters
  const scope = { campaign: 'benchmark', round, parameters: 'digest', training: 'digest' }
  const members = [...updates].map(([node, values]) => ({ ...operator.createMember(scope, node), values }))
  if (!members.every((member) => hasSignedKeys(scope, member))) throw new Error('a member has invalid keys')
  const group = formGroup(scope, members)
  const sent = new Map<string, Share[]>()
  const joined = []
  for (const member of members) {
    const membership = { ...member, group: Group.parse(MaskGroup.decode(MaskGroup.encode(group).finish())) }
    checkGroup(membership.group, operator.expect(scope, member))
    const { own, sealed } = await createShares(membership)
    sent.set(member.node, transmit(sealed))
    joined.push({ ...membership, own })
  }
  const sum = new Int32Array(length + TRAILER_WORDS)
  const nodes = [...updates.keys()]
  const answers = joined.map((member) => {
    const held = openShares(member, member.own, transmit(routeShares(sent, member.node)))
    // The copies stand for the download and the upload, which are raw bytes.
    parameters.slice()
    addWords(sum, maskUpdate(member, held, { values: member.values, samples: SAMPLES }, encoding).slice())
    return transmit(answerUnmasking(member, held, nodes))
  })
  applyMasks(sum, 0, (await recoverMasks({ group, sharers: nodes, survivors: nodes }, answers)) ?? [])
  const mean = new Float32Array(length)
  dequantize(
    sum.subarray(0, length),
    mean,
    encoding,
    readTrailer(sum.subarray(length), nodes.length)?.weight ?? 0,
  )
  return mean
}

function transmit(shares: Share[]): Share[] {
  return Shares.parse(MaskInbox.decode(MaskInbox.encode({ shares }).finish()).shares)
}
