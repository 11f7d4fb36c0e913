// Composes a new version's guarantee with those of its ancestors. Pure.
//
// Data sets are told apart by name alone. Two namespaces may name the same files, and adding up the curves of different
// data overstates the cost, whereas separating the same data would understate it.
import {
  MAX_DATASETS,
  MAX_UNPROTECTED,
  type UnprotectedAncestor,
  type VersionPrivacy,
} from '#federation/artifact/privacy.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { compose, epsilonOf } from '#federation/privacy/accountant.ts'
import { campaignCurve, type Mechanism } from '#federation/privacy/mechanism.ts'
import { hasFile } from './imports/lineage.ts'

/** What a campaign with a guarantee has released by the time that it publishes. */
export interface Spending {
  readonly dataset: string
  readonly mechanism: Mechanism
  readonly delta: number
  readonly rounds: number
  /** Of the published round's metric. */
  readonly metricError?: number | undefined
}

type Version = Pick<
  VersionRecord,
  'version' | 'digest' | 'parentDigest' | 'campaign' | 'origin' | 'tflite' | 'quantization' | 'privacy'
>
type Guarantee = VersionPrivacy['guarantees'][number]

export interface Lineage {
  /** `<namespace>/<name>`. */
  readonly key: string
  /** Including pruned versions, oldest first. */
  readonly lineage: readonly Version[]
}

export interface Training {
  /** The number of the new version. */
  readonly version: number
  readonly base: Pick<Version, 'version' | 'digest'>
  /** Undefined for a campaign without a guarantee. */
  readonly spending: Spending | undefined
}

interface Ancestry {
  readonly guarantees: readonly Guarantee[]
  readonly unprotected: readonly UnprotectedAncestor[]
}

/** Returns undefined if no campaign in the ancestry had a guarantee, so that such a manifest has no new field. */
export function composePrivacy(
  model: Lineage,
  { version, base, spending }: Training,
): VersionPrivacy | undefined {
  const { guarantees, unprotected } = traceAncestry(model, base)
  if (!spending && guarantees.length === 0) return undefined
  const all = spending ? addSpending(guarantees, spending) : guarantees
  const mark = (reason: UnprotectedAncestor['reason']) => ({ model: model.key, version, reason })
  const marks = [
    ...(spending ? [] : [mark('Trained')]),
    // A forgotten data set would start from zero if it were trained on again.
    ...(all.length > MAX_DATASETS ? [mark('Unknown')] : []),
    ...unprotected,
  ]
  return {
    formatVersion: 1,
    guarantees: all.slice(-MAX_DATASETS),
    ...(marks.length > 0 && { unprotected: marks.slice(0, MAX_UNPROTECTED) }),
    ...(spending?.metricError !== undefined && { metricError: spending.metricError }),
  }
}

/** A file that is imported again, such as a pulled version with `push --force`, keeps the guarantee that it had. */
export function findPrivacyOfFile({ lineage }: Lineage, digest: string): VersionPrivacy | undefined {
  return lineage.findLast((each) => each.privacy && hasFile(each, digest))?.privacy
}

/** Follows the parents until one has a statement, which covers everything before it, or is a file from the user. */
function traceAncestry({ key, lineage }: Lineage, base: Training['base']): Ancestry {
  const marks: UnprotectedAncestor[] = []
  const mark = (version: number, reason: UnprotectedAncestor['reason']) =>
    marks.push({ model: key, version, reason })
  let wanted: string | undefined = base.digest
  for (const each of lineage.toReversed()) {
    if (each.version > base.version || each.digest !== wanted) continue
    const { version, privacy } = each
    if (privacy) return { ...privacy, unprotected: [...marks, ...(privacy.unprotected ?? [])] }
    if (isTrained(each)) mark(version, 'Trained')
    else if (mayFollowTraining(lineage, version)) mark(version, 'Imported')
    // The parent of a promoted version belongs to another model.
    wanted = each.campaign === '' ? undefined : each.parentDigest
    if (wanted === undefined) break
  }
  // A lost parent of a trained version needs no mark of its own.
  if (wanted === base.digest && marks.length === 0) mark(base.version, 'Unknown')
  return { guarantees: [], unprotected: marks }
}

/** A promoted version has no campaign, but keeps the parent of its training. */
const isTrained = ({ parentDigest }: Version): boolean => parentDigest !== ''

/** Whether the user may have made this file from an earlier version that was trained, or that the hub has lost. */
function mayFollowTraining(lineage: readonly Version[], version: number): boolean {
  const earlier = lineage.filter((each) => each.version < version)
  return earlier.length < version - 1 || earlier.some(isTrained)
}

/** A row has twice the sensitivity of a node (see `campaignCurve`), and a Gaussian's curve grows with its square. */
const toRowsCurve = (ofNodes: readonly number[]): number[] => ofNodes.map((value) => 4 * value)

/** Nodes implies a weaker guarantee for each row, but not the reverse: a data set with both protects only rows. */
function addSpending(guarantees: readonly Guarantee[], spending: Spending): Guarantee[] {
  const { dataset, mechanism, rounds } = spending
  const earlier = guarantees.find((each) => each.dataset === dataset)
  const protects = earlier?.protects === 'Rows' ? 'Rows' : mechanism.type
  const inherited = earlier && (earlier.protects === protects ? earlier.curve : toRowsCurve(earlier.curve))
  const curve = [...compose([campaignCurve(mechanism, rounds, protects), ...(inherited ? [inherited] : [])])]
  const delta = Math.min(spending.delta, earlier?.delta ?? 1)
  const total = { rounds: rounds + (earlier?.rounds ?? 0), curve }
  return [
    ...guarantees.filter((each) => each !== earlier),
    { dataset, protects, epsilon: epsilonOf(curve, delta), delta, ...total },
  ]
}
