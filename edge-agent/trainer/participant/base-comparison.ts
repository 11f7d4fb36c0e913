// Evaluates the base version on the same samples as a round's model, for pods and simulations alike. The base version
// is evaluated again only when the samples have changed.
import { COMPARED_METRICS } from '#federation/metrics/worsening.ts'
import type { InitialEvaluation, NodeComparison, ScoredBase } from '#federation/wire/generated/tributary.ts'
import { listGraphBlobs } from '#federation/wire/graphs.ts'
import type { BlobReference } from '#federation/wire/blob-files.ts'
import { requireField } from '#federation/wire/training-failures.ts'
import { digestHex } from '#util/digest.ts'

import type { EvaluateJob, EvaluateJobResult, ModelFiles, Trainer } from '../jobs.ts'
import { LOCAL_PARAMETERS, PERSONAL_MODEL } from '../onnx/state-keys.ts'
import { resolveGraphFiles } from './graph-files.ts'
import { LocalArchive } from './local-archive.ts'

export interface ComparisonRequest {
  readonly trainer: Pick<Trainer<ModelFiles>, 'evaluate'>
  readonly base: ScoredBase
  /** Returns the path of a blob of `base`. */
  readonly fetch: (blob: BlobReference) => Promise<string>
  /** The round's own evaluation. */
  readonly job: EvaluateJob<ModelFiles>
  readonly evaluated: EvaluateJobResult
  readonly signal: AbortSignal
}

export class BaseComparison {
  readonly #archive: LocalArchive | undefined
  #known: { readonly digest: string | undefined; readonly base: InitialEvaluation } | undefined

  /** @param historyDir see ThreadSettings */
  constructor(historyDir?: string) {
    this.#archive = historyDir === undefined ? undefined : new LocalArchive(historyDir)
  }

  /** Returns undefined if the node has no held-out samples, or if they changed between the two evaluations. */
  async compare(request: ComparisonRequest): Promise<NodeComparison | undefined> {
    const { trainer, evaluated, signal } = request
    if (evaluated.samples === 0) return undefined
    const job = toComparisonJob(request.job)
    const state = await this.#recallState(request)
    const { isRemovable = false, isLarge = false } = evaluated.overlap ?? {}
    const needsOwn = isRemovable || evaluated.hasWeightedLoss === true || PERSONAL_MODEL in request.job.state
    const result = needsOwn ? await trainer.evaluate(job, signal) : evaluated
    if (!this.#known || this.#known.digest !== result.heldOutDigest) {
      const base = await trainer.evaluate({ ...job, ...(await locateBase(request)), state }, signal)
      this.#known = { digest: base.heldOutDigest, base: pickScores(base) }
    }
    if (this.#known.digest !== result.heldOutDigest) return undefined
    return {
      base: { ...this.#known.base, ...(isLarge && !isRemovable && { wasTrainedOn: true }) },
      ...(needsOwn && { result: pickScores(result) }),
    }
  }

  /** Without the archive, the base version is evaluated as its file is. */
  async #recallState({ job, base }: ComparisonRequest): Promise<EvaluateJob['state']> {
    const local = job.state[LOCAL_PARAMETERS]
    if (local === undefined || !base.parameters) return {}
    const own = await this.#archive
      ?.exchange(local, job.parameters, digestHex(base.parameters.digest))
      .catch(() => undefined)
    return own === undefined ? {} : { [LOCAL_PARAMETERS]: own }
  }
}

/** The base version has no personal model, so with Ditto the two global models are compared. */
function toComparisonJob({
  form: _form,
  evaluation,
  state,
  ...job
}: EvaluateJob<ModelFiles>): EvaluateJob<ModelFiles> {
  const { [PERSONAL_MODEL]: _personal, ...shared } = state
  const settings = evaluation && { metrics: [...COMPARED_METRICS], minimumSamples: evaluation.minimumSamples }
  return { ...job, state: shared, evaluation: settings, isComparison: true }
}

async function locateBase({
  base: { parameters: blob, graphs },
  fetch,
}: ComparisonRequest): Promise<Partial<EvaluateJob<ModelFiles>>> {
  const parameters = await fetch(requireField(blob, 'base.parameters'))
  if (!graphs) return { parameters }
  const paths = new Map<string, string>()
  for (const each of Object.values(listGraphBlobs(graphs))) paths.set(each.digest, await fetch(each))
  return {
    baseModel: { parameters, graphs: resolveGraphFiles(graphs, ({ digest }) => paths.get(digest) ?? '') },
  }
}

export function pickScores({ samples, metrics, statistics }: EvaluateJobResult): InitialEvaluation {
  return { samples, metrics, ...(statistics && { statistics }) }
}
