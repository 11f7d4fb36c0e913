// Formats memory sizes as Kubernetes quantities, so that users can copy them from a message into a manifest.
const MIB = 2 ** 20
const STEP = 64 * MIB

/** Rounds down to whole mebibytes. */
export function formatMemoryLimit(bytes: number): string {
  return `${Math.floor(bytes / MIB)}Mi`
}

/** Rounds an estimate up to a multiple of 64Mi. */
export function formatMemoryNeed(bytes: number): string {
  return formatMemoryLimit(Math.ceil(bytes / STEP) * STEP)
}
