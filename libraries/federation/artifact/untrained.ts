// What no training has set in a version. The hub decides this once and signs it, so agents know it offline too.
import * as z from 'zod'

/** Of `Weights`, `Scales` and `LocalParameters`. They are plain strings, so that a later release can add one. */
export const UntrainedParts = z.array(z.string().max(32)).max(8)

/** The values that a file without learned scales expects: scaled as for the current version, or raw. */
export const SCALINGS = ['Current', 'None'] as const
export type Scaling = (typeof SCALINGS)[number]

export const LOCAL_PARAMETERS = 'LocalParameters'

/** Whether the version answers on no node. One that lacks only local parameters answers where a node has its own. */
export function isUntrained(version: { readonly untrained?: readonly string[] | undefined }): boolean {
  return version.untrained?.some((part) => part !== LOCAL_PARAMETERS) === true
}

/** Gives the reason and the remedy. It follows a subject such as "version 1 of wear". */
export function describeUntrained(parts: readonly string[]): string {
  if (parts.includes(LOCAL_PARAMETERS))
    return 'needs personal parameters, which this node lacks: let the node take part in a campaign with personalization.serve Personalized'
  if (parts.includes('Weights')) return 'still has its generated weights: train it in a campaign'
  return 'has not learned its scales yet: train it in a campaign or, if the file takes raw values, import it again with force and the scaling None'
}
