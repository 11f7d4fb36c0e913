// Differences between the versions of one model, for nodes that have an older one. Each is made once, when the first node needs it, and
// kept until another version is on its way: nodes are told one after the other, and for a moment nobody may need it. Nodes do not wait:
// they hear of a version at once, and of the difference when it is there. After a restart the hub makes them again, with the same bytes.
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
  /** These nodes have to be told. */
  readonly onChange: (nodes: readonly string[]) => void
}

/** What is asked of the model. */
export interface VersionedModel {
  readonly versions: readonly VersionRecord[]
  readonly agents: Pick<AgentStates, 'of'>
  readonly deleted: AbortController
  wishFor(node: string): Wish | undefined
}

/** Of a model at one time: each is about as large as half of a version. Who gets none fetches the whole file. */
const MOST_DIFFERENCES = 8

interface Difference extends Pick<VersionRecord, 'rounding'> {
  readonly base: string
  readonly next: string
  /** That need it. */
  readonly nodes: Set<string>
  /** Absent before it is made, and where that does not pay. */
  blob?: BlobReference
}

export class ModelDeltas {
  readonly #model: VersionedModel
  readonly #context: ModelDeltasContext
  readonly #differences = new Map<string, Difference>()
  readonly #neededBy = new Map<string, Difference>()
  /** One at a time: what campaigns have to compile comes in between. */
  readonly #queue = new SerialQueue()

  constructor(model: VersionedModel, context: ModelDeltasContext) {
    this.#model = model
    this.#context = context
  }

  /** What makes the version that a node should have next from the one that it has. */
  offersTo(node: string): ModelDelta[] {
    const difference = this.#neededOn(node)
    if (difference !== this.#neededBy.get(node)) {
      this.forget(node)
      difference?.nodes.add(node)
      if (difference) this.#neededBy.set(node, difference)
    }
    return difference?.blob ? [{ baseDigest: difference.base, blob: difference.blob }] : []
  }

  /** The agent has loaded something else, or says for the first time what it has. */
  heard(node: string): void {
    const before = this.#neededBy.get(node)
    const isOffered = this.offersTo(node).length > 0
    if (isOffered && this.#neededBy.get(node) !== before) this.#context.onChange([node])
  }

  /** The node needs none. */
  forget(node: string): void {
    const difference = this.#neededBy.get(node)
    this.#neededBy.delete(node)
    difference?.nodes.delete(node)
  }

  referencedBlobs(): string[] {
    return [...this.#differences.values()].flatMap(({ blob }) => (blob ? [blob.digest] : []))
  }

  /** To be called when the model's signal has aborted. */
  async stop(): Promise<void> {
    await this.#queue.idle()
  }

  /** A node that goes back has the older version on its disk. */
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
        logger.warn({ err: error, base, next }, 'no difference between versions: nodes fetch the whole file')
    }
  }
}

function keyOf({ base, next }: Pick<Difference, 'base' | 'next'>): string {
  return `${base} ${next}`
}
