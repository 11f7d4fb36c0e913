// Tracks the models that this node serves, and why a desired version is not loaded. Switching versions is atomic for
// lookups, and the replaced version finishes its in-flight requests.
import { qualifiedName } from '#federation/model-name.ts'
import type { ServedDetails, ServedModel } from '#federation/wire/generated/tributary.ts'

import type { ModelVersionManifest } from '#federation/artefact/manifest.ts'

import { AnswerCounts } from './answer-counts.ts'
import type { AnswerDrift } from './answer-drift.ts'
import type { ModelThread } from './model-thread.ts'
import type { ModelRefused, RefusalReason } from './refusals.ts'
import { type ModelIdentity, type ModelName, keyOf } from './verify.ts'

export interface Serving {
  readonly manifest: ModelVersionManifest
  /** Digest of the signed envelope. */
  readonly manifestDigest: string
  readonly thread: ModelThread
}

const MAXIMUM_MESSAGE_LENGTH = 1024
/** The agent retries these soon. */
const TRANSIENT: readonly RefusalReason[] = ['DownloadFailed', 'LoadInterrupted']

interface Entry {
  readonly model: ModelName
  serving?: Serving
  failure?: { readonly version: number; readonly refusal: ModelRefused }
}

export type Lookup =
  | { readonly kind: 'found'; readonly serving: Serving }
  | { readonly kind: 'missing' | 'loading'; readonly message: string }

type Notes = Pick<ServedDetails, 'heldSinceUnixMs' | 'preparedVersion' | 'floorUnixMs'>
const NOTHING: Notes = { heldSinceUnixMs: 0, preparedVersion: 0, floorUnixMs: 0 }

export class Catalogue {
  readonly counts = new AnswerCounts()
  readonly #drift: Pick<AnswerDrift, 'of'> | undefined
  readonly #entries = new Map<string, Entry>()
  readonly #notes = new Map<string, Notes>()
  #expected: readonly ModelName[] = []

  constructor(drift?: Pick<AnswerDrift, 'of'>) {
    this.#drift = drift
  }

  names(): ModelName[] {
    return this.#sorted().map(({ model }) => model)
  }

  serving(model: ModelName): Serving | undefined {
    return this.#entries.get(keyOf(model))?.serving
  }

  all(): Serving[] {
    return this.#sorted().flatMap(({ serving }) => serving ?? [])
  }

  /** True if every known model has a live version. */
  get complete(): boolean {
    return this.#sorted().every(({ serving }) => serving?.thread.alive === true)
  }

  /** Registers installed or desired models before they load, so that their names resolve and clients can wait. */
  expect(models: readonly ModelName[]): void {
    this.#expected = models
  }

  /** Makes this version active. Returns the previous one, which the caller must retire. */
  serve(serving: Serving): Serving | undefined {
    const entry = this.#entry(serving.manifest)
    const before = entry.serving
    entry.serving = serving
    delete entry.failure
    this.counts.begin(serving.manifest)
    this.note(serving.manifest, { preparedVersion: 0, floorUnixMs: Date.parse(serving.manifest.created) })
    return before
  }

  /** Records that the desired version was rejected. The loaded version keeps serving. */
  refuse({ version, ...model }: ModelIdentity, refusal: ModelRefused): void {
    this.#entry(model).failure = { version, refusal }
  }

  /** Clears the model's failure. @param preparedVersion a version that is staged and awaiting activation */
  settle(model: ModelName, preparedVersion = 0): void {
    delete this.#entry(model).failure
    this.note(model, { preparedVersion })
  }

  /** Updates the details that are reported to the hub with the model. */
  note(model: ModelName, news: Partial<Notes>): void {
    const key = keyOf(model)
    this.#notes.set(key, { ...(this.#notes.get(key) ?? NOTHING), ...news })
  }

  remove(model: ModelName): Serving | undefined {
    const entry = this.#entries.get(keyOf(model))
    this.#entries.delete(keyOf(model))
    this.counts.forget(model)
    this.#notes.delete(keyOf(model))
    return entry?.serving
  }

  /** @param path `<namespace>.<name>`, or `<name>` if it is unique across namespaces */
  find(path: string): Lookup {
    const matches = this.#matching(path)
    const [model] = matches
    if (!model) return { kind: 'missing', message: `no model ${path} on this node${hintFor(path)}` }
    if (matches.length > 1) {
      const choices = matches.map(qualifiedName).sort().join(', ')
      return {
        kind: 'missing',
        message: `several namespaces have a model ${path}; use one of ${choices}`,
      }
    }
    const { serving, failure } = this.#entries.get(keyOf(model)) ?? {}
    if (serving) return { kind: 'found', serving }
    if (!failure) return { kind: 'loading', message: `model ${path} is still loading` }
    const { reason, message } = failure.refusal
    const kind = TRANSIENT.includes(reason) ? 'loading' : 'missing'
    return { kind, message: `model ${path} has no version loaded: ${reason}: ${message}` }
  }

  /** Namespaces contain no dots, so a path with a dot starts with a namespace and only matches within it. */
  #matching(path: string): ModelName[] {
    const unloaded = this.#expected.filter((model) => !this.#entries.has(keyOf(model)))
    const known = [...this.names(), ...unloaded]
    const exact = known.filter((model) => qualifiedName(model) === path)
    if (exact.length > 0) return exact
    const named = known.filter(({ name }) => name === path)
    return path.includes('.') ? named.filter(({ namespace }) => path.startsWith(`${namespace}.`)) : named
  }

  /** Builds the report for the hub. */
  report(): ServedModel[] {
    return this.#sorted().map((entry) => {
      const notes = this.#notes.get(keyOf(entry.model)) ?? NOTHING
      const drift = entry.serving && this.#drift?.of(entry.serving.manifest)
      const details = {
        counts: this.counts.report(entry.model),
        ...notes,
        ...(drift !== undefined && { drift }),
      }
      return { ...reportOf(entry), details }
    })
  }

  #entry({ namespace, name }: ModelName): Entry {
    const key = keyOf({ namespace, name })
    const entry = this.#entries.get(key) ?? { model: { namespace, name } }
    this.#entries.set(key, entry)
    return entry
  }

  #sorted(): Entry[] {
    return [...this.#entries.entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, entry]) => entry)
  }
}

function hintFor(path: string): string {
  return path.includes('.') ? '; a name with a dot is read as <namespace>.<name>' : ''
}

function reportOf({ model, serving, failure }: Entry): ServedModel {
  const loaded = serving?.thread.alive ? serving.manifest : undefined
  return {
    ...model,
    version: loaded?.version ?? 0,
    digest: loaded?.model.digest ?? '',
    ...reportOfFailure(failure),
  }
}

function reportOfFailure(
  failure: Entry['failure'],
): Pick<ServedModel, 'failureReason' | 'failureMessage' | 'failedVersion'> {
  if (!failure) return { failureReason: '', failureMessage: '', failedVersion: 0 }
  const { version, refusal } = failure
  return {
    failureReason: refusal.reason,
    failureMessage: refusal.message.slice(0, MAXIMUM_MESSAGE_LENGTH),
    failedVersion: version,
  }
}
