// Warns before the hub's volume is full. Pure. The message has no exact free space, so that it rarely changes.
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { VolumeUsage } from '#util/files/volume-usage.ts'
import { formatMiB } from '#util/text/bytes.ts'

type SizedVersion = Pick<VersionRecord, 'size' | 'tflite'>

const LOW_FRACTION = 0.15
/** A local-path volume reports its node's whole disk, where 15% can be far more than the hub will need. */
const AMPLE_BYTES = 2 * 1024 ** 3
/** Publishing needs room for the parameters, the new file and its delta. */
const SPARE_VERSIONS = 3

/** Returns undefined if there is enough space for this model. */
export function describeLowSpace(volume: VolumeUsage, versions: readonly SizedVersion[]): string | undefined {
  const sizes = versions.map(({ size, tflite }) => size + (tflite?.size ?? 0))
  const lowBytes = Math.max(
    Math.min(LOW_FRACTION * volume.sizeBytes, AMPLE_BYTES),
    SPARE_VERSIONS * (sizes.at(-1) ?? 0),
  )
  if (volume.freeBytes >= lowBytes) return undefined
  const usedBytes = sizes.reduce((sum, size) => sum + size, 0)
  return (
    `the hub's volume has less than ${formatMiB(lowBytes)} of ${formatMiB(volume.sizeBytes)} free, ` +
    `and this model's versions use ${formatMiB(usedBytes)}: ` +
    'set or lower spec.revisionHistoryLimit, delete finished FederatedRounds, or expand the volume'
  )
}
