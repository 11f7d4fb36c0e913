// Calls a dashboard as its pages do. It uses node:http, because fetch cannot set Host.
import { once } from 'node:events'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type ActionRequest, type Ref, ROUTES, TOKEN_PARAMETER } from '../../api.ts'
import { ASSETS } from '../http/assets.ts'

export interface Reply {
  status: number
  headers: IncomingHttpHeaders
  text: string
}

interface Call {
  /** Undefined removes a header. */
  headers?: Record<string, string | undefined>
  /** Makes the request a POST. */
  body?: string
}

export class DashboardClient {
  readonly port: number
  readonly token: string

  /** @param output contains the address that the command printed */
  constructor(output: string) {
    const { port, hash } = new URL(findUrl(output) ?? '')
    this.port = Number(port)
    this.token = new URLSearchParams(hash.slice(1)).get(TOKEN_PARAMETER) ?? ''
  }

  async send(path: string, { headers, body }: Call = {}): Promise<Reply> {
    const all = Object.entries<string | undefined>({
      authorization: `Bearer ${this.token}`,
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...headers,
    })
    const outgoing = request({
      host: '127.0.0.1',
      port: this.port,
      path,
      agent: false,
      method: body === undefined ? 'GET' : 'POST',
      headers: Object.fromEntries(all.filter(([, value]) => value !== undefined)),
    })
    const [response] = (await once(outgoing.end(body), 'response')) as [IncomingMessage]
    return { status: response.statusCode ?? 0, headers: response.headers, text: await text(response) }
  }

  /** Returns the document, or the Failure. */
  async get<Document>(path: string): Promise<Document> {
    return JSON.parse((await this.send(path)).text) as Document
  }

  /** Returns the status and the message. */
  async act(model: Ref, { action, state }: ActionRequest): Promise<string> {
    const reply = await this.send(ROUTES.action(model), { body: JSON.stringify({ action, state }) })
    return `${reply.status} ${(JSON.parse(reply.text) as { message: string }).message}`
  }
}

export function findUrl(output: string): string | undefined {
  return /http:\/\/127\.0\.0\.1:\d+\/[\w/-]*#token=[\w-]{43}/.exec(output)?.[0]
}

/** For tests of the server alone, which then need no build of the pages. */
export async function writeStubAssets(parent: string): Promise<string> {
  const directory = await mkdtemp(join(parent, 'assets-'))
  for (const name of Object.keys(ASSETS)) await writeFile(join(directory, name), `/* ${name} */`)
  return directory
}
