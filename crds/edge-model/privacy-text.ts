// Words a version's guarantee for conditions, commands and the dashboard, whose pages must not load a schema.
import { describeUnit } from '#federation/privacy/unit.ts'
import type { PrivacyStatus } from './privacy.ts'

/** Rounds up, so that a displayed guarantee is never stronger than the real one. */
function formatEpsilon(epsilon: number): string {
  return String(Math.ceil(epsilon * 100 - 1e-9) / 100)
}

export function describeGuarantee({
  dataset,
  epsilon,
  delta,
  ...unit
}: PrivacyStatus['guarantees'][number]): string {
  return `${dataset}: ${describeUnit(unit)}, epsilon ${formatEpsilon(epsilon)}, delta ${delta.toExponential()}`
}

const CAUSES = new Map([
  ['Trained', 'was trained without a guarantee'],
  ['OtherUnit', 'protects another unit than earlier training on its data set'],
  ['Imported', 'is an imported file that may derive from earlier versions'],
])

/** Returns undefined if the guarantees cover all training. */
export function describeUnprotected({ unprotected = [] }: Pick<PrivacyStatus, 'unprotected'> = {}):
  | string
  | undefined {
  const [newest, ...older] = unprotected
  if (!newest) return undefined
  const name = ({ model, version }: typeof newest): string => `${model} v${version}`
  const others = older.length > 0 ? ` (also unprotected: ${older.map(name).join(', ')})` : ''
  return `${name(newest)} ${CAUSES.get(newest.reason) ?? 'has an unknown history'}${others}, so the guarantee does not cover all training`
}
