// Tracks the reports of one node's agent and applies node-guard.ts to each of the node's models.
import type { Logger } from 'pino'
import { checkRelease } from '#federation/releases.ts'
import type { ServedModel, UploadRequest } from '#federation/wire/generated/tributary.ts'
import type { Desired } from '../fleet/fleet.ts'
import type { Model } from '../models/stored-model.ts'
import type { Deletions } from './deletions.ts'
import { modelKey, type ModelFilter } from './inventory.ts'
import { hasVersion } from './lost-versions.ts'
import { guardNode, type Installed, type GuardDecision } from './node-guard.ts'
import type { Recovery } from './recovery.ts'

export interface NodeViewContext {
  readonly recovery: Recovery
  readonly deletions: Deletions
  readonly logger: Logger
}

/** Placeholder manifest: the agent fails to fetch it and keeps serving its current version. */
const UNKNOWN_MANIFEST = { digest: '', size: 0 }

export class NodeView {
  readonly #context: NodeViewContext
  readonly #node: string
  readonly #maySupply: ModelFilter
  #loaded: readonly ServedModel[] = []
  #summary: string | undefined

  constructor(context: NodeViewContext, node: string, maySupply: ModelFilter) {
    this.#maySupply = maySupply
    this.#context = context
    this.#node = node
  }

  /** Returns true if the node's versions may have changed. */
  report(loaded: readonly ServedModel[], envelopes: readonly Uint8Array[] | undefined): boolean {
    const { recovery, logger } = this.#context
    const before = this.#summary
    this.#loaded = loaded
    this.#summary = loaded.map((model) => `${modelKey(model)} ${model.version} ${model.digest}`).join()
    if (!envelopes && this.#summary === before) return false
    for (const model of loaded) recovery.queueReconcile(modelKey(model))
    if (!envelopes) return true
    const ignored = recovery.inventory.set(this.#node, envelopes, this.#maySupply)
    if (ignored > 0)
      logger.warn(
        { node: this.#node, ignored },
        "ignoring a node's model versions: invalid signatures or foreign namespaces",
      )
    for (const { key } of recovery.inventory.listByNode(this.#node)) recovery.queueReconcile(key)
    return true
  }

  close(): void {
    const { recovery } = this.#context
    const stored = recovery.inventory.listByNode(this.#node)
    recovery.inventory.remove(this.#node)
    for (const { key, nodes } of stored) if (nodes.size === 0) recovery.queueReconcile(key)
  }

  get upload(): UploadRequest | undefined {
    return this.#context.recovery.uploads.getRequest(this.#node)
  }

  /** Returns the desired models that are safe to send, or undefined if nothing should be sent yet. */
  guard(desired: readonly Desired[], release: string): Desired[] | undefined {
    const { recovery } = this.#context
    const models = new Map(desired.map((model) => [modelKey(model), model]))
    const installed = this.#listInstalled()
    const withheld = this.#listWithheld([...models.keys()], release)
    for (const key of models.keys())
      if (!installed.has(key) && !this.#mayInstall(key, withheld)) models.delete(key)
    for (const [key, each] of installed) {
      const model = recovery.getActiveModel(key)
      const { isInGracePeriod } = recovery
      const verdict = guardNode({
        installed: each,
        model,
        desired: models.get(key)?.version,
        isInGracePeriod,
      })
      if (model) this.#markStranded(model, each, verdict)
      if (verdict === 'wait') return undefined
      if (withheld.has(key))
        models.set(key, { ...pickSettings(models.get(key)), ...keepInstalled(key, each, model) })
      else if (verdict === 'keep') models.set(key, keepInstalled(key, each, model))
      else if (model?.isFrozen) models.delete(key)
    }
    return [...models.values()]
  }

  /** Returns the models with a field that an agent of this release would ignore. */
  #listWithheld(keys: readonly string[], release: string): ReadonlySet<string> {
    const { recovery } = this.#context
    return new Set(
      keys.filter((key) => checkRelease('agent', release, recovery.getActiveModel(key)?.plan.need)),
    )
  }

  /** A model is not installed from hub state that may be stale. */
  #mayInstall(key: string, withheld: ReadonlySet<string>): boolean {
    const model = this.#context.recovery.getActiveModel(key)
    return !withheld.has(key) && !model?.isFrozen && !model?.mayBeOutdated
  }

  #markStranded(model: Model, { stored, version }: Installed, verdict: GuardDecision): void {
    if (verdict === 'keep' && !stored && !hasVersion(model, version)) model.strandedNodes.add(this.#node)
    else model.strandedNodes.delete(this.#node)
  }

  #listInstalled(): Map<string, Installed> {
    const { recovery, deletions } = this.#context
    const node = this.#node
    const onDisk = recovery.inventory.listByNode(node)
    const loaded = new Map(this.#loaded.map((model) => [modelKey(model), model]))
    const keys = new Set([...loaded.keys(), ...onDisk.map(({ key }) => key)])
    const toInstalled = (key: string): Installed => {
      const { version = 0, digest = '' } = loaded.get(key) ?? {}
      // While the serving process is down, no version is loaded. On restart, it loads the first stored version.
      const stored = onDisk.find(
        ({ key: other, manifest }) =>
          other === key &&
          (version === 0 || (manifest.version === version && manifest.model.digest === digest)),
      )
      const served = stored
        ? { version: stored.manifest.version, digest: stored.manifest.model.digest }
        : { version, digest }
      const uid = stored?.manifest.uid
      const isDeleted = (): boolean =>
        uid === undefined ? deletions.hasVersion(key, served.digest) : deletions.has(uid)
      return { node, ...served, stored, isDeleted }
    }
    return new Map([...keys].map((key) => [key, toInstalled(key)]))
  }
}

/** An agent would reset these settings if they were absent. */
function pickSettings({
  threads,
  createdUnixMs,
  driftPeriodSeconds,
  conversions,
}: Partial<Desired> = {}): Partial<Desired> {
  return { threads, createdUnixMs, driftPeriodSeconds, conversions }
}

function keepInstalled(
  key: string,
  { version, digest, stored }: Installed,
  model: Model | undefined,
): Desired {
  const [namespace = '', name = ''] = key.split('/')
  const known = model?.versions.find((each) => each.version === version && each.digest === digest)
  const manifest = stored
    ? { digest: stored.envelopeDigest, size: stored.envelope.byteLength }
    : known?.manifest
  return { namespace, name, version, manifest: manifest ?? UNKNOWN_MANIFEST, deltas: [], handling: undefined }
}
