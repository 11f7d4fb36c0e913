// Entry point of `make publish`. Builds the release, unless --from names a directory that holds one.
import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { parseArgs } from 'node:util'
import { getErrorMessage } from '#util/errors.ts'
import { checkoutFolder } from '../../common/paths.ts'
import { createProgress } from '../../common/progress.ts'
import { buildRelease } from '../release.ts'
import { parseRegistry, publishRelease } from './publish.ts'

const text = { type: 'string', default: '' } as const
const { values } = parseArgs({ options: { registry: text, 'plain-http': text, 'ca-file': text, from: text } })
const { registry, 'plain-http': plain, 'ca-file': caFile, from } = values
const progress = createProgress()

try {
  // Check the arguments before a build that takes minutes.
  parseRegistry(registry)
  if (!['', '0', '1'].includes(plain)) throw new Error(`PLAIN_HTTP is "${plain}": expected 0 or 1`)
  if (caFile !== '') await trust(caFile)
  const release = from === '' ? path.join(checkoutFolder, 'dist', 'release') : from
  if (from === '') await buildRelease(release, progress)
  const options = { release, registry, plainHttp: plain === '1', environment: process.env, progress }
  for (const { reference, isNew } of await publishRelease(options))
    process.stdout.write(`${reference} ${isNew ? 'pushed' : 'unchanged'}\n`)
} catch (error) {
  process.stderr.write(`${getErrorMessage(error)}\n`)
  process.exitCode = 1
}

async function trust(file: string): Promise<void> {
  try {
    const pem = await readFile(file, 'utf8')
    new X509Certificate(pem)
    const certificates = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
    setDefaultCACertificates([...getCACertificates('default'), ...certificates])
  } catch (cause) {
    throw new Error(`CA_FILE is "${file}": expected a file of PEM certificates (${getErrorMessage(cause)})`, {
      cause,
    })
  }
}
