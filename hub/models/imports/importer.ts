// Makes a user's file the next version of a model. Writing the version's record commits the import: a crash before
// that leaves only blobs, which the next sweep deletes.
import type { VersionOrigin } from '#federation/artifact/origin.ts'
import { describeUntrained, isUntrained, type Scaling } from '#federation/artifact/untrained.ts'
import { ModelRejectedError } from '#federation/coordinator/compiler.ts'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { raceAbort } from '#util/sleep.ts'
import { addVersion } from '../add-version.ts'
import { findPrivacyOfFile } from '../lineage-privacy.ts'
import type { Model } from '../stored-model.ts'
import { storeTfliteForm, type TfliteForm, withFormSettings } from '../tflite-form.ts'
import {
  assertHistoryIsComplete,
  listUnknownVersions,
  type PublisherContext,
  waitForConfirmation,
} from '../version-publisher.ts'
import { findVersionWithFile } from './lineage.ts'

/** What a promoted version keeps from the campaign that trained it. */
export type Provenance = Pick<
  VersionRecord,
  'parentDigest' | 'metrics' | 'coverage' | 'participants' | 'samples' | 'privacy'
>

export interface ImportRequest {
  /** The caller keeps the blob pinned until the import has ended. */
  readonly file: BlobReference
  /** Its digest is that of `file`. */
  readonly origin: Omit<VersionOrigin, 'digest'>
  /** Makes a version even if the file is already in the lineage. */
  readonly force?: boolean | undefined
  readonly scaling?: Scaling | undefined
  /** Set if a campaign trained the file, so that its content need not be judged. */
  readonly untrained?: string[] | undefined
  readonly provenance?: Provenance | undefined
  readonly signal?: AbortSignal | undefined
}

export interface ImportResult {
  readonly isNew: boolean
  readonly version: VersionRecord
}

/** The file is in the lineage, but the hub has no record of its version to return. */
export class LostDuplicateError extends ModelRejectedError {
  readonly version: number

  constructor(version: number) {
    const remedy = 'to make it the next version, use push --force or source.force'
    super('AlreadyInLineage', `the file was version ${version}, which the hub has lost; ${remedy}`)
    this.version = version
  }
}

interface CheckedFile {
  readonly file: BlobReference
  readonly parameterCount: number
  readonly warning: string | undefined
  readonly untrained: string[]
}

type Keep = (output: Parameters<PublisherContext['blobs']['put']>[0]) => Promise<BlobReference>

export const NO_PROVENANCE: Provenance = { parentDigest: '', metrics: {}, participants: 0, samples: 0 }

/** Imports run one at a time for each model, and do not block other changes while the file is validated. */
export async function importVersion(
  context: PublisherContext,
  model: Model,
  request: ImportRequest,
): Promise<ImportResult> {
  const { blobs } = context
  const signal = AbortSignal.any([model.deleted.signal, ...(request.signal ? [request.signal] : [])])
  const releases = [blobs.pin(request.file)]
  const keep: Keep = async (output) =>
    blobs.hold(async () => {
      const blob = await blobs.put(output)
      releases.push(blobs.pin(blob))
      return blob
    })
  try {
    return await model.imports.run(async () => {
      await waitForConfirmation(model)
      for (;;) {
        const result = await tryImport(context, model, { ...request, signal }, keep)
        if (result) return result
      }
    })
  } finally {
    for (const release of releases) release()
  }
}

/** Returns undefined if the model got its first version meanwhile: the file must then be compared with it. */
async function tryImport(
  context: PublisherContext,
  model: Model,
  request: ImportRequest & { readonly signal: AbortSignal },
  keep: Keep,
): Promise<ImportResult | undefined> {
  const { signal, force = false } = request
  const findDuplicate = (file: BlobReference): ImportResult | undefined =>
    force ? undefined : findInLineage(model, file)
  signal.throwIfAborted()
  assertHistoryIsComplete(model)
  const known = findDuplicate(request.file)
  if (known) return known
  const countBefore = model.versions.length
  const checked = await checkFile(context, model, request, keep)
  return context.blobs.hold(async () => {
    const form = await storeTfliteForm(context, checked.file, signal)
    return context.registry.run(async () => {
      signal.throwIfAborted()
      assertHistoryIsComplete(model)
      if (countBefore === 0 && model.versions.length > 0) return undefined
      return findDuplicate(checked.file) ?? commit(context, model, request, { ...checked, form })
    })
  })
}

function findInLineage(model: Model, { digest }: BlobReference): ImportResult | undefined {
  // A model that has lost all of its versions needs any file back.
  const number = model.latest && findVersionWithFile(model, digest)
  if (number === undefined) return undefined
  const version = model.lineage.find((each) => each.version === number)
  if (!version) throw new LostDuplicateError(number)
  return { isNew: false, version }
}

/** @param found what admission has found in the file */
export function resolveUntrained(
  { untrained, scaling }: Pick<ImportRequest, 'untrained' | 'scaling'>,
  found: readonly string[] = [],
): string[] {
  return untrained ?? found.filter((part) => part !== 'Scales' || scaling !== 'None')
}

async function checkFile(
  { blobs, compiler }: PublisherContext,
  model: Model,
  request: ImportRequest & { readonly signal: AbortSignal },
  keep: Keep,
): Promise<CheckedFile> {
  const { file, signal, scaling } = request
  const { data } = model.plan
  const stable = model.base ?? model.latest
  const inherited = stable && { path: blobs.path(stable.digest), givesScales: scaling === 'Current' }
  // A version may be pruned while a job waits.
  const unpin = stable && blobs.pin(stable)
  const admitting = withFormSettings(blobs, model, async (form) =>
    compiler.admit(blobs.path(file.digest), signal, data, { ...form, stable: inherited }),
  )
  const { parameterCount, described, untrained: found } = await raceAbort(admitting, signal).finally(unpin)
  const admitted = described ? await keep(described) : file
  const untrained = resolveUntrained(request, found)
  const notice = isUntrained({ untrained })
    ? `the version answers no requests, because it ${describeUntrained(untrained)}`
    : undefined
  const current = model.base ?? model.latest
  if (!current) return { file: admitted, parameterCount, untrained, warning: notice }
  const release = blobs.pin(current)
  const parts = { current: blobs.path(current.digest), next: blobs.path(admitted.digest), data }
  const comparing = raceAbort(compiler.compare(parts, signal), signal)
  const { differences, warning, adapted } = await comparing.finally(release)
  if (differences !== undefined) {
    const remedy = 'export the file with the same inputs and outputs, or create another EdgeModel for it'
    const message = `the file does not fit version ${current.version}: ${differences}; ${remedy}`
    throw new ModelRejectedError('SignatureMismatch', message)
  }
  assertScalingIsKnown(current, untrained, scaling)
  return {
    file: adapted ? await keep(adapted) : admitted,
    parameterCount,
    untrained,
    warning: notice ?? warning,
  }
}

/** Until a version has scales, a file without them replaces nothing that works, and waits for the campaign too. */
function assertScalingIsKnown(
  current: VersionRecord,
  untrained: string[],
  scaling: Scaling | undefined,
): void {
  if (!untrained.includes('Scales') || current.untrained?.includes('Scales')) return
  const message =
    scaling === 'Current'
      ? `the scaling is Current, but version ${current.version} takes raw values; set it to None if the file does too, or create another EdgeModel for the file`
      : `the file lacks the scales that this EdgeModel learns; set push --scaling or source.scaling to Current if the file expects values that are scaled as for version ${current.version}, or to None if it takes raw values`
  throw new ModelRejectedError('ScalingUnknown', message)
}

/** A pulled file keeps its guarantee in another model. Only within a namespace, because it names models and data sets. */
function findKnownPrivacy(
  { registry }: PublisherContext,
  model: Model,
  { digest }: BlobReference,
): VersionRecord['privacy'] {
  const neighbors = registry.all().filter(({ plan }) => plan.namespace === model.plan.namespace)
  return [model, ...neighbors]
    .map((each) => findPrivacyOfFile(each, digest))
    .find((found) => found !== undefined)
}

async function commit(
  context: PublisherContext,
  model: Model,
  request: ImportRequest,
  { file, parameterCount, warning, untrained, form }: CheckedFile & { readonly form: TfliteForm },
): Promise<ImportResult> {
  const { parentDigest: parent, ...results } = request.provenance ?? NO_PROVENANCE
  const version = await addVersion(context, model, file, {
    ...results,
    parent,
    campaign: '',
    round: 0,
    parameterCount,
    warning,
    untrained,
    form,
    origin: { ...request.origin, digest: request.file.digest },
    privacy: results.privacy ?? findKnownPrivacy(context, model, request.file),
    onAgents: listUnknownVersions(model, context.deletions),
  })
  try {
    if (model.admission?.outcome !== 'Ready')
      await model.saveAdmission({ outcome: 'Ready', reason: '', message: '', parameterCount })
  } finally {
    // If the disk is full, the reconcile that this queues saves the admission later.
    context.registry.notify(model, model.plan.servingNodes)
  }
  return { isNew: true, version }
}
