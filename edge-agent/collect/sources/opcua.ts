// A connection to an OPC UA server, such as a PLC: hears values of its nodes when they change, and writes them. Only who needs one loads this
// file: the library is as large as all else.
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'

import { OPCUACertificateManager } from 'node-opcua-certificate-manager'
import {
  AttributeIds,
  type ClientSession,
  DataType,
  type DataValue,
  LogLevel,
  MessageSecurityMode,
  OPCUAClient,
  SecurityPolicy,
  type StatusCode,
  StatusCodes,
  TimestampsToReturn,
  UserTokenType,
  Variant,
  VariantArrayType,
  coerceNodeId,
  setLogLevel,
} from 'node-opcua-client'

import type { Secret } from './secret.ts'
import { StandingConnection, type StandingOptions } from './standing.ts'

export interface OpcUaOptions extends StandingOptions {
  readonly security: 'SignAndEncrypt' | 'None'
  /** Keeps the collector's own certificate, and those of servers. */
  readonly certificatesFolder: string
  /** Name of the node, for the certificate. */
  readonly node: string
  readonly watch?: Watch
}

/** What is heard. */
export interface Watch {
  readonly nodeIds: readonly string[]
  /** So often all values are handed over; when any changes, unless given. */
  readonly everyMs?: number | undefined
  /** By node id; those without a good value are left out. */
  readonly onValues: (values: Readonly<Record<string, unknown>>) => void
}

/** How often the server looks for changes, and tells them. */
const CHANGES_MS = 250
const KEEPALIVE_MS = 10_000
const NAME = 'Tributary'
const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

// It prints lines of its own, with certificates in them.
setLogLevel(LogLevel.Emergency)

/** Trusts what the Secret has: the server's certificate, or that of the authority that signed it. Without any, all. */
class Certificates extends OPCUACertificateManager {
  readonly #trusted: readonly X509Certificate[] | undefined

  constructor(rootFolder: string, authority: string | undefined) {
    super({ rootFolder, disableFileWatchers: true })
    if (authority !== undefined) {
      this.#trusted = (authority.match(PEM) ?? []).map((pem) => new X509Certificate(pem))
    }
  }

  override async checkCertificate(certificate: Buffer | Buffer[]): Promise<StatusCode> {
    const [first = new Uint8Array()] = [certificate].flat()
    const server = new X509Certificate(first)
    const isTrusted = (one: X509Certificate) =>
      one.fingerprint256 === server.fingerprint256 ||
      (server.checkIssued(one) && server.verify(one.publicKey))
    const isGood = this.#trusted?.some(isTrusted) ?? true
    return await Promise.resolve(isGood ? StatusCodes.Good : StatusCodes.BadCertificateUntrusted)
  }
}

export class OpcUaConnection extends StandingConnection<OpcUaOptions> {
  #session: ClientSession | undefined

  /** Each is another object; undefined while there is none. */
  get connection(): object | undefined {
    return this.#session
  }

  /** Writes the text as a value of the node's type. Rejects when the server does not take it. */
  async write(nodeId: string, text: string): Promise<void> {
    const session = this.#session
    if (!session) throw new Error(this.trouble?.message ?? 'there is no connection to the server yet')
    const dataType = await session.getBuiltInDataType(coerceNodeId(nodeId))
    const value = new Variant({
      dataType,
      arrayType: VariantArrayType.Scalar,
      value: valueOf(text, dataType),
    })
    const status = await session.write({ nodeId, attributeId: AttributeIds.Value, value: { value } })
    if (status.isNotGood()) throw new Error(`${this.options.address}: ${nodeId}: ${status.description}`)
  }

  protected override async connectOnce(secret: Secret, signal: AbortSignal): Promise<string> {
    const { address } = this.options
    const client = await this.#client(secret)
    const over = new AbortController()
    const end = (cause: string) => () => over.abort(cause)
    for (const event of ['connection_lost', 'close', 'abort'] as const) {
      client.on(event, end('the server closed the connection'))
    }
    signal.addEventListener('abort', end('stopped'), { once: true, signal: over.signal })
    try {
      await client.connect(address)
      const { username: userName, password = '' } = secret
      const session = await client.createSession(
        userName === undefined
          ? { type: UserTokenType.Anonymous }
          : { type: UserTokenType.UserName, userName, password },
      )
      session.on('session_closed', end('the server closed the session'))
      await this.#listen(session, over)
      this.#session = session
      this.works()
      await aborted(over.signal)
      return String(over.signal.reason)
    } catch (error) {
      return error instanceof Error ? (error.message.split('\n')[0] ?? '') : String(error)
    } finally {
      this.#session = undefined
      over.abort()
      await client.disconnect().catch(() => {})
    }
  }

  async #client({ authority }: Secret): Promise<OPCUAClient> {
    const { security, certificatesFolder, node } = this.options
    const certificates = new Certificates(certificatesFolder, authority)
    await certificates.initialize()
    const isSecure = security === 'SignAndEncrypt'
    return OPCUAClient.create({
      applicationName: NAME,
      clientName: NAME,
      // By itself it has the name of the pod, which the certificate outlives.
      applicationUri: `urn:tributary:${node}`,
      clientCertificateManager: certificates,
      securityMode: isSecure ? MessageSecurityMode.SignAndEncrypt : MessageSecurityMode.None,
      securityPolicy: isSecure ? SecurityPolicy.Basic256Sha256 : SecurityPolicy.None,
      // Its address may be another one inside the plant.
      endpointMustExist: false,
      // This class tries again itself, with what the Secret holds then.
      connectionStrategy: { maxRetry: 0, initialDelay: 1000, maxDelay: 1000 },
      keepSessionAlive: true,
      keepAliveInterval: KEEPALIVE_MS,
    })
  }

  async #listen(session: ClientSession, over: AbortController): Promise<void> {
    const { watch } = this.options
    if (!watch) return
    const { nodeIds, everyMs, onValues } = watch
    const subscription = await session.createSubscription2({
      requestedPublishingInterval: CHANGES_MS,
      requestedMaxKeepAliveCount: Math.ceil(KEEPALIVE_MS / CHANGES_MS),
      requestedLifetimeCount: Math.ceil((6 * KEEPALIVE_MS) / CHANGES_MS),
      publishingEnabled: true,
    })
    // Values that nobody renews would be taken for new ones.
    subscription.on('terminated', () => over.abort('the server ended the subscription'))
    const { signal } = over
    const items = nodeIds.map((nodeId) => ({ nodeId, attributeId: AttributeIds.Value }))
    const settings = { samplingInterval: CHANGES_MS, queueSize: 1, discardOldest: true }
    const group = await subscription.monitorItems(items, settings, TimestampsToReturn.Neither)
    for (const [place, { statusCode }] of group.monitoredItems.entries()) {
      if (statusCode.isNotGood()) throw new Error(`${nodeIds[place] ?? ''}: ${statusCode.name}`)
    }
    const values = new Map<string, unknown>()
    const tell = () => {
      if (values.size > 0 && !signal.aborted) onValues(Object.fromEntries(values))
    }
    let isTelling = false
    group.on('changed', (_item, value, place) => {
      note(values, nodeIds[place] ?? '', value)
      if (everyMs !== undefined || isTelling) return
      isTelling = true
      // What changed with it arrives with it.
      setImmediate(() => {
        isTelling = false
        tell()
      })
    })
    if (everyMs === undefined) return
    const telling = setInterval(tell, everyMs)
    signal.addEventListener('abort', () => {
      clearInterval(telling)
    })
  }
}

function isLong(dataType: DataType): boolean {
  return dataType === DataType.Int64 || dataType === DataType.UInt64
}

/** The library has numbers of 64 bits as two of 32. */
function note(values: Map<string, unknown>, nodeId: string, { statusCode, value }: DataValue): void {
  if (statusCode.isNotGood()) {
    values.delete(nodeId)
    return
  }
  const plain: unknown = value.value
  if (!isLong(value.dataType)) {
    values.set(nodeId, plain)
    return
  }
  const [high, low] = plain as [number, number]
  values.set(nodeId, (value.dataType === DataType.Int64 ? high | 0 : high) * 2 ** 32 + low)
}

function valueOf(text: string, dataType: DataType): unknown {
  if (dataType === DataType.String) return text
  const number = text === 'true' ? 1 : text === 'false' ? 0 : Number(text)
  if (text.trim() === '' || !Number.isFinite(number)) {
    throw new Error('the payload is no number, and the node of the server holds one')
  }
  if (dataType === DataType.Boolean) return number !== 0
  return isLong(dataType) ? [Math.floor(number / 2 ** 32) >>> 0, number >>> 0] : number
}

async function aborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, 'abort')
}
