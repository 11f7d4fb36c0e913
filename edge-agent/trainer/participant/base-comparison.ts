// Evaluates the base version and the published round on the same samples as a round's model, for pods and simulations
// alike. They are evaluated again only when the samples have changed.
import { basename } from 'node:path'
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
  readonly published: BlobReference | undefined
  /** Returns the path of `published`, or of a blob of `base`. */
  readonly fetch: (blob: BlobReference) => Promise<string>
  /** The round's own evaluation. */
  readonly job: EvaluateJob<ModelFiles>
  readonly evaluated: EvaluateJobResult
  readonly signal: AbortSignal
}

export class BaseComparison {
  readonly #archive: LocalArchive | undefined
  /** Scores on the samples with this digest. Those of rounds are listed by the name of their parameters' file. */
  #known: { digest?: string | undefined; base?: InitialEvaluation; rounds?: Map<string, InitialEvaluation> } =
    {}

  /** @param historyDir see ThreadSettings */
  constructor(historyDir?: string) {
    this.#archive = historyDir === undefined ? undefined : new LocalArchive(historyDir)
  }

  /** Returns undefined if the node has no held-out samples, or if they changed between the two evaluations. */
  async compare(request: ComparisonRequest): Promise<NodeComparison | undefined> {
    const { trainer, evaluated, signal } = request
    if (evaluated.samples === 0) return undefined
    const job = toComparisonJob(request.job)
    const { isRemovable = false, isLarge = false } = evaluated.overlap ?? {}
    const needsOwn = isRemovable || evaluated.hasWeightedLoss === true || PERSONAL_MODEL in request.job.state
    const result = needsOwn ? await trainer.evaluate(job, signal) : evaluated
    const earlier = await this.#scoreEarlier({ ...request, job }, result)
    if (!earlier) return undefined
    return {
      ...earlier,
      base: { ...earlier.base, ...(isLarge && !isRemovable && { wasTrainedOn: true }) },
      ...(needsOwn && { result: pickScores(result) }),
    }
  }

  async #scoreEarlier(
    request: ComparisonRequest,
    result: EvaluateJobResult,
  ): Promise<{ base: InitialEvaluation; published?: InitialEvaluation } | undefined> {
    const { trainer, published, job, signal } = request
    const [baseState = {}, publishedState = {}] = await this.#recallStates(request)
    const digest = result.heldOutDigest
    const score = async (model: Partial<typeof job>): Promise<InitialEvaluation | undefined> => {
      const scored = await trainer.evaluate({ ...job, ...model }, signal)
      return scored.heldOutDigest === digest ? pickScores(scored) : undefined
    }
    const known = this.#known.digest === digest ? this.#known : {}
    const base = known.base ?? (await score({ ...(await locateBase(request)), state: baseState }))
    if (!base) return undefined
    const name = published ? digestHex(published.digest) : ''
    const earlier =
      published &&
      (known.rounds?.get(name) ??
        (await score({ parameters: await request.fetch(published), state: publishedState })))
    // This round may be the published one of the next.
    const rounds = new Map([[basename(job.parameters), pickScores(result)]])
    this.#known = { digest, base, rounds: earlier ? rounds.set(name, earlier) : rounds }
    return { base, ...(earlier && { published: earlier }) }
  }

  /** Returns the states of the base version and the published round. Without the archive, each is evaluated as its file is. */
  async #recallStates({ job, base, published }: ComparisonRequest): Promise<EvaluateJob['state'][]> {
    const local = job.state[LOCAL_PARAMETERS]
    if (local === undefined || !base.parameters) return []
    const names = [base.parameters, ...(published ? [published] : [])].map(({ digest }) => digestHex(digest))
    const files = (await this.#archive?.exchange(local, job.parameters, names).catch(() => undefined)) ?? []
    return files.map((own) => (own === undefined ? {} : { [LOCAL_PARAMETERS]: own }))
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
