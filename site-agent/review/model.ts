// Downloads a campaign's model and compiles it, so that the site never runs a graph of the hub.
import { rm } from 'node:fs/promises'
import { totalmem } from 'node:os'
import { basename, join } from 'node:path'
import * as z from 'zod'
import { type Dependencies, softwareVersion } from '#edge-agent/actions/context.ts'
import { getPlanType } from '#federation/campaign-types.ts'
import type { Blob, SiteCampaign } from '#federation/wire/generated/tributary.ts'
import type { CompileSettings } from '#federation/coordinator/compiler.ts'
import { parseTraining } from '#federation/coordinator/plan/plan.ts'
import { digestValue } from '#federation/sites/documents.ts'
import { listGraphBlobs } from '#federation/wire/graphs.ts'
import { requireField } from '#federation/wire/training-failures.ts'
import { downloadBlob } from '#federation/wire/transfer/download.ts'
import type { HubHttp } from '#federation/wire/transfer/http.ts'
import { getBaseSettings, getCompileSettings } from '#hub/campaign-types/index.ts'
import { tryParseJson } from '#util/attempt.ts'
import { readFileBounded } from '#util/files/bounded.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { listDirectory, makeDirectory, removeTree, tryReadRecord, writeRecord } from '#util/files/records.ts'
import { runInChild } from '#util/process/child.ts'
import type { SerialQueue } from '#util/serial-queue.ts'
import { computeClassWeights } from '#training/compiler/class-weights.ts'
import { Refusal } from '../refusal.ts'
import type { Proposal } from './proposal.ts'
import type { SitePaths } from '../state.ts'

const OwnModel = z.object({
  /** See model-digest.ts. */
  digest: z.string(),
  /** Release 0.6.0 included a version's class weights in the digest. Owners' policies and decisions may still name that. */
  formerDigest: z.string().optional(),
  operators: z.string(),
  parameters: z.int(),
  /** Only for trees: the integers in an update of round 1, and the most in a later one. */
  sumLengths: z.object({ first: z.int(), later: z.int() }).optional(),
  layout: z.string(),
  graphs: z.record(z.string(), z.object({ digest: z.string(), size: z.int() })),
})
export type OwnModel = z.infer<typeof OwnModel>
const CompiledRecord = z.object({ formatVersion, key: z.string(), model: OwnModel })

export interface ReviewedModel extends OwnModel {
  /** The ONNX or safetensors file, for the owner. */
  readonly file: string
  readonly dir: string
  /** The graphs with which an evaluator scores the base version, if the campaign replaces that model. */
  readonly base?: Pick<ReviewedModel, 'graphs' | 'dir'>
}

export interface ReviewJob {
  readonly model: string
  readonly settings: CompileSettings
  readonly dir: string
}

export interface ReviewContext extends Pick<Dependencies, 'entry' | 'random'> {
  readonly http: Pick<HubHttp, 'send'>
  readonly paths: SitePaths
  /** Compilations need much memory, so they take turns. */
  readonly compilations: SerialQueue
}

const TIMEOUT_MS = 600_000
const MAX_DESCRIPTOR_BYTES = 64 * 2 ** 20

const Layout = z.object({
  parameters: z.array(
    z.object({
      name: z.string(),
      shape: z.array(z.number()),
      trainable: z.boolean(),
      local: z.boolean().optional(),
    }),
  ),
})
/** Updates of two releases can be merged if this is equal. */
export const digestLayout = (descriptor: unknown): string => digestValue(Layout.safeParse(descriptor).data)

export async function reviewModel(
  context: ReviewContext,
  proposal: Proposal,
  offer: SiteCampaign & { model: Blob },
  signal: AbortSignal,
): Promise<ReviewedModel> {
  const root = join(context.paths.reviews, offer.uid)
  const downloads = join(root, 'downloads')
  const dir = join(root, 'graphs')
  await makeDirectory(downloads)
  const download = (blob: Blob) =>
    downloadBlob(blob, downloads, { ...context, signal, maxStalledAttempts: Infinity })
  const file = await download(offer.model)
  for (const name of await listDirectory(downloads))
    if (name !== basename(file)) await rm(join(downloads, name))
  const job = { model: file, dir, settings: toSettings(proposal, offer.classes) }
  const own = await context.compilations.run(() => compileOnce(job, context.entry, signal))
  if (offer.graphs) {
    const manifest = await download(requireField(offer.graphs.manifest, 'graphs.manifest'))
    if (digestLayout(tryParseJson(await readFileBounded(manifest, MAX_DESCRIPTOR_BYTES))) !== own.layout)
      throw new Refusal(
        `the hub's parameters have another layout than release ${softwareVersion} compiles from the model`,
      )
    const reason = findNeedForSameGraphs(proposal)
    if (reason && digestValue(listGraphBlobs(offer.graphs)) !== digestValue(own.graphs))
      throw new Refusal(
        `${reason} the same graphs everywhere, but the site's release ${softwareVersion} compiles others than the hub; run the same release`,
      )
  }
  if (!proposal.isEvaluator || !getPlanType(proposal.plan).replacesModel) return { ...own, file, dir }
  const ofBase = { model: file, dir: join(root, 'base'), settings: getBaseSettings(proposal.plan) }
  const { graphs } = await context.compilations.run(() => compileOnce(ofBase, context.entry, signal))
  return { ...own, file, dir, base: { graphs, dir: ofBase.dir } }
}

/**
 * The members of a group prove to each other that they have trained with the same graphs. The descriptor of trees
 * defines the layout of their histograms.
 */
function findNeedForSameGraphs({ plan, protection, isEvaluator }: Proposal): string | undefined {
  if (isEvaluator) return undefined
  if (getPlanType(plan).sumsIntegers) return 'histograms need'
  return protection.secureAggregation && 'secure aggregation needs'
}

/** Before the survey, the model is compiled without class weights, which do not change its digest. */
function toSettings({ plan }: Proposal, classes: readonly number[]): CompileSettings {
  const settings = getCompileSettings(plan, {})
  if (!getPlanType(plan).allows.classWeights) return settings
  const configuration = parseTraining(plan.training)
  const { classWeights: scheme } = configuration
  if (typeof scheme !== 'string') return settings
  const classWeights = classes.length > 0 ? computeClassWeights(scheme, classes) : undefined
  return { ...settings, configuration: JSON.stringify({ ...configuration, classWeights }) }
}

async function compileOnce(job: ReviewJob, entry: URL, signal: AbortSignal): Promise<OwnModel> {
  signal.throwIfAborted()
  const path = join(job.dir, 'compiled.json')
  const key = digestValue([job, softwareVersion])
  const stored = await tryReadRecord(path, CompiledRecord)
  if (stored?.key === key) return stored.model
  await removeTree(job.dir)
  await makeDirectory(job.dir)
  const memoryBytes = Math.floor(0.75 * Math.min(totalmem(), process.constrainedMemory() || Infinity))
  const model = await runInChild(job, {
    entry,
    role: 'siteCompiler',
    memoryBytes,
    timeoutMs: TIMEOUT_MS,
    signal,
  }).catch((error: unknown) => {
    if (!(error instanceof Error && error.name === 'ModelError')) throw error
    throw new Refusal(`the site's release ${softwareVersion} cannot compile the model: ${error.message}`)
  })
  await writeRecord(path, { formatVersion: 1, key, model })
  return model as OwnModel
}
