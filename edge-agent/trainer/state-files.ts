// Schemas of the trainer's state files. Losing a file costs only an extra request, never an update.
import { z } from 'zod'

const Epoch = z.int().min(0)

/** The last edge controller, for hub outages, and each zone's highest epoch, for rejecting old controllers. */
export const ParentRecord = z.strictObject({
  parent: z
    .strictObject({ tier: z.string(), epoch: Epoch, address: z.string(), certificate: z.string() })
    .exactOptional(),
  epochs: z.record(z.string(), Epoch),
})
export type ParentRecord = z.infer<typeof ParentRecord>

/** The edge controller that accepted each round's update. If it is lost, the hub requests the update again. */
export const AcceptancesRecord = z.array(
  z.tuple([z.int().min(0), z.strictObject({ tier: z.string(), epoch: Epoch })]),
)
export type AcceptancesRecord = z.infer<typeof AcceptancesRecord>
