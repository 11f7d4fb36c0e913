// A campaign keeps the behavior that it started with, even if a later release corrects that behavior. The operator
// sends the newest revision with a new campaign, and the hub stores the first one that it receives.

/** The revision that introduced each correction. Campaigns of 0.3.0 and older have revision 0. */
const CORRECTIONS = {
  /** Under a Rows guarantee, no row decides how another one is read or split. */
  independentRows: 1,
  /** The campaign's seed, instead of its UID, decides how quantized downloads are rounded. */
  repeatableDownloads: 1,
}

export const NEWEST_REVISION = Math.max(...Object.values(CORRECTIONS))

export function hasCorrection(
  { revision = 0 }: { readonly revision?: number | undefined },
  correction: keyof typeof CORRECTIONS,
): boolean {
  return revision >= CORRECTIONS[correction]
}
