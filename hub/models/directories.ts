// Manages the model directories on the volume. Each directory is named after the UID in the model's plan.
import { rename } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import { listDirectory, makeDirectory, writeRecord } from '#util/files/records.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { Model } from './stored-model.ts'

export async function loadModels(root: string, nowMs: number): Promise<Model[]> {
  await makeDirectory(root)
  const models: Model[] = []
  for (const name of await listDirectory(root)) {
    const model = await Model.load(join(root, name), nowMs)
    // A directory name that differs from the UID means that the hub crashed during an adoption.
    if (model)
      models.push(
        model.plan.uid === name ? model : await moveToOwnDirectory(model.directory, model.plan, nowMs),
      )
  }
  return models
}

/** Writes a new plan into a directory, renames the directory to the plan's UID, and loads the model. */
export async function moveToOwnDirectory(
  directory: string,
  plan: CheckedModelPlan,
  nowMs: number,
): Promise<Model> {
  const target = join(dirname(directory), plan.uid)
  await writeRecord(join(directory, 'plan.json'), plan)
  await rename(directory, target)
  await fsyncPath(dirname(target))
  const model = await Model.load(target, nowMs)
  if (!model) throw new Error(`${target} has no plan`)
  return model
}
