// Reads nodes and versions in the operator's own process. For a local run, which has no API server and only one user.
import type { Query } from '../kube/paths.ts'
import { type DetailReader, toDetailReader } from '../runtime/detail-reader.ts'
import { forward, type ForwardContext } from './forward.ts'

export function createLocalDetailReader(context: ForwardContext): DetailReader {
  return toDetailReader(async ({ query, ...target }) => {
    const request = {
      user: 'local',
      query: toStrings(query),
      readBody: () => Promise.resolve(Buffer.alloc(0)),
    }
    const { body } = await forward(context, target, request)
    return JSON.parse(Buffer.from(body).toString()) as unknown
  })
}

/** Omits what a URL would omit. */
function toStrings(query: Query): Record<string, string> {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '')
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]))
}
