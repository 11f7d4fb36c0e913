// Tracks the served models and the reasons why desired versions are not loaded. Version switches are atomic.
import type { KeyObject } from 'node:crypto'

import { compareAge, qualifiedName } from '#federation/model-name.ts'
import type { ServedDetails, ServedModel, Trust } from '#federation/wire/generated/tributary.ts'

import { findSigner, keyId } from '#federation/artifact/dsse.ts'
import { resolveLive } from '#util/live.ts'
import { memoizeLast } from '#util/memoize.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import { InferenceStats } from '../monitoring/inference-stats.ts'
import type { PredictionDrift } from '../monitoring/prediction-drift.ts'
import type { PersonalOutcome } from '../personal/personal-models.ts'
import type { ModelRuntime } from '../runtime/no-runtime.ts'
import type { DatedModel } from '../store/creation-times.ts'
import type { ModelRejectedError, RejectionReason } from '../store/rejections.ts'
import { type ModelIdentity, type ModelName, modelKey, type TrustedKeys } from '../store/verify.ts'

export interface ActiveModel {
  readonly manifest: ModelVersionManifest
  /** The signed manifest as it is stored. */
  readonly envelope?: Uint8Array
  /** Digest of the signed envelope. */
  readonly manifestDigest: string
  readonly thread: ModelRuntime
  /** Absent if the node has no personal parameters for this version. */
  readonly personal?: PersonalOutcome | undefined
}

const MAX_MESSAGE_LENGTH = 1024
/** Failures that the agent retries soon, so clients see the model as still loading. */
const TRANSIENT: readonly RejectionReason[] = ['DownloadFailed', 'LoadInterrupted']

interface Entry {
  readonly model: ModelName
  serving?: ActiveModel
  failure?: { readonly version: number; readonly rejection: ModelRejectedError }
}

export type Lookup =
  | { readonly kind: 'found'; readonly serving: ActiveModel }
  | { readonly kind: 'missing' | 'loading'; readonly message: string }

type Drift = Pick<PredictionDrift, 'getIndex' | 'setPeriod'>
type ReportDetails = Pick<ServedDetails, 'heldSinceUnixMs' | 'preparedVersion' | 'floorUnixMs'>
const NO_DETAILS: ReportDetails = { heldSinceUnixMs: 0, preparedVersion: 0, floorUnixMs: 0 }

export class Catalog {
  readonly counts = new InferenceStats()
  /** By model key, how this node's DeviceProfiles convert the model's columns. See NodeConversions in the protocol. */
  readonly conversions = new Map<string, string>()
  readonly #drift: Drift | undefined
  readonly #keys: TrustedKeys | undefined
  readonly #entries = new Map<string, Entry>()
  readonly #details = new Map<string, ReportDetails>()
  /** The paths that match a model. Cleared when the set of models changes. */
  readonly #matches = new Map<string, ModelName[]>()
  #expected: readonly DatedModel[] = []

  constructor(drift?: Drift, keys?: TrustedKeys) {
    this.#drift = drift
    this.#keys = keys
  }

  names(): ModelName[] {
    return this.#sorted().map(({ model }) => model)
  }

  serving(model: ModelName): ActiveModel | undefined {
    return this.#entries.get(modelKey(model))?.serving
  }

  /**
   * The active version, unless its key was retired since it was loaded. Such a version still answers requests, but
   * counts as absent, so that the hub replaces it and a forged one cannot block that.
   */
  trusted(model: ModelName): ActiveModel | undefined {
    const serving = this.serving(model)
    if (!serving?.envelope || !this.#keys) return serving
    return getSigner(serving.envelope, resolveLive(this.#keys)) && serving
  }

  reportKeys(): Omit<Trust, 'authorities'> {
    const keys = resolveLive(this.#keys ?? [])
    const signers = new Set(
      this.all().flatMap(({ envelope }) => (envelope && getSigner(envelope, keys)) ?? []),
    )
    return { signingKeys: keys.map(keyId), signers: [...signers].map(keyId) }
  }

  all(): ActiveModel[] {
    return this.#sorted().flatMap(({ serving }) => serving ?? [])
  }

  /** True if every known model has a live version. */
  get isReady(): boolean {
    return this.#sorted().every(({ serving }) => serving?.thread.alive === true)
  }

  /** Registers models before they load, so that their names resolve and clients know to wait. */
  expect(models: readonly DatedModel[]): void {
    this.#expected = models
    this.#matches.clear()
  }

  setDriftPeriod(model: ModelName, seconds: number | undefined): void {
    this.#drift?.setPeriod(model, seconds)
  }

  /** The server is not ready until this model has a live version. */
  require(model: ModelName): void {
    this.#entry(model)
  }

  /** Makes this version active. Returns the previous one, which the caller must retire. */
  activate(serving: ActiveModel): ActiveModel | undefined {
    const entry = this.#entry(serving.manifest)
    const before = entry.serving
    entry.serving = serving
    delete entry.failure
    this.counts.begin(serving.manifest)
    this.updateDetails(serving.manifest, {
      preparedVersion: 0,
      floorUnixMs: Date.parse(serving.manifest.created),
    })
    return before
  }

  /** Swaps the thread or personal state of the active version. Counts and failures of other versions stay. */
  replace(serving: ActiveModel): void {
    this.#entry(serving.manifest).serving = serving
  }

  setPersonal(serving: ActiveModel, personal: PersonalOutcome | undefined): void {
    if (JSON.stringify(serving.personal) !== JSON.stringify(personal)) this.replace({ ...serving, personal })
  }

  recordRejection({ version, ...model }: ModelIdentity, rejection: ModelRejectedError): void {
    this.#entry(model).failure = { version, rejection }
  }

  /** `preparedVersion` is a version that is staged and awaiting activation. */
  clearFailure(model: ModelName, preparedVersion = 0): void {
    delete this.#entry(model).failure
    this.updateDetails(model, { preparedVersion })
  }

  updateDetails(model: ModelName, changes: Partial<ReportDetails>): void {
    const key = modelKey(model)
    this.#details.set(key, { ...(this.#details.get(key) ?? NO_DETAILS), ...changes })
  }

  remove(model: ModelName): ActiveModel | undefined {
    const entry = this.#entries.get(modelKey(model))
    this.#entries.delete(modelKey(model))
    this.#matches.clear()
    this.counts.forget(model)
    this.conversions.delete(modelKey(model))
    this.#details.delete(modelKey(model))
    return entry?.serving
  }

  /** @param path `<namespace>.<name>`, or `<name>` for the oldest model with that name */
  find(path: string): Lookup {
    const matches = this.#matches.get(path) ?? this.#matching(path)
    const [model] = matches
    if (!model) return { kind: 'missing', message: `no model ${path} on this node${formatNameHint(path)}` }
    this.#matches.set(path, matches)
    if (matches.length > 1) {
      const choices = matches.map(qualifiedName).sort().join(', ')
      return {
        kind: 'missing',
        message: `several namespaces have a model ${path}; use one of ${choices}`,
      }
    }
    const { serving, failure } = this.#entries.get(modelKey(model)) ?? {}
    if (serving) return { kind: 'found', serving }
    if (!failure) return { kind: 'loading', message: `model ${path} is still loading` }
    const { reason, message } = failure.rejection
    const kind = TRANSIENT.includes(reason) ? 'loading' : 'missing'
    return { kind, message: `model ${path} has no version loaded: ${reason}: ${message}` }
  }

  /** A path with a dot matches only within the namespace that it starts with. Namespaces contain no dots. */
  #matching(path: string): ModelName[] {
    const unloaded = this.#expected.filter((model) => !this.#entries.has(modelKey(model)))
    const known = [...this.names(), ...unloaded]
    const exact = known.filter((model) => qualifiedName(model) === path)
    if (exact.length > 0) return exact
    const named = known.filter(({ name }) => name === path)
    if (path.includes('.')) return named.filter(({ namespace }) => path.startsWith(`${namespace}.`))
    const oldest = findOldest(this.#expected.filter(({ name }) => name === path))
    return oldest ? [oldest] : named
  }

  report(): ServedModel[] {
    return this.#sorted().map((entry) => {
      const notes = this.#details.get(modelKey(entry.model)) ?? NO_DETAILS
      const drift = entry.serving && this.#drift?.getIndex(entry.serving.manifest)
      const details = {
        counts: this.counts.report(entry.model),
        ...notes,
        ...(drift !== undefined && { drift }),
        ...toPersonalField(entry.serving),
        ...toThreadsField(entry.serving),
      }
      return { ...toServedModel(entry, this.trusted(entry.model)), details }
    })
  }

  #entry({ namespace, name }: ModelName): Entry {
    const key = modelKey({ namespace, name })
    const entry = this.#entries.getOrInsertComputed(key, () => ({ model: { namespace, name } }))
    this.#matches.clear()
    return entry
  }

  #sorted(): Entry[] {
    return [...this.#entries.entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, entry]) => entry)
  }
}

const cacheSigner = memoizeLast<KeyObject | undefined>()

/** Every report needs the signer, which changes only with the keys. */
function getSigner(envelope: Uint8Array, keys: readonly KeyObject[]): KeyObject | undefined {
  return cacheSigner(envelope, [...keys], () => findSigner(envelope, keys))
}

/** Undefined unless every age is known: a guess could send one team's requests to another team's model. */
function findOldest(models: readonly DatedModel[]): DatedModel | undefined {
  if (models.some(({ createdUnixMs }) => createdUnixMs === undefined)) return undefined
  return models.toSorted(compareAge)[0]
}

function formatNameHint(path: string): string {
  return path.includes('.') ? '; a name with a dot is read as <namespace>.<name>' : ''
}

function toServedModel({ model, failure }: Entry, serving: ActiveModel | undefined): ServedModel {
  const loaded = serving?.thread.alive ? serving.manifest : undefined
  return {
    ...model,
    version: loaded?.version ?? 0,
    digest: loaded?.model.digest ?? '',
    ...toFailureFields(failure),
  }
}

function toPersonalField(serving: ActiveModel | undefined): Pick<ServedDetails, 'personal'> {
  if (!serving?.personal) return {}
  const { round, reason, message } = serving.personal
  return { personal: { round, reason, message } }
}

function toThreadsField(serving: ActiveModel | undefined): Pick<ServedDetails, 'threads'> {
  const threads = serving?.thread.threads ?? 1
  return threads > 1 ? { threads } : {}
}

function toFailureFields(
  failure: Entry['failure'],
): Pick<ServedModel, 'failureReason' | 'failureMessage' | 'failedVersion'> {
  if (!failure) return { failureReason: '', failureMessage: '', failedVersion: 0 }
  const { version, rejection } = failure
  return {
    failureReason: rejection.reason,
    failureMessage: rejection.message.slice(0, MAX_MESSAGE_LENGTH),
    failedVersion: version,
  }
}
