// The keys that each node's agent has reported. A report outlasts its connection, so that a flaky link changes nothing.
import * as z from 'zod'
import { parseRequest } from '#federation/coordinator/errors.ts'
import type { TrustGroup } from '#federation/wire/generated/tributary.ts'

/** Above the supported number of agents. Nodes that were deleted long ago are dropped first. */
const MAX_NODES = 24_000
/** The operator writes the nodes' names into a ConfigMap, as JSON, and a ConfigMap holds 1 MiB. */
const MAX_NAME_BYTES = 1_040_000

const measureName = (node: string): number => `"${node}",`.length

const ids = z
  .array(z.string().max(64))
  .transform((list) => list.slice(0, 16))
  .default([])
const Report = z.object({ authorities: ids, signingKeys: ids, signers: ids })

export class NodeTrust {
  readonly #reports = new Map<string, string>()
  #nameBytes = 0

  /** @param trust absent if the node's fetcher is too old to report it */
  set(node: string, trust: object = {}): void {
    const report = JSON.stringify(parseRequest(Report, trust, 'ReportInvalid', 'trust'))
    if (!this.#reports.delete(node)) this.#nameBytes += measureName(node)
    this.#reports.set(node, report)
    while (this.#reports.size > MAX_NODES || this.#nameBytes > MAX_NAME_BYTES) {
      const [oldest = ''] = this.#reports.keys()
      this.#reports.delete(oldest)
      this.#nameBytes -= measureName(oldest)
    }
  }

  /** The order does not depend on when nodes reported. */
  group(): TrustGroup[] {
    const groups = Map.groupBy([...this.#reports.keys()].sort(), (node) => this.#reports.get(node) ?? '')
    return [...groups].map(([report, nodes]) => ({ trust: Report.parse(JSON.parse(report)), nodes }))
  }
}
