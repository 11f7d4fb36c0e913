// Chooses the scratch directory for the hub's volume and the devices' disks. Writes are fsynced as on a cluster, so a
// RAM disk is preferred.
import { existsSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import type { FederatedRoundSpec } from '#crds/federated-round.ts'

const IN_MEMORY = '/dev/shm'
/** Larger simulations use the disk. */
const MOST_BYTES_IN_MEMORY = 128 * 1024 * 1024
/** Number of model-sized files that the hub keeps at once: merged parameters and strategy state. */
const KEPT_BY_HUB = 40

/** Returns a directory with space for `copies` files of the largest model's size. */
export async function scratchFolder(copies: number, modelBytes: number): Promise<string> {
  if (copies * modelBytes > MOST_BYTES_IN_MEMORY || !existsSync(IN_MEMORY)) return tmpdir()
  const { bavail, bsize } = await statfs(IN_MEMORY)
  return bavail * bsize > 2 * MOST_BYTES_IN_MEMORY ? IN_MEMORY : tmpdir()
}

/** Upper bound on the number of model-sized files: the hub's files, updates and per-device state. */
export function copiesOf(
  { participants, aggregation, transfer, personalization }: FederatedRoundSpec,
  devices: number,
): number {
  const { perRound = devices } = participants
  const hasMemory = ['Scaffold', 'FedDyn'].includes(aggregation.strategy.type)
  const keeps = hasMemory || transfer.upload.errorFeedback || personalization !== undefined
  return KEPT_BY_HUB + 2 * Math.min(perRound, devices) + (keeps ? 2 * devices : 0)
}
