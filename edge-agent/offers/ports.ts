// Opens the CoAP and HTTP ports. A port that is taken stops nothing else: it is reported and retried.
import { isIPv6 } from 'node:net'

import { type FileServerOptions, openCoapPort } from './coap-server.ts'
import { openHttpPort } from './http-server.ts'
import { FILES_PATH, OfferError } from './offer.ts'
import type { OfferSettings } from './settings.ts'

type Scheme = 'coap' | 'http'

export class OfferPorts {
  problem: OfferError | undefined
  readonly #wanted: readonly { scheme: Scheme; port: number; url: string }[]
  readonly #options: Omit<FileServerOptions, 'port'>
  readonly #announced: string
  readonly #open = new Map<Scheme, () => void>()

  constructor(
    { address, coapPort, httpPort }: OfferSettings,
    { nodeAddress, find, log }: Pick<FileServerOptions, 'find' | 'log'> & { nodeAddress: string },
  ) {
    const announced = address ?? nodeAddress
    this.#announced = announced
    const isIpv6 = isIPv6(announced)
    const host = isIpv6 ? `[${announced}]` : announced
    const want = (scheme: Scheme, port: number | undefined) =>
      port === undefined ? [] : [{ scheme, port, url: `${scheme}://${host}:${port}/${FILES_PATH}` }]
    this.#wanted = [...want('coap', coapPort), ...want('http', httpPort)]
    this.#options = { host: address, isIpv6, find, log }
  }

  /** Of the open ports only. */
  get urls(): string[] {
    return this.#wanted.filter(({ scheme }) => this.#open.has(scheme)).map(({ url }) => url)
  }

  async openMissing(): Promise<void> {
    let problem: OfferError | undefined
    for (const { scheme, port } of this.#wanted.filter((each) => !this.#open.has(each.scheme))) {
      try {
        this.#open.set(
          scheme,
          await (scheme === 'coap' ? this.#openCoap(port) : openHttpPort({ ...this.#options, port })),
        )
      } catch (error) {
        const remedy = 'choose a free port, and an address of this node'
        problem ??= new OfferError(
          'PortUnavailable',
          `cannot open ${scheme} port ${port} (${String(error)}): ${remedy}`,
        )
      }
    }
    this.problem = problem
  }

  /** A socket on all interfaces may respond from another address than the announced one, and clients then drop the response. */
  async #openCoap(port: number): Promise<() => void> {
    try {
      return await openCoapPort({ ...this.#options, host: this.#announced, port })
    } catch (error) {
      // Without the host network, the node's address is forwarded to the pod's.
      if ((error as NodeJS.ErrnoException).code !== 'EADDRNOTAVAIL') throw error
      return await openCoapPort({ ...this.#options, port })
    }
  }

  close(): void {
    for (const close of this.#open.values()) close()
    this.#open.clear()
  }
}
