// Computes deltas between a model's versions on first use. The deltas are cached in memory until another version is
// rolled out; recomputing gives the same bytes. Nodes learn of a new version at once and of its delta later.
import type { Logger } from 'pino'
import { SerialQueue } from '#util/serial-queue.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { ModelDelta } from '#federation/wire/generated/tributary.ts'
import type { AgentStates } from '../fleet/agent-states.ts'
import type { NodeTarget } from '../rollout/target.ts'

export interface ModelDeltasContext {
  readonly blobs: BlobStore
  readonly compiler: Pick<ModelCompiler, 'modelDelta'>
  readonly logger: Logger
  /** Called with the nodes whose delta offer has changed. */
  readonly onChange: (nodes: readonly string[]) => void
}

export interface VersionedModel {
  readonly versions: readonly VersionRecord[]
  readonly agents: Pick<AgentStates, 'of'>
  readonly deleted: AbortController
  getTarget(node: string): NodeTarget | undefined
}

/** The limit per model. A delta is about half a version's size. Nodes that get no delta fetch the full file. */
const MAX_DELTAS = 8

interface CachedDelta extends Pick<VersionRecord, 'rounding'> {
  readonly base: string
  readonly next: string
  readonly nodes: Set<string>
  /** Undefined until computed. Stays undefined if the delta would not save enough bytes. */
  blob?: BlobReference
}

export class ModelDeltas {
  readonly #model: VersionedModel
  readonly #context: ModelDeltasContext
  readonly #cache = new Map<string, CachedDelta>()
  readonly #neededBy = new Map<string, CachedDelta>()
  /** Computes one delta at a time, so that campaigns can run their compiler jobs in between. */
  readonly #queue = new SerialQueue()

  constructor(model: VersionedModel, context: ModelDeltasContext) {
    this.#model = model
    this.#context = context
  }

  /** Returns the delta from the node's loaded version to its next version, if that delta is ready. */
  getOffers(node: string): ModelDelta[] {
    const delta = this.#findNeeded(node)
    if (delta !== this.#neededBy.get(node)) {
      this.forget(node)
      delta?.nodes.add(node)
      if (delta) this.#neededBy.set(node, delta)
    }
    return delta?.blob ? [{ baseDigest: delta.base, blob: delta.blob }] : []
  }

  /** Call when an agent reports for the first time, or reports a different version. */
  onReport(node: string): void {
    const before = this.#neededBy.get(node)
    const isOffered = this.getOffers(node).length > 0
    if (isOffered && this.#neededBy.get(node) !== before) this.#context.onChange([node])
  }

  forget(node: string): void {
    const delta = this.#neededBy.get(node)
    this.#neededBy.delete(node)
    delta?.nodes.delete(node)
  }

  referencedBlobs(): string[] {
    return [...this.#cache.values()].flatMap(({ blob }) => (blob ? [blob.digest] : []))
  }

  /** Call after the model's `deleted` signal has aborted. */
  async stop(): Promise<void> {
    await this.#queue.idle()
  }

  /** A rollback needs no delta, because the node still has the older version on disk. */
  #findNeeded(node: string): CachedDelta | undefined {
    const { agents, versions } = this.#model
    const loaded = agents.of(node).record?.digest
    const target = this.#model.getTarget(node)
    const next = target?.version.digest === loaded ? target?.upcoming : target?.version
    if (loaded === undefined || !next || loaded === next.digest) return undefined
    const base = versions.find(({ digest }) => digest === loaded)
    return base && base.version < next.version ? this.#getOrCreate(base, next) : undefined
  }

  #getOrCreate({ digest: base }: VersionRecord, version: VersionRecord): CachedDelta | undefined {
    const { digest: next, rounding } = version
    const known = this.#cache.get(toKey({ base, next }))
    if (known) return known
    for (const [key, other] of this.#cache)
      if (other.nodes.size === 0 && other.next !== next) this.#cache.delete(key)
    if (this.#cache.size >= MAX_DELTAS) return undefined
    const isRounded = rounding?.baseDigest === base
    const delta = { base, next, nodes: new Set<string>(), ...(isRounded && { rounding }) }
    this.#cache.set(toKey(delta), delta)
    this.#queue.add(async () => this.#compute(delta))
    return delta
  }

  async #compute(delta: CachedDelta): Promise<void> {
    const { blobs, compiler, logger, onChange } = this.#context
    const { signal } = this.#model.deleted
    const isDeleted = (): boolean => signal.aborted
    const { base, next, nodes, rounding } = delta
    if (isDeleted()) return
    if (nodes.size === 0) {
      this.#cache.delete(toKey(delta))
      return
    }
    const rounded = rounding && {
      manifest: blobs.path(rounding.manifest.digest),
      deltas: rounding.deltas.map(({ digest }) => blobs.path(digest)),
    }
    const parts = { base: blobs.path(base), next: blobs.path(next), ...(rounded && { rounding: rounded }) }
    try {
      const made = await compiler.modelDelta(parts, signal)
      if (!made) return
      await blobs.hold(async () => {
        delta.blob = await blobs.put(made)
      })
      onChange([...nodes])
    } catch (error) {
      if (!isDeleted())
        logger.warn(
          { err: error, base, next },
          'failed to compute version delta; nodes will download the full file',
        )
    }
  }
}

function toKey({ base, next }: Pick<CachedDelta, 'base' | 'next'>): string {
  return `${base} ${next}`
}
