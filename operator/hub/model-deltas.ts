// Deltas between versions of one model, for nodes on an older version. A delta is computed on first use and cached
// until another version is rolled out, even while no node needs it. Nodes learn of a version immediately, and of its
// delta once it is ready. The cache is not persisted: recomputing gives the same bytes.
import type { Logger } from 'pino'
import { SerialQueue } from '#federation/serial-queue.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { ModelDelta } from '#federation/wire/generated/tributary.ts'
import type { AgentStates } from './agent-states.ts'
import type { Wish } from './rollout/wish.ts'

export interface ModelDeltasContext {
  readonly blobs: BlobStore
  readonly compiler: Pick<ModelCompiler, 'modelDelta'>
  readonly logger: Logger
  /** Called with the nodes whose delta offer has changed. */
  readonly onChange: (nodes: readonly string[]) => void
}

/** The part of Model that ModelDeltas uses. */
export interface VersionedModel {
  readonly versions: readonly VersionRecord[]
  readonly agents: Pick<AgentStates, 'of'>
  readonly deleted: AbortController
  wishFor(node: string): Wish | undefined
}

/**
 * Cache limit per model; each delta is about half the size of a version. Nodes without a delta download the full file.
 */
const MOST_DIFFERENCES = 8

interface Difference extends Pick<VersionRecord, 'rounding'> {
  readonly base: string
  readonly next: string
  /** The nodes that need this delta. */
  readonly nodes: Set<string>
  /** Undefined until computed, and if a delta would not save enough bytes. */
  blob?: BlobReference
}

export class ModelDeltas {
  readonly #model: VersionedModel
  readonly #context: ModelDeltasContext
  readonly #differences = new Map<string, Difference>()
  readonly #neededBy = new Map<string, Difference>()
  /** Computes one delta at a time, so that compiler jobs of campaigns can run in between. */
  readonly #queue = new SerialQueue()

  constructor(model: VersionedModel, context: ModelDeltasContext) {
    this.#model = model
    this.#context = context
  }

  /** Returns the delta from the node's loaded version to its next version, if it is ready. */
  offersTo(node: string): ModelDelta[] {
    const difference = this.#neededOn(node)
    if (difference !== this.#neededBy.get(node)) {
      this.forget(node)
      difference?.nodes.add(node)
      if (difference) this.#neededBy.set(node, difference)
    }
    return difference?.blob ? [{ baseDigest: difference.base, blob: difference.blob }] : []
  }

  /** Call when an agent reports for the first time, or reports a different version. */
  heard(node: string): void {
    const before = this.#neededBy.get(node)
    const isOffered = this.offersTo(node).length > 0
    if (isOffered && this.#neededBy.get(node) !== before) this.#context.onChange([node])
  }

  /** Marks the node as no longer needing a delta. */
  forget(node: string): void {
    const difference = this.#neededBy.get(node)
    this.#neededBy.delete(node)
    difference?.nodes.delete(node)
  }

  referencedBlobs(): string[] {
    return [...this.#differences.values()].flatMap(({ blob }) => (blob ? [blob.digest] : []))
  }

  /** Call after the model's `deleted` signal has aborted. */
  async stop(): Promise<void> {
    await this.#queue.idle()
  }

  /** A rollback needs no delta, because the node still has the older version on disk. */
  #neededOn(node: string): Difference | undefined {
    const { agents, versions } = this.#model
    const loaded = agents.of(node).record?.digest
    const wish = this.#model.wishFor(node)
    const next = wish?.version.digest === loaded ? wish?.upcoming : wish?.version
    if (loaded === undefined || !next || loaded === next.digest) return undefined
    const base = versions.find(({ digest }) => digest === loaded)
    return base && base.version < next.version ? this.#difference(base, next) : undefined
  }

  #difference({ digest: base }: VersionRecord, version: VersionRecord): Difference | undefined {
    const { digest: next, rounding } = version
    const known = this.#differences.get(keyOf({ base, next }))
    if (known) return known
    for (const [key, other] of this.#differences)
      if (other.nodes.size === 0 && other.next !== next) this.#differences.delete(key)
    if (this.#differences.size >= MOST_DIFFERENCES) return undefined
    const isRounded = rounding?.baseDigest === base
    const difference = { base, next, nodes: new Set<string>(), ...(isRounded && { rounding }) }
    this.#differences.set(keyOf(difference), difference)
    this.#queue.add(async () => this.#make(difference))
    return difference
  }

  async #make(difference: Difference): Promise<void> {
    const { blobs, compiler, logger, onChange } = this.#context
    const { signal } = this.#model.deleted
    const isDeleted = (): boolean => signal.aborted
    const { base, next, nodes, rounding } = difference
    if (isDeleted()) return
    if (nodes.size === 0) {
      this.#differences.delete(keyOf(difference))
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
        difference.blob = await blobs.put(made)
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

function keyOf({ base, next }: Pick<Difference, 'base' | 'next'>): string {
  return `${base} ${next}`
}
