// Reports what the hub and the operator would say about a local model.
import { isRemoteSource } from '#federation/storage/sources/download-source.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { locate } from '#local/folder/finding.ts'
import { getLocalUri } from '#local/folder/stand-ins.ts'
import { checkMemory } from '#operator/federated-round/memory.ts'
import { ModelError } from '#training/errors.ts'
import { loadSourceBytes } from '#simulation/model-bytes.ts'
import { type Round, type StartFinding, toAdvice, toBlocker, toUnchecked } from './finding.ts'
import { AdmissionError, admitLocally, type CompiledLocally, compileLocally, planCampaign } from './model.ts'
import { observeStart } from './observe.ts'

/** A quick check leaves a larger model to the hub, which reports its errors as soon as it has compiled it. */
const QUICK_MODEL_BYTES = 4 * 2 ** 20

interface ModelReport {
  readonly findings: StartFinding[]
  readonly compiled?: CompiledLocally
}

/** Without a campaign, the model is only admitted. */
export async function checkModel(
  sources: Pick<CampaignFolder, 'configMaps' | 'downloads'>,
  model: CampaignFolder['models'][number],
  { round, now, isQuick = false }: { round?: Round; now: number; isQuick?: boolean },
): Promise<ModelReport> {
  const skip = (cause: string): ModelReport => ({
    findings: [
      toUnchecked(
        locate(model, 'spec.source', `the model and its fit to the data were not checked, because ${cause}`),
      ),
    ],
  })
  const uri = getLocalUri(model)
  if (isRemoteSource(uri) && !sources.downloads.has(uri)) return skip('it would have to be downloaded')
  try {
    const bytes = await loadSourceBytes(sources, model)
    if (isQuick && bytes.length > QUICK_MODEL_BYTES) return skip('it is large')
    if (!round) return await admitLocally(bytes, model).then(() => ({ findings: [] }))
    const plan = planCampaign(await observeStart({ models: [model] }, round, now))
    const compiled = await compileLocally(bytes, model, plan)
    // The agents' memory is checked with the EdgeModel.
    const memory = checkMemory(round.spec, { podBytes: compiled.podBytes })?.message ?? []
    const advice = compiled.warnings.concat(memory).map((message) => toAdvice(locate(round, 'spec', message)))
    return { findings: advice, compiled }
  } catch (error) {
    if (error instanceof InvalidFolderError) return { findings: error.findings.map(toBlocker) }
    if (!(error instanceof ModelError)) throw error
    return { findings: [toBlocker(describeRejection(error, model, round))] }
  }
}

function describeRejection(error: ModelError, model: object, round: Round | undefined) {
  return !round || error instanceof AdmissionError
    ? { ...locate(model, 'spec.source', error.message), reason: 'ModelRefused' }
    : { ...locate(round, 'spec.training', error.message), reason: 'TrainingNotPossible' }
}
