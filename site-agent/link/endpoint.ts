// Every process of a site reaches the hub through this endpoint. It filters each message, and logs it durably before it
// is sent. What cannot be logged is not sent.
import { appendFileSync, closeSync, fstatSync, fsyncSync, openSync, readSync } from 'node:fs'
import { InterceptingCall, type Interceptor, status } from '@grpc/grpc-js'
import type { Dependencies } from '#edge-agent/actions/context.ts'
import { readProxy } from '#edge-agent/environment.ts'
import { createDocumentSigner } from '#federation/sites/documents.ts'
import { createSiteToken } from '#federation/sites/token.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { UPLOAD_HEADERS } from '#federation/wire/protocol.ts'
import { computeDigest } from '#util/digest.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { SiteWording } from '../disclosure/wording.ts'
import { checkUpload, classifyUpload, filterIncoming, filterOutgoing } from './filter.ts'
import type { SiteIdentity, SitePaths } from '../state.ts'

export interface SiteConnection {
  readonly address: { host: string; port: number }
  readonly identity: SiteIdentity
  readonly paths: SitePaths
}

interface EndpointOptions extends SiteConnection, Pick<Dependencies, 'now' | 'environment'> {
  readonly getAuthorities: () => string
  readonly wording: SiteWording
  readonly campaign?: { uid: string; name: string } | undefined
}

interface SentEntry {
  kind: string
  round?: number | undefined
  bytes: number
  offset?: number
  digest: string | undefined
}

/** These are repeated for as long as the site runs, so they are logged only when they change. */
const PERIODIC = new Set(['status', 'serving', 'hello'])

export function createSiteEndpoint(options: EndpointOptions): HubEndpoint {
  const { address, identity, paths, campaign, now } = options
  const sign = createDocumentSigner(identity.secret)
  const lastDigests = new Map<string, string | undefined>()
  const record = (entry: SentEntry): void => {
    if (PERIODIC.has(entry.kind) && lastDigests.get(entry.kind) === entry.digest) return
    const line = {
      formatVersion: 1,
      time: new Date(now()),
      campaign: campaign?.name,
      uid: campaign?.uid,
      ...entry,
    }
    appendLine(paths.sent, JSON.stringify(line))
    lastDigests.set(entry.kind, entry.digest)
  }
  return {
    ...address,
    get authority() {
      return options.getAuthorities()
    },
    proxy: readProxy(address, options.environment),
    readToken: () =>
      Promise.resolve(
        createSiteToken(sign, { site: identity.name, issuedMs: now(), campaign: campaign?.uid }),
      ),
    interceptor: createInterceptor(options.wording, record),
    onRequest: ({ method, path, headers = {} }) => {
      if (method !== 'PATCH') return
      checkUpload(headers, options.wording)
      const [, round, group] = /\/rounds\/(\d+)(\/groups\/)?/.exec(path) ?? []
      const kind = classifyUpload(group !== undefined, options.wording)
      const bytes = Number(headers['content-length'])
      const offset = Number(headers[UPLOAD_HEADERS.offset])
      record({
        kind,
        round: Number(round),
        bytes,
        offset,
        digest: headers[UPLOAD_HEADERS.digest],
      })
    },
  }
}

/** A full disk or a power cut may have left half a line, which must not swallow this one. */
function appendLine(path: string, line: string): void {
  const file = openSync(path, 'a+')
  const last = Buffer.from('\n')
  try {
    readSync(file, last, 0, 1, Math.max(0, fstatSync(file).size - 1))
    appendFileSync(file, `${last.toString() === '\n' ? '' : '\n'}${line}\n`)
    fsyncSync(file)
  } finally {
    closeSync(file)
  }
}

function createInterceptor(wording: SiteWording, record: (entry: SentEntry) => void): Interceptor {
  return (options, nextCall) => {
    const { path, requestSerialize } = options.method_definition
    const call: InterceptingCall = new InterceptingCall(nextCall(options), {
      start: (metadata, _listener, next) =>
        next(metadata, { onReceiveMessage: (message, pass) => pass(filterIncoming(path, message)) }),
      sendMessage: (original, next) => {
        try {
          const { message, ...entry } = filterOutgoing(path, original, wording)
          const bytes = requestSerialize(message)
          record({ ...entry, bytes: bytes.length, digest: computeDigest(bytes) })
          next(message)
        } catch (error) {
          call.cancelWithStatus(status.UNAVAILABLE, `cannot send a message: ${getErrorMessage(error)}`)
        }
      },
    })
    return call
  }
}
