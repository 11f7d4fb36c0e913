// Composes a new version's guarantee with those of its ancestors. Pure.
//
// Data sets are told apart by name alone. Two namespaces may name the same files, and adding up the curves of different
// data overstates the cost, whereas separating the same data would understate it.
import {
  MAX_DATASETS,
  MAX_UNPROTECTED,
  packPrivacy,
  unpackPrivacy,
  type UnprotectedAncestor,
  type VersionPrivacy,
} from '#federation/artifact/privacy.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { compose, epsilonOf } from '#federation/privacy/accountant.ts'
import { campaignCurve, type Mechanism } from '#federation/privacy/mechanism.ts'
import { boundsUnit, getUnit, isSameUnit } from '#federation/privacy/unit.ts'
import { hasFile } from './imports/lineage.ts'

/** What a campaign with a guarantee has released by the time that it publishes. */
export interface Spending {
  readonly dataset: string
  readonly mechanism: Mechanism
  /** Set if the mechanism samples and clips whole groups. */
  readonly groupBy?: string[] | undefined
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
    ...(spending && changesUnit(guarantees, spending) ? [mark('OtherUnit')] : []),
    // A forgotten data set would start from zero if it were trained on again.
    ...(all.length > MAX_DATASETS ? [mark('Unknown')] : []),
    ...unprotected,
  ]
  const statement = {
    guarantees: all.slice(-MAX_DATASETS),
    ...(marks.length > 0 && { unprotected: marks.slice(0, MAX_UNPROTECTED) }),
    ...(spending?.metricError !== undefined && { metricError: spending.metricError }),
  }
  return packPrivacy(statement, { model: model.key, version })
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
    if (privacy) {
      const { unprotected = [], ...stated } = unpackPrivacy(privacy)
      return { ...stated, unprotected: [...marks, ...unprotected] }
    }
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

/** A row or group has twice the sensitivity of a node (see `campaignCurve`), and a Gaussian's curve grows with its square. */
const toRowsCurve = (ofNodes: readonly number[]): number[] => ofNodes.map((value) => 4 * value)

const getSpentUnit = ({ mechanism: { type }, groupBy }: Spending) => getUnit({ type, groupBy })

/** Rows and groups do not bound each other, so each keeps a guarantee for its own rounds, and neither covers all. */
function changesUnit(guarantees: readonly Guarantee[], spending: Spending): boolean {
  const unit = getSpentUnit(spending)
  return guarantees.some(
    (each) => each.dataset === spending.dataset && !boundsUnit(each, unit) && !boundsUnit(unit, each),
  )
}

/** Nodes implies a weaker guarantee for each row or group, but not the reverse: a data set with both protects only those. */
function addSpending(guarantees: readonly Guarantee[], spending: Spending): Guarantee[] {
  const unit = getSpentUnit(spending)
  const continued = guarantees.filter(
    (each) => each.dataset === spending.dataset && (boundsUnit(each, unit) || boundsUnit(unit, each)),
  )
  const extended = continued.map((earlier) => extend(spending, earlier))
  return [
    ...guarantees.filter((each) => !continued.includes(each)),
    ...(extended.length > 0 ? extended : [extend(spending)]),
  ]
}

function extend(spending: Spending, earlier?: Guarantee): Guarantee {
  const { dataset, mechanism, rounds } = spending
  const unit = earlier && earlier.protects !== 'Nodes' ? earlier : getSpentUnit(spending)
  const { protects, groupBy } = unit
  const inherited = earlier && (isSameUnit(earlier, unit) ? earlier.curve : toRowsCurve(earlier.curve))
  const own = campaignCurve(mechanism, rounds, protects === 'Nodes' ? 'Nodes' : 'Rows')
  const curve = [...compose([own, ...(inherited ? [inherited] : [])])]
  const delta = Math.min(spending.delta, earlier?.delta ?? 1)
  const total = { rounds: rounds + (earlier?.rounds ?? 0), curve }
  return { dataset, protects, ...(groupBy && { groupBy }), epsilon: epsilonOf(curve, delta), delta, ...total }
}
