// Limits the disk space that updates may use, so that records and merges still fit.
import { formatMiB } from '#util/text/bytes.ts'
import { toRequestError } from '../errors.ts'
import { parseTransfer } from '../plan/plan.ts'
import { type DiskSpace, freeBytes, RECORDS_RESERVE_BYTES, type SpaceRequest } from '../store/disk-space.ts'
import type { Campaign } from './campaign.ts'

/** Space for records, the next merge and its model. An edge controller needs space for its sum and the result. */
export function getReserveBytes({ current, strategy, plan, hubRules }: Campaign): number {
  const merged = hubRules ? 2 : 2 + strategy.serverState.length
  const written = DELTA_OVERHEAD[parseTransfer(plan.training).download.type]
  const offered = hubRules ? Math.min(1, written) : written
  // A zone's or a group's sum of integers is usually far larger than the parameters.
  const sumBytes = (current?.attempt.sumLength ?? 0) * Int32Array.BYTES_PER_ELEMENT
  return RECORDS_RESERVE_BYTES + (merged + offered) * (current?.attempt.base.size ?? 0) + sumBytes
}

/** Extra space per merge for the delta, the quantized parameters and their error, in parameter-file sizes. */
const DELTA_OVERHEAD = { Full: 0, Delta: 1, Int8: 3, Int4: 3 } as const

/** Runs an upload. If the update does not fit, rejects it and reports DiskFull until there is enough space. */
export async function withDiskSpace<T>(
  space: DiskSpace,
  campaign: Campaign,
  update: Pick<SpaceRequest, 'path' | 'length' | 'offset'>,
  work: () => Promise<T>,
): Promise<T> {
  const left = getReserveBytes(campaign)
  try {
    return await space.reserve({ ...update, directory: campaign.directory, left }, work)
  } catch (error) {
    const { kind, message } = toRequestError(error)
    const needed = update.length - update.offset + left
    const free = async (): Promise<number> => space.free(campaign.directory)
    if (kind === 'diskFull') campaign.blockers.reportShortage({ needed, free, message })
    throw error
  }
}

/** Reports DiskFull until there is space for a blob that the zone's nodes need. */
export function reportFetchShortage(campaign: Campaign, missing: number): void {
  const message = `not enough disk space for ${formatMiB(missing)} of requested parameters, graphs or models`
  campaign.blockers.reportShortage({
    needed: missing,
    free: async () => freeBytes(campaign.directory),
    message,
  })
}

export async function describeFullDisk(campaign: Campaign): Promise<string> {
  const free = formatMiB(await freeBytes(campaign.directory))
  return `the disk has ${free} free; records and merging need ${formatMiB(getReserveBytes(campaign))}`
}
