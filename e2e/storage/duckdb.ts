// Runs SQL in the real DuckDB, with its httpfs extension from conda-forge. It downloads no extensions.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { ensureCondaProgram } from './conda-program.ts'
import type { TestS3Server } from './s3-server.ts'

const TIMEOUT_MS = 120_000

/** Returns the rows of the last statement, which must be the only one that prints any. */
export async function queryDuckDb<Row>(
  { endpoint, caFile, variables }: Pick<TestS3Server, 'endpoint' | 'caFile' | 'variables'>,
  sql: string,
): Promise<Row[]> {
  const { host, protocol } = new URL(endpoint)
  const setUp = `
    SET autoinstall_known_extensions = false; LOAD httpfs; SET ca_cert_file = '${caFile}';
    SET s3_endpoint = '${host}'; SET s3_url_style = 'path'; SET s3_use_ssl = ${protocol === 'https:'};
    SET s3_access_key_id = '${variables.AWS_ACCESS_KEY_ID}';
    SET s3_secret_access_key = '${variables.AWS_SECRET_ACCESS_KEY}';`
  // Only DuckDB's makers can sign an extension, so conda-forge's build needs -unsigned, as in its own recipe.
  const flags = ['-unsigned', '-no-init', '-bail', '-json', '-c', setUp + sql]
  const options = {
    env: { PATH: process.env['PATH'], HOME: '/nonexistent' },
    timeout: TIMEOUT_MS,
    maxBuffer: 2 ** 26,
  }
  const { stdout } = await promisify(execFile)(await ensureCondaProgram('duckdb'), flags, options)
  return JSON.parse(stdout.trim() || '[]') as Row[]
}
