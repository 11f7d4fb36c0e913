// Schemas of the trainer's state files. Losing a file costs only an extra request, never an update.
import * as z from 'zod'

const Epoch = z.int().min(0)

/** Stores the last controller for use in a hub outage, and each zone's highest epoch to reject old controllers. */
export const ParentRecord = z.strictObject({
  parent: z
    .strictObject({ tier: z.string(), epoch: Epoch, address: z.string(), certificate: z.string() })
    .exactOptional(),
  epochs: z.record(z.string(), Epoch),
})
export type ParentRecord = z.infer<typeof ParentRecord>

/** The controller that accepted each round's update. The hub requests the update if that controller is lost. */
export const AcceptancesRecord = z.array(
  z.tuple([z.int().min(0), z.strictObject({ tier: z.string(), epoch: Epoch })]),
)
export type AcceptancesRecord = z.infer<typeof AcceptancesRecord>
