// A fuzz target for secure aggregation. Four members are honest up to a random step, in which one of them is not.
import { ok } from 'node:assert'
import { RELEASE } from '#federation/releases.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import { protectedTraining } from '#federation/coordinator/testing/protection.ts'
import type { Share } from '#federation/privacy/masking/messages.ts'
import {
  MaskShares,
  ParticipantHello,
  ParticipantMessage,
  type CampaignState,
} from '#federation/wire/generated/tributary.ts'
import { MaskedMember } from '#hub/testing/masked-member.ts'
import type { FuzzedHub } from './hub.ts'
import type { Mutator } from './mutator.ts'

const NODES = ['a', 'b', 'c', 'd']
const PROTECTION = { maxSamples: 10, secureAggregation: { minMembers: 3, maxChange: 1 } }
const UPDATE = { values: Float32Array.of(0.5, -0.25, 0, 1), samples: 10 }

/** With a mutator, the member is hostile. */
type Step = (member: MaskedMember, mutator?: Mutator) => Promise<unknown>

const damageShares = (mutator: Mutator | undefined) => (shares: Share[]) =>
  mutator?.message(MaskShares, { round: 1, group: '', shares }).shares ?? shares

const STEPS: readonly Step[] = [
  async (member, mutator) => {
    const { pod } = member
    const send = pod.send.bind(pod)
    if (mutator) pod.send = (message) => send(mutator.message(ParticipantMessage, message))
    await member.ready()
    pod.send = send
  },
  async (member, mutator) => member.share(damageShares(mutator)),
  async (member, mutator) => {
    const upload = await member.mask(UPDATE, (words) => {
      const bytes = new Uint8Array(words.buffer)
      const damaged = Uint8Array.from(mutator?.bytes(bytes) ?? bytes)
      return new Int32Array(damaged.buffer, 0, damaged.length >> 2)
    })
    return upload()
  },
  async (member, mutator) => member.unmask(damageShares(mutator)),
]

export async function fuzzMasking(hub: FuzzedHub, mutator: Mutator): Promise<boolean> {
  const members = NODES.map((node) => new MaskedMember(hub.scenario, node, PROTECTION))
  await hub.begin({
    training: protectedTraining(PROTECTION),
    participants: members.map(({ node, certificate }) => ({ node, pod: `pod-${node}`, certificate })),
    round: {
      round: 1,
      attempt: 1,
      participants: NODES,
      minimumUpdates: 3,
      deadlineSeconds: 600,
      rounds: 1,
      population: 4,
    },
  })
  const [hostile, ...honest] = members as [MaskedMember, ...MaskedMember[]]
  const last = mutator.below(STEPS.length)
  for (const step of STEPS.slice(0, last)) await Promise.all(members.map(async (member) => step(member)))
  const step = STEPS[last] as Step
  await step(hostile, mutator)
  await flush(hostile)
  if (last === STEPS.length - 1) {
    for (const member of honest) await step(member)
    await expectExactMean(hub, await hub.waitFor(({ current }) => current?.parametersDigest !== ''))
  }
  const { participants } = await hub.finish()
  for (const member of members) member.disconnect()
  return participants.every(({ failureReason }) => failureReason !== 'MaskMessageRejected')
}

/** The hub ends a stream at its second hello, and has then handled everything before it. */
async function flush({ pod }: MaskedMember): Promise<void> {
  pod.send({
    kind: {
      $case: 'hello',
      value: ParticipantHello.fromPartial({ campaign: CAMPAIGN, softwareVersion: RELEASE }),
    },
  })
  await pod.ended
}

/** Three honest answers reach the threshold, so wrong shares from the fourth member must change nothing. */
async function expectExactMean(hub: FuzzedHub, { current }: CampaignState): Promise<void> {
  const { body } = await hub.scenario.blob(current?.parametersDigest ?? '')
  const merged = new Float32Array(Uint8Array.from(body).buffer)
  const isExact = UPDATE.values.every((value, index) => Math.abs(value - (merged[index] ?? NaN)) < 1e-6)
  ok(isExact, `the mean is ${merged.join(', ')}`)
}
