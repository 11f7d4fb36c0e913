// Persists the hub's newest plan before it is applied. If the hub is unreachable after a restart, the controller uses
// the stored plan to resume the campaign, verify tokens and serve cached blobs.
import { join } from 'node:path'

import { ignoreMissing } from '#util/files/disk-errors.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { writeFileDurably } from '#util/files/records.ts'
import { readFileBounded } from '#util/files/bounded.ts'
import { TierPlan } from '#federation/wire/generated/tributary.ts'
import { MAX_MESSAGE_BYTES } from '#federation/wire/protocol.ts'

const FILE = 'tier-plan.bin'

export class PlanStore {
  readonly #path: string
  #plan: TierPlan | undefined
  readonly #writes = new SerialQueue()

  private constructor(path: string, plan: TierPlan | undefined) {
    this.#path = path
    this.#plan = plan
  }

  static async open(dir: string): Promise<PlanStore> {
    const path = join(dir, FILE)
    const bytes = await readFileBounded(path, MAX_MESSAGE_BYTES).catch(ignoreMissing)
    return new PlanStore(path, bytes && decode(bytes, path))
  }

  get plan(): TierPlan | undefined {
    return this.#plan
  }

  /** Ignores a plan whose epoch is older than the stored plan's. */
  async save(plan: TierPlan): Promise<void> {
    await this.#writes.run(async () => {
      if (plan.epoch < (this.#plan?.epoch ?? 0)) return
      await writeFileDurably(this.#path, TierPlan.encode(plan).finish())
      this.#plan = plan
    })
  }
}

function decode(bytes: Uint8Array, path: string): TierPlan {
  try {
    return TierPlan.decode(bytes)
  } catch (error) {
    throw new Error(`${path} is corrupt: remove it, and the hub will resend the plan`, { cause: error })
  }
}
