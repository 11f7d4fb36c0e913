// Child process that smoke-tests a model before the server loads it. In other processes, this file is inert.
import { ownRole } from '#util/process/role.ts'
import { serveParent } from '#util/process/serve-parent.ts'
import { readFileBounded } from '#util/files/bounded.ts'

import type { SmokeTestJob } from './messages.ts'
import { Session } from './session.ts'
import { checkModel } from '../store/verify.ts'

async function smokeTestModel(work: unknown): Promise<void> {
  const { path, gpu, ...model } = work as SmokeTestJob
  const { bytes } = checkModel({ model }, await readFileBounded(path, model.size))
  await Session.load(bytes, { gpu })
}

if (ownRole() === 'trial') await serveParent(smokeTestModel)
