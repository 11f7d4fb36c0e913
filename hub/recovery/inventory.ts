// Index of the signed versions stored on connected nodes. Only manifests signed with a key that is not retired are
// indexed, so a node cannot forge a version. Each manifest is verified once, and all nodes share its entry.
import type { KeyObject } from 'node:crypto'
import { type Live, resolveLive } from '#util/live.ts'
import { EnvelopeError, findSigner } from '#federation/artifact/dsse.ts'
import { type ModelVersionManifest, verifyManifest } from '#federation/artifact/manifest.ts'
import { computeDigest } from '#util/digest.ts'

/** An agent reports at most 256 models, and stores two versions of each. */
const MAX_ENVELOPES = 512

export interface StoredVersion {
  readonly key: string
  readonly manifest: ModelVersionManifest
  readonly envelope: Uint8Array
  readonly envelopeDigest: string
  readonly nodes: Set<string>
  /** The nodes that use this version as their current version. */
  readonly currentOn: Set<string>
}

/** Unambiguous, because neither namespaces nor names contain slashes. */
export function modelKey({ namespace, name }: { namespace: string; name: string }): string {
  return `${namespace}/${name}`
}

export type ModelFilter = (model: { namespace: string }) => boolean

export class Inventory {
  readonly #keys: Live<readonly KeyObject[]>
  readonly #byDigest = new Map<string, StoredVersion>()
  readonly #byModel = new Map<string, Set<StoredVersion>>()
  readonly #byNode = new Map<string, readonly StoredVersion[]>()

  constructor(keys: Live<readonly KeyObject[]>) {
    this.#keys = keys
  }

  /**
   * Replaces a node's stored versions. Each model's current version must come first in `envelopes`. Returns the number
   * of envelopes ignored as invalid or over the limit.
   */
  set(node: string, envelopes: readonly Uint8Array[], maySupply: ModelFilter = () => true): number {
    const versions = envelopes
      .slice(0, MAX_ENVELOPES)
      .flatMap((envelope) => this.#verify(envelope) ?? [])
      .filter(({ manifest }) => maySupply(manifest))
    this.remove(node)
    const seen = new Set<string>()
    for (const version of versions) {
      version.nodes.add(node)
      if (!seen.has(version.key)) version.currentOn.add(node)
      seen.add(version.key)
      this.#byDigest.set(version.envelopeDigest, version)
      this.#byModel.getOrInsertComputed(version.key, () => new Set()).add(version)
    }
    this.#byNode.set(node, versions)
    return envelopes.length - versions.length
  }

  isTrusted({ envelope }: StoredVersion): boolean {
    return findSigner(envelope, resolveLive(this.#keys)) !== undefined
  }

  dropRetired(): void {
    const retired = [...this.#byDigest.values()].filter((version) => !this.isTrusted(version))
    for (const { envelopeDigest } of retired) this.#byDigest.delete(envelopeDigest)
    for (const node of new Set(retired.flatMap(({ nodes }) => [...nodes]))) {
      const kept = this.listByNode(node).filter((version) => this.#byDigest.has(version.envelopeDigest))
      this.set(
        node,
        kept.map(({ envelope }) => envelope),
      )
    }
  }

  remove(node: string): void {
    for (const version of this.listByNode(node)) {
      version.nodes.delete(node)
      version.currentOn.delete(node)
      if (version.nodes.size > 0) continue
      this.#byDigest.delete(version.envelopeDigest)
      const modelVersions = this.#byModel.get(version.key)
      modelVersions?.delete(version)
      if (modelVersions?.size === 0) this.#byModel.delete(version.key)
    }
    this.#byNode.delete(node)
  }

  listByNode(node: string): readonly StoredVersion[] {
    return this.#byNode.get(node) ?? []
  }

  listByModel(key: string): StoredVersion[] {
    return [...(this.#byModel.get(key) ?? [])]
  }

  #verify(envelope: Uint8Array): StoredVersion | undefined {
    const envelopeDigest = computeDigest(envelope)
    const known = this.#byDigest.get(envelopeDigest)
    if (known) return known
    try {
      const manifest = verifyManifest(envelope, resolveLive(this.#keys))
      const key = modelKey(manifest)
      // Copy the bytes: `envelope` is a view that would keep the whole message in memory.
      const bytes = Uint8Array.from(envelope)
      const version = { key, manifest, envelope: bytes, envelopeDigest }
      const stored = { ...version, nodes: new Set<string>(), currentOn: new Set<string>() }
      this.#byDigest.set(envelopeDigest, stored)
      return stored
    } catch (error) {
      if (error instanceof EnvelopeError) return undefined
      throw error
    }
  }
}
