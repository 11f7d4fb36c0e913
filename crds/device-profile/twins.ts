// The data sets of a DeviceProfile that report predictions, and the status of the resulting twins.
import * as z from 'zod'
import type { Dataset } from './dataset.ts'
import { type Link, resolveLink } from './link.ts'

/** Twins may use this share of a declared link. The rest is for rounds and models. */
const LINK_SHARE = 0.1

/** In bytes per second. Returns undefined without a link. */
export function getTwinsRate(link: Link | undefined): number | undefined {
  const share = resolveLink(link).upBytesPerSecond * LINK_SHARE
  return Number.isFinite(share) ? Math.floor(share) : undefined
}

export interface ReportedDataset extends NonNullable<Dataset['report']> {
  readonly dataset: string
}

export function listReports({
  datasets = [],
}: {
  readonly datasets?: readonly Dataset[]
}): ReportedDataset[] {
  return datasets.flatMap(({ name, report }) => (report ? [{ dataset: name, ...report }] : []))
}

const count = (description: string) => z.int().min(0).describe(description)

export const TwinsStatus = z
  .object({
    total: count('Twins on the hub: one for each device, data set and node.'),
    stale: count('Twins whose node is not connected.'),
    predicted: count('Twins that have a prediction.'),
    silentNodes: count('Nodes that should report but are not connected. Their twins are stale or missing.'),
    dropped: z
      .record(z.string().max(63), z.int().min(0))
      .optional()
      .meta({ maxProperties: 64 })
      .describe(
        'Counts the updates of twins that the hub has dropped since it started, by reason. A count may lag, but is updated at least whenever it doubles.',
      ),
  })
  .describe("Counts of twins, which hold devices' latest predictions. Covers all data sets with `report`.")
export type TwinsStatus = z.output<typeof TwinsStatus>
