// Child process that smoke-tests a model before the server loads it. Importing this file has no effect unless the
// process was started in that role.
import { ownRole } from '#federation/process/role.ts'
import { serveParent } from '#federation/process/serve-parent.ts'

import type { SmokeTestJob } from './model-jobs.ts'
import { readBounded } from './model-store.ts'
import { Session } from './session.ts'
import { checkModel } from './verify.ts'

async function smokeTestModel(work: unknown): Promise<void> {
  const { path, gpu, ...model } = work as SmokeTestJob
  const { bytes } = checkModel({ model }, await readBounded(path, model.size))
  await Session.load(bytes, gpu)
}

if (ownRole() === 'trial') await serveParent(smokeTestModel)
