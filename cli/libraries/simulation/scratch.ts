// Chooses the scratch directory for hub and device files. Prefers a RAM disk, where small files cost least.
import { existsSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'

const RAM_DISK = '/dev/shm'
/** Simulations that need more space than this use the regular disk. */
const MAX_RAM_DISK_BYTES = 128 * 1024 * 1024
/** Number of model-sized files that the hub keeps at once: merged parameters and strategy state. */
const HUB_MODEL_COPIES = 40

/** Returns a directory with space for `copies` files of `modelBytes` bytes each. */
export async function chooseScratchDir(copies: number, modelBytes: number): Promise<string> {
  if (copies * modelBytes > MAX_RAM_DISK_BYTES || !existsSync(RAM_DISK)) return tmpdir()
  const { bavail, bsize } = await statfs(RAM_DISK)
  return bavail * bsize > 2 * MAX_RAM_DISK_BYTES ? RAM_DISK : tmpdir()
}

/** Upper bound on the number of model-sized files: the hub's files, updates and per-device state. */
export function estimateModelCopies(
  { participants, aggregation, transfer, personalization }: FederatedRoundSpec,
  devices: number,
): number {
  const { perRound = devices } = participants
  const isStatefulStrategy = ['Scaffold', 'FedDyn'].includes(aggregation.strategy.type)
  const hasDeviceState = isStatefulStrategy || transfer.upload.errorFeedback || personalization !== undefined
  return HUB_MODEL_COPIES + 2 * Math.min(perRound, devices) + (hasDeviceState ? 2 * devices : 0)
}
