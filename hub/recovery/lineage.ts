// Decides which version history (lineage) an EdgeModel continues. Both a restored object and a recreated object get a
// new UID. Only the hub's deletion record distinguishes the two cases.
import type { ModelHistory } from '#federation/wire/reports/model-history.ts'

/** The fields that must match for automatic adoption. Undefined means unknown. */
interface Spec {
  /** spec.source.digest; empty if it is absent. */
  readonly declaredDigest: string
  /** Digest of the admitted source file. */
  readonly sourceDigest: string | undefined
  /** The data description that is part of each version. */
  readonly data: string
  /** Digest of spec.inputs and spec.outputs. These fields contain more settings than `data` does. */
  readonly dataDigest: string | undefined
}

/** The hub's record of another object with the same namespace and name. */
export interface EarlierRecord extends Spec {
  /** The UID that this record's versions are signed for. */
  readonly uid: string
  readonly trainedDigests: readonly string[]
  /** Whether the later object's source, or its file, is one of this record's. */
  readonly knowsSource?: boolean
}

export interface LineageInput extends Spec {
  readonly objectUid: string
  /** The UID that versions are signed for; empty until assigned. */
  readonly uid: string
  readonly hasTrainedVersions: boolean
  /** Why admission of the source file failed. Undefined if the admission is still running or has succeeded. */
  readonly sourceProblem: string | undefined
  /** True once this process has received a plan from the operator. A plan proves that the object exists. */
  readonly exists: boolean
  readonly reported: Pick<ModelHistory, 'uid' | 'versions' | 'adopt' | 'discard'>
  readonly earlier: EarlierRecord | undefined
  /** UIDs of the versions that connected nodes serve under this name. */
  readonly uidsOnNodes: readonly string[]
  /** The UID of trained versions found on nodes, if it belongs to neither this EdgeModel nor a deleted one. */
  readonly disputedUid: string | undefined
  readonly isDeleted: (uid: string) => boolean
}

export type LineageDecision =
  | { readonly kind: 'settled' }
  | { readonly kind: 'wait' }
  | { readonly kind: 'assign'; readonly uid: string }
  | { readonly kind: 'adoptRecord' }
  /** Drop the hub's versions in favor of those on the nodes. */
  | { readonly kind: 'dropRecord' }
  | { readonly kind: 'adoptFromNodes'; readonly uid: string }
  | { readonly kind: 'discard'; readonly uid: string }
  | { readonly kind: 'ask'; readonly message: string }

export function decideLineage(input: LineageInput): LineageDecision {
  const explicit = decideAdopt(input) ?? decideDiscard(input)
  if (explicit) return explicit
  if (input.uid === '') return chooseLineage(input)
  if (input.disputedUid === undefined) return { kind: 'settled' }
  return askUser(input.disputedUid, 'nodes serve trained versions of')
}

function decideAdopt(input: LineageInput): LineageDecision | undefined {
  const { reported, uid, objectUid, isDeleted } = input
  const { adopt } = reported
  // Ignore a leftover `adopt` if it was already applied, names a deleted model, or would replace trained versions.
  if (adopt === undefined || [uid, objectUid].includes(adopt) || isDeleted(adopt)) return undefined
  if (hasOwnHistory(input, adopt)) return adopt === input.disputedUid ? { kind: 'dropRecord' } : undefined
  return findAdoptable(input, adopt)
}

function findAdoptable(input: LineageInput, adopt: string): LineageDecision {
  const { earlier } = input
  const reject = (cause: string): LineageDecision => ({
    kind: 'ask',
    message: `spec.recovery.adopt is ${adopt}, but ${cause}`,
  })
  if (earlier?.uid === adopt) {
    return earlier.data === input.data
      ? { kind: 'adoptRecord' }
      : reject(
          'its versions have other inputs or outputs: recreate the object with its original spec, or use spec.recovery.discard',
        )
  }
  if (input.uidsOnNodes.includes(adopt)) return { kind: 'adoptFromNodes', uid: adopt }
  const known = earlier?.uid ?? input.disputedUid
  const remedy =
    known === undefined ? 'wait for the nodes to connect, or remove the field' : `did you mean ${known}?`
  return reject(`neither the hub nor a connected node has versions with this UID: ${remedy}`)
}

function hasOwnHistory({ hasTrainedVersions, reported }: LineageInput, adopt: string): boolean {
  const isListed = (reported.uid ?? adopt) !== adopt && reported.versions.some(({ version }) => version > 1)
  return hasTrainedVersions || isListed
}

function decideDiscard({
  reported: { discard },
  earlier,
  disputedUid,
  uid,
}: LineageInput): LineageDecision | undefined {
  if (discard === undefined || discard === uid) return undefined
  return discard === earlier?.uid || discard === disputedUid ? { kind: 'discard', uid: discard } : undefined
}

function chooseLineage(input: LineageInput): LineageDecision {
  const { reported, earlier, objectUid } = input
  const own: LineageDecision = { kind: 'assign', uid: reported.uid ?? objectUid }
  if (!earlier || input.hasTrainedVersions) return own
  if (!input.exists) return { kind: 'wait' }
  if (earlier.data !== input.data || !isEqualIfKnown(earlier.dataDigest, input.dataDigest))
    return matchesStatus(reported, earlier) === false
      ? own
      : askUser(earlier.uid, 'inputs or outputs differ from those of')
  const isMatch = matchesStatus(reported, earlier)
  if (isMatch !== undefined) return isMatch ? { kind: 'adoptRecord' } : own
  return compareSources(input, earlier)
}

/** Whether the object's status refers to the earlier record; undefined if the status is inconclusive. */
function matchesStatus(
  { uid, versions }: LineageInput['reported'],
  earlier: EarlierRecord,
): boolean | undefined {
  if (uid !== undefined) return uid === earlier.uid
  // A status written by release 0.2.0 has no UID.
  const trained = versions.filter(({ version }) => version > 1)
  return trained.length === 0
    ? undefined
    : trained.some(({ digest }) => earlier.trainedDigests.includes(digest))
}

function compareSources(input: LineageInput, earlier: EarlierRecord): LineageDecision {
  if (earlier.knowsSource || (input.declaredDigest !== '' && input.declaredDigest === earlier.declaredDigest))
    return { kind: 'adoptRecord' }
  if (input.sourceDigest !== undefined) {
    return input.sourceDigest === earlier.sourceDigest
      ? { kind: 'adoptRecord' }
      : askUser(earlier.uid, 'the source file differs from that of')
  }
  if (input.sourceProblem === undefined) return { kind: 'wait' }
  return askUser(earlier.uid, `the source file (${input.sourceProblem}) cannot be compared with that of`)
}

function isEqualIfKnown(one: string | undefined, other: string | undefined): boolean {
  return one === undefined || other === undefined || one === other
}

function askUser(uid: string, finding: string): LineageDecision {
  const choice = `set spec.recovery.adopt to ${uid} to continue its versions, or spec.recovery.discard to ${uid} to drop them`
  return { kind: 'ask', message: `${finding} an earlier EdgeModel with this name; ${choice}` }
}
