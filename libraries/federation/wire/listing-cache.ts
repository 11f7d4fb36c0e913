// Shares one scan of a large fleet between requests for `nodes`, so that more viewers or pages do not mean more scans.

const MIN_NODES = 1000
const REUSE_MS = 1000

/** Small fleets are not cached: their scan is cheap, and their pages stay exact. */
export class ListingCache<Listing extends { readonly nodes: number }> {
  readonly #listings = new Map<string, Listing>()

  /** @param uid of the object whose nodes are listed */
  get(uid: string, scan: () => Listing): Listing {
    const cached = this.#listings.get(uid)
    if (cached) return cached
    const listing = scan()
    if (listing.nodes < MIN_NODES) return listing
    this.#listings.set(uid, listing)
    setTimeout(() => this.#listings.delete(uid), REUSE_MS).unref()
    return listing
  }
}
