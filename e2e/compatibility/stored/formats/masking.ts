// The state of secure aggregation on the hub and on a node. A group that an upgrade interrupts can only be unmasked if
// the new programs also derive the same keys and masks from this state. All secrets here are made for the sample.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Identity from '#edge-agent/state-dir/identity.ts'
import type * as MaskFiles from '#edge-agent/trainer/masking/mask-file.ts'
import type * as Sessions from '#edge-agent/trainer/masking/session.ts'
import type * as Groups from '#federation/coordinator/store/groups.ts'
import type * as Certificates from '#federation/privacy/masking/certificate.ts'
import type * as Checks from '#federation/privacy/masking/group.ts'
import type * as Keys from '#federation/privacy/masking/keys.ts'
import type * as Members from '#federation/privacy/masking/member.ts'
import type { HeldShare, Share } from '#federation/privacy/masking/messages.ts'
import { computeDigest } from '#util/digest.ts'

import type { Formats, Load } from '../format.ts'
import { CAMPAIGN } from './values.ts'

const NODES = ['a', 'b', 'c']
const SCOPE = { campaign: CAMPAIGN, round: 3, training: 'training' }
const OPERATOR_SECRET = 'A'.repeat(43)
const IDENTITY_SECRET = 'E'.repeat(43)

const VALUES = new Uint8Array(Float32Array.of(0.25, -0.125, 0.0625, 0).buffer)
const UPDATE = {
  round: SCOPE.round,
  parameters: 'base',
  key: 'key',
  training: SCOPE.training,
  file: '3.update',
  digest: computeDigest(VALUES),
  size: VALUES.length,
  samples: 30,
  steps: 4,
  loss: 0,
  state: [],
}

async function loadProtocol(load: Load) {
  return {
    ...(await load<typeof Certificates>('libraries/federation/privacy/masking/certificate.ts')),
    ...(await load<typeof Checks>('libraries/federation/privacy/masking/group.ts')),
    ...(await load<typeof Keys>('libraries/federation/privacy/masking/keys.ts')),
    ...(await load<typeof Members>('libraries/federation/privacy/masking/member.ts')),
  }
}

async function openState(load: Load, folder: string) {
  const { RoundGroups } = await load<typeof Groups>('libraries/federation/coordinator/store/groups.ts')
  const { SessionStore } = await load<typeof Sessions>('edge-agent/trainer/masking/session.ts')
  const groups = new RoundGroups(join(folder, 'hub'))
  const sessions = new SessionStore(join(folder, 'node'))
  await groups.load()
  await sessions.open()
  return { groups, sessions }
}

async function maskUpdate(
  load: Load,
  folder: string,
  member: Members.Membership,
  held: readonly HeldShare[],
) {
  const { getMemberMasks, fromText } = await loadProtocol(load)
  const { writeMaskedUpdate } = await load<typeof MaskFiles>('edge-agent/trainer/masking/mask-file.ts')
  const files = {
    source: join(folder, 'node', UPDATE.file),
    target: join(folder, 'node/masking/masked.update'),
  }
  const secrets = { masks: getMemberMasks(member, held), roundingKey: fromText(member.secrets.roundingSeed) }
  const job = { update: UPDATE, encoding: { range: 0.5, maxWeight: 100 }, ...files, ...secrets }
  return await writeMaskedUpdate(job, new AbortController().signal)
}

/** The shares that the other members sealed for node a, as the hub passes them on. */
function collectShares({ responses }: Groups.StoredGroup): Share[] {
  return [...responses.shares].flatMap(([sender, { shares }]) =>
    shares.filter(({ node }) => node === 'a').map(({ share }) => ({ node: sender, share })),
  )
}

async function formGroup(load: Load) {
  const { createIssuer, createKeys, createShares, getPublicKey } = await loadProtocol(load)
  const identity = { campaign: CAMPAIGN, podUid: 'pod', key: getPublicKey('Ed25519', IDENTITY_SECRET) }
  const created = NODES.map((node) => ({ node, ...createKeys(SCOPE, node, IDENTITY_SECRET) }))
  const issue = createIssuer(OPERATOR_SECRET)
  const members = created.map(({ node, keys }) => ({ node, keys, certificate: issue({ ...identity, node }) }))
  const group = { campaign: CAMPAIGN, round: SCOPE.round, parameters: UPDATE.parameters, members }
  const joined = created.map(async (each) => ({
    ...each,
    group,
    ...(await createShares({ ...each, group })),
  }))
  return { group, members: await Promise.all(joined) }
}

/** Leaves a group of three in which node a has sent its masked update and helped to unmask the sum. */
async function writeGroup(load: Load, folder: string): Promise<void> {
  const { answerUnmasking, getGroupId, openShares } = await loadProtocol(load)
  const { groups, sessions } = await openState(load, folder)
  const { group, members } = await formGroup(load)
  const id = getGroupId(group)
  const progress = {
    sharers: NODES,
    survivors: NODES,
    seconds: { a: 3.5 },
    clampedValues: 2,
    problem: 'none',
  }
  await groups.add(id, { group, state: 'Unmasking', changedMs: 5000, ...progress })
  const stored = groups.get(id)
  const member = members[0]
  if (!stored || !member) throw new Error('unreachable: the group has just been added')
  for (const { node, sealed } of members) await stored.addResponse('shares', node, { shares: sealed })

  const { secrets, keys, own, sealed } = member
  const held = openShares(member, own, collectShares(stored))
  await writeFile(join(folder, 'node', UPDATE.file), VALUES)
  const masked = await maskUpdate(load, folder, member, held)
  await sessions.save({
    serial: 1,
    update: UPDATE,
    secrets,
    keys,
    joined: { group: id, own, sealed },
    masked: { held, ...masked },
    survivors: NODES,
  })
  await stored.addResponse('update', 'a', masked)
  await stored.addResponse('unmasking', 'a', { shares: answerUnmasking(member, held, NODES) })
}

async function readGroup(load: Load, folder: string): Promise<unknown> {
  const protocol = await loadProtocol(load)
  const { groups, sessions } = await openState(load, folder)
  const [stored] = groups.all()
  const { session, unmaskedRound } = await sessions.read()
  if (!stored || !session?.joined) return undefined
  const { group } = stored.record
  const member = { node: 'a', group, secrets: session.secrets }
  const held = protocol.openShares(member, session.joined.own, collectShares(stored))
  const operatorKey = protocol.getPublicKey('Ed25519', OPERATOR_SECRET)
  const isAuthentic = group.members.every(
    ({ node, certificate, keys }) =>
      protocol.isIssuedBy(operatorKey, certificate, { campaign: CAMPAIGN, node }) &&
      protocol.isSignedBy(
        protocol.readCertifiedKey(certificate) ?? '',
        protocol.getKeysContext(SCOPE, node, keys),
        keys.signature,
      ),
  )
  return {
    hub: { ...stored.record, responses: Object.values(stored.responses).map((step) => [...step]) },
    node: { session, unmaskedRound, masked: await readFile(sessions.maskedPath, 'hex') },
    derived: {
      id: protocol.getGroupId(group),
      isAuthentic,
      seedDigest: protocol.digestSeed(session.secrets.seed),
      held,
      masked: await maskUpdate(load, folder, member, held),
      answer: protocol.answerUnmasking(member, held, NODES),
    },
  }
}

export const MASKING_FORMATS: Formats = {
  'groups/, masking/ and unmasked.json': { write: writeGroup, read: readGroup },
  'identity.key': {
    write: async (load, folder) => {
      await (await load<typeof Identity>('edge-agent/state-dir/identity.ts')).ensureIdentityKey(folder)
    },
    read: async (load, folder) => {
      const identity = await load<typeof Identity>('edge-agent/state-dir/identity.ts')
      return [await identity.readIdentitySecret(folder), await identity.ensureIdentityKey(folder)]
    },
  },
}
