// Child process that builds and smoke-tests a personalized model. The result is returned, never written, so that no
// unsigned model is on disk and a full disk does not prevent a restore. In other processes, this file is inert.
import { readFileBounded } from '#util/files/bounded.ts'
import { ownRole } from '#util/process/role.ts'
import { serveParent } from '#util/process/serve-parent.ts'

import type { PersonalizeJob } from '../runtime/messages.ts'
import { Session } from '../runtime/session.ts'
import { checkModel } from '../store/verify.ts'
import { applyPersonalParameters } from './apply-parameters.ts'
import { readPersonalParameters } from './read-parameters.ts'

export async function buildPersonalModel(job: PersonalizeJob): Promise<Uint8Array> {
  const { manifest, modelFile, source, gpu } = job
  const personal = await readPersonalParameters(source, manifest)
  const { bytes } = checkModel(manifest, await readFileBounded(modelFile, manifest.model.size))
  const personalized = applyPersonalParameters(bytes, personal)
  // Loading detaches its argument.
  await Session.load(new Uint8Array(personalized), { gpu })
  return personalized
}

if (ownRole() === 'personalizing')
  await serveParent(async (work) => await buildPersonalModel(work as PersonalizeJob))
