// Takes the step of secure aggregation that the hub asks for, if the pod's rules allow it:
// - a set of keys serves one update, one group, one list of peers and one list of survivors;
// - the group passes `checkGroup`, against settings that did not come through the hub;
// - after helping to unmask a round, the pod joins no other group of that or an earlier round, because two sums over
//   nearly the same members would reveal their difference.
import { CRYPTOGRAPHY, type WithCryptography } from '#federation/privacy/masking/cryptography.ts'
import { getGroupId, hasEntry, type Scope } from '#federation/privacy/masking/group.ts'
import type { MaskEncoding } from '#federation/privacy/masking/integers.ts'
import { fromText } from '#federation/privacy/masking/keys.ts'
import { answerUnmasking } from '#federation/privacy/masking/member.ts'
import { Group, MaskingError, type Share } from '#federation/privacy/masking/messages.ts'
import type { MaskTask, ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import { computeFileDigest } from '#util/digest.ts'
import { rm } from '#util/files/calls.ts'
import { retryOnFullDisk } from '#util/files/reclaim-space.ts'

import type { FinishedUpdate, Outbox } from '../outbox/outbox.ts'
import { writeMaskedUpdate } from './mask-file.ts'
import type { MaskingRecord, Session, SessionStore } from './session.ts'

export interface StepContext extends WithCryptography {
  readonly campaign: string
  readonly node: string
  readonly identitySecret: string
  readonly operatorKey: string
  readonly minMembers: number
  readonly encoding: MaskEncoding
  readonly store: SessionStore
  readonly outbox: Pick<Outbox, 'path'>
}

export interface MaskedUpload {
  readonly update: FinishedUpdate
  readonly group: string
  readonly path: string
  readonly digest: string
  readonly size: number
}

export type StepResult = { readonly message: ParticipantMessage } | { readonly upload: MaskedUpload }

type Joined = Session & { readonly joined: NonNullable<Session['joined']> }

/**
 * Returns undefined while the round's update is not finished. Throws a MaskingError if a rule forbids the step.
 * @param finished the update that answers the current assignment
 */
export async function takeStep(
  context: StepContext,
  task: MaskTask,
  finished: FinishedUpdate | undefined,
  signal: AbortSignal,
): Promise<StepResult | undefined> {
  const record = await context.store.read()
  const { round, shares, survivors } = task
  if (!task.group) return await announceKeys(context, record, task, finished)
  const group = Group.safeParse(task.group).data
  if (group?.round !== round) throw new MaskingError(`the group is malformed, or is not for round ${round}`)
  const session = await join(context, record, group)
  if (survivors) return await unmask(context, session, group, survivors.nodes)
  if (shares) return { upload: await mask(context, session, { group, shares: shares.shares }, signal) }
  const value = { round, group: session.joined.group, shares: session.joined.sealed }
  return { message: { kind: { $case: 'maskShares', value } } }
}

async function announceKeys(
  { campaign, node, identitySecret, store, cryptography = CRYPTOGRAPHY }: StepContext,
  { session: stored, unmaskedRound }: MaskingRecord,
  { round, serial }: MaskTask,
  update: FinishedUpdate | undefined,
): Promise<StepResult | undefined> {
  if (round <= unmaskedRound)
    throw new MaskingError(
      `this node has helped to unmask round ${unmaskedRound}, so it joins no group of round ${round}; if the hub was restored from a backup, create a new FederatedRound`,
    )
  if (update?.round !== round) return undefined
  const isReusable = stored?.serial === serial && !stored.joined && isSameUpdate(stored.update, update)
  const session = isReusable
    ? stored
    : { serial, update, ...cryptography.createKeys(getScope(campaign, update), node, identitySecret) }
  if (!isReusable) await store.save(session)
  const value = { round, serial, parameters: update.parameters, keys: session.keys }
  return { message: { kind: { $case: 'maskReady', value } } }
}

/** From the stored update, not from the current assignment, which may have changed since the training. */
function getScope(campaign: string, { round, training }: FinishedUpdate): Scope {
  if (training === undefined) throw new MaskingError('the update was not trained for secure aggregation')
  return { campaign, round, training }
}

function isSameUpdate(a: FinishedUpdate, b: FinishedUpdate): boolean {
  return a.key === b.key && a.training === b.training && a.digest === b.digest && a.samples === b.samples
}

async function join(context: StepContext, { session }: MaskingRecord, group: Group): Promise<Joined> {
  const { campaign, node, minMembers, operatorKey, store } = context
  const { checkGroup, createShares } = context.cryptography ?? CRYPTOGRAPHY
  if (!session || !hasEntry(group, node, session.keys))
    throw new MaskingError("the group does not list this node's current keys")
  const id = getGroupId(group)
  if (session.joined?.group === id) return { ...session, joined: session.joined }
  if (session.joined) throw new MaskingError("this node's keys were already used in another group")
  const { keys, secrets, update } = session
  const { parameters } = update
  checkGroup(group, { ...getScope(campaign, update), parameters, node, keys, minMembers, operatorKey })
  const joined = { ...session, joined: { group: id, ...(await createShares({ node, group, secrets })) } }
  await store.save(joined)
  return joined
}

async function mask(
  { node, encoding, store, outbox, cryptography = CRYPTOGRAPHY }: StepContext,
  session: Joined,
  { group, shares }: { readonly group: Group; readonly shares: readonly Share[] },
  signal: AbortSignal,
): Promise<MaskedUpload> {
  const { secrets, update, joined, masked } = session
  const membership = { node, group, secrets }
  const held = cryptography.openShares(membership, joined.own, shares)
  const upload = { update, group: joined.group, path: store.maskedPath }
  if (masked) {
    if (!hasSameNames(listNodes(masked.held), listNodes(held)))
      throw new MaskingError('this node has already masked its update for other members of the group')
    const digest = await computeFileDigest(upload.path).catch(() => undefined)
    if (digest === masked.digest) return { ...upload, digest, size: masked.size }
  }
  const files = { source: outbox.path(update), target: upload.path }
  const masks = cryptography.getMemberMasks(membership, held)
  const keys = { masks, roundingKey: fromText(secrets.roundingSeed) }
  const written = await retryOnFullDisk(
    async () => await writeMaskedUpdate({ update, encoding, ...files, ...keys }, signal),
  )
  if (!masked) await store.save({ ...session, masked: { held, ...written } })
  return { ...upload, ...written }
}

async function unmask(
  { node, store }: StepContext,
  session: Joined,
  group: Group,
  survivors: string[],
): Promise<StepResult> {
  if (!session.masked) throw new MaskingError('this node has sent no update to the group')
  if (session.survivors && !hasSameNames(session.survivors, survivors))
    throw new MaskingError('this node has already answered an unmasking of the group with other survivors')
  const shares = answerUnmasking({ node, group }, session.masked.held, survivors)
  if (!session.survivors) await store.save({ ...session, survivors: [...new Set(survivors)] })
  await rm(store.maskedPath, { force: true })
  const value = { round: group.round, group: session.joined.group, shares }
  return { message: { kind: { $case: 'maskUnmasking', value } } }
}

function listNodes(shares: readonly { readonly node: string }[]): string[] {
  return shares.map(({ node }) => node)
}

function hasSameNames(a: readonly string[], b: readonly string[]): boolean {
  return a.every((name) => b.includes(name)) && b.every((name) => a.includes(name))
}
