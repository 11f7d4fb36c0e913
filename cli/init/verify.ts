import { hasFiles } from '#simulation/fleet/tables.ts'
import { inspectDevice } from '../data/inspect-device.ts'
import { planInspection } from '../data/plan.ts'

/** Throws unless the model compiles and every node can read its data. */
export async function verifyFolder(folder: string, { readsData }: { readsData: boolean }): Promise<void> {
  const { targets, notes } = await planInspection(folder)
  if (targets.some(({ training }) => !training)) throw new Error(notes.join('; '))
  for (const target of targets.filter(({ dataset }) => readsData && !hasFiles(dataset))) {
    const { error } = await inspectDevice(target, 0)
    if (error !== null) throw new Error(`node ${target.device} could not train: ${error}`)
  }
}
