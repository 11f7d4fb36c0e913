// A simulated site, built on the real HubLink and HubFollower. It verifies the center's signed orders, and accepts
// every campaign at once. It never trains, and only pretends to serve.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { pino } from 'pino'
import { API_VERSION } from '#crds/common/names.ts'
import type { Center } from '#e2e/sites/center.ts'
import { RELEASE } from '#federation/releases.ts'
import { generateSecret, getPublicKey } from '#federation/privacy/masking/keys.ts'
import { type Orders, createDocumentSigner, digestValue } from '#federation/sites/documents.ts'
import { createSiteToken } from '#federation/sites/token.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import type { SiteResource } from '#operator/runtime/custom-resources.ts'
import { CenterDocuments } from '#site-agent/link/documents.ts'
import { HubLink } from '#site-agent/link/link.ts'
import { getSitePaths } from '#site-agent/state.ts'
import { Agent } from '../fleet/simulated/agent.ts'

const LOG = pino({ level: 'silent' })

class ObservedDocuments extends CenterDocuments {
  onOrders: (orders: Orders) => void = () => undefined

  override acceptOrders(text: string): void {
    super.acceptOrders(text)
    if (this.orders) this.onOrders(this.orders)
  }
}

export class SimulatedSite {
  /** When each campaign first arrived, by name, as `performance.now()`. */
  readonly assignedMs = new Map<string, number>()
  isServing = false
  readonly #name: string
  readonly #secret = generateSecret()

  constructor(name: string) {
    this.#name = name
  }

  getManifest(namespace: string): SiteResource {
    const spec = { publicKey: getPublicKey('Ed25519', this.#secret), namespaces: [namespace] }
    return { apiVersion: API_VERSION, kind: 'Site', metadata: { name: this.#name }, spec }
  }

  /** The site runs until the signal aborts. */
  async start({ folder, port, trust }: Center, signal: AbortSignal): Promise<void> {
    const name = this.#name
    const paths = getSitePaths(join(folder, name), {})
    await mkdir(paths.root)
    const sign = createDocumentSigner(this.#secret)
    const documents = new ObservedDocuments(paths, trust, { formatVersion: 1, name, secret: this.#secret })
    const hub: HubEndpoint = {
      host: '127.0.0.1',
      port,
      get authority() {
        return documents.trust?.authorities ?? ''
      },
      readToken: () => Promise.resolve(createSiteToken(sign, { site: name, issuedMs: Date.now() })),
    }
    const link = new HubLink({ hub, documents, log: LOG, random: Math.random, signal })
    let agent: Agent | undefined
    documents.onOrders = ({ serial, assignments }) => {
      agent ??= new Agent({ node: name, hub, emit: ({ kind }) => (this.isServing ||= kind === 'serving') })
      for (const each of assignments)
        if (!this.assignedMs.has(each.name)) this.assignedMs.set(each.name, performance.now())
      const answers = assignments.map(
        ({ uid, terms }) => ({ uid, terms: digestValue(terms), state: 'Accepted' }) as const,
      )
      const constant = { formatVersion: 1, softwareVersion: RELEASE, serves: true } as const
      link.report(sign('report', { ...constant, serial, answers, problems: [] }))
    }
    link.run().catch(() => agent?.stop())
  }
}
