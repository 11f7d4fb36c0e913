// Numbers, signs and stores a model's next version.
import { detectFormat } from '#federation/artifact/model-format.ts'
import { MAX_IMPORTS } from '#federation/artifact/origin.ts'
import type { WallClock } from '#util/clock.ts'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { type ManifestsContext, nextSigningTime, putManifest } from './version-manifests.ts'
import { limitImports, listImports } from './imports/lineage.ts'
import { composePrivacy, type Training } from './lineage-privacy.ts'
import { markUncovered, type TfliteForm } from './tflite-form.ts'
import type { Model } from './stored-model.ts'
import { getHighestVersion } from '../recovery/lost-versions.ts'

type Origin = Pick<VersionRecord, 'metrics' | 'coverage' | 'participants' | 'samples' | 'rounding'> &
  Pick<VersionRecord, 'origin' | 'parameterCount' | 'warning' | 'untrained' | 'privacy' | 'checks'> & {
    readonly campaign: string
    readonly round: number
    readonly parent: string
    /** From `storeTfliteForm`, which may wait for the compiler and so runs before the registry is locked. */
    readonly form: TfliteForm
    /** Version numbers that agents report. The hub may have lost these versions, and must not reuse a number. */
    readonly onAgents?: readonly number[]
    /** Only for a trained version. An imported one brings its `privacy`, if it has any. */
    readonly training?: Omit<Training, 'version'>
  }

/** Limits how far an unverified agent report can raise the next version number. */
const MAX_VERSION_GAP = 10_000

export async function addVersion(
  context: ManifestsContext & { readonly clock: WallClock },
  model: Model,
  file: BlobReference,
  details: Origin,
): Promise<VersionRecord> {
  const {
    parent: parentDigest,
    campaign,
    round,
    metrics,
    coverage,
    participants,
    samples,
    rounding,
    onAgents = [],
  } = details
  const highest = getHighestVersion(model.known)
  const plausible = onAgents.filter((each) => each <= highest + MAX_VERSION_GAP)
  let version = plausible.reduce((most, each) => Math.max(most, each), highest) + 1
  // Skip numbers that an earlier EdgeModel left in skipVersions. A version with such a number is unrecoverable.
  while (model.known.reported.skipVersions.includes(version)) version += 1
  const createdMs = nextSigningTime(model, context.clock.now())
  const { origin, parameterCount, warning, untrained, training, checks } = details
  const privacy = training ? composePrivacy(model, { ...training, version }) : details.privacy
  const imports = limitImports(listImports(model), MAX_IMPORTS.manifest)
  const lineage = { origin, parameterCount, warning, untrained, imports, ...(privacy && { privacy }) }
  const form = privacy ? markUncovered(details.form) : details.form
  const results = { metrics, ...(coverage && { coverage }), participants, samples }
  const metadata = { createdMs, campaign, round, ...results, ...lineage, ...form }
  const format = await detectFormat(context.blobs.path(file.digest))
  const described = { version, ...file, ...format, parentDigest, ...metadata }
  const manifest = await putManifest(context, model.identity, described)
  const record = { ...described, manifest, ...(rounding && { rounding }), ...(checks && { checks }) }
  await model.addVersion(record)
  return record
}
