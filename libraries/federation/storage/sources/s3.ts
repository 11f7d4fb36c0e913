// s3:// sources. An object has no digest that every server reports, so its ETag guards a resumed download.
import { S3Bucket } from '../s3/bucket.ts'
import { parseS3Variables } from '../s3/settings.ts'
import type { ResolvedSource, SourceContext } from './source.ts'

export function resolveS3(uri: string, { fetch, variables, now, signal }: SourceContext): ResolvedSource {
  const [, name = '', key = ''] = /^s3:\/\/([^/]+)\/(.*)$/s.exec(uri) ?? []
  const bucket = new S3Bucket({ name, settings: parseS3Variables(variables), fetch, now })
  return { request: async (headers) => bucket.openObject(key, headers, signal) }
}
