// What the test servers share: a child process that can be restarted, and its certificate.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { selfSignedCertificate, type TestCertificate } from '#federation/wire/testing/certificate.ts'

const START_TIMEOUT_MS = 100_000
const POLL_MS = 50
const MAX_LOG_LENGTH = 4000

export class ServerProcess {
  readonly #command: readonly [string, ...string[]]
  readonly #dir: string
  readonly #variables: Readonly<Record<string, string>>
  #child: ChildProcess | undefined

  constructor(
    command: readonly [string, ...string[]],
    dir: string,
    variables: Readonly<Record<string, string>> = {},
  ) {
    this.#command = command
    this.#variables = variables
    this.#dir = dir
  }

  /** The server gets no proxy and no credentials from the environment. */
  async launch(isReady: () => Promise<boolean>): Promise<void> {
    const [program, ...arguments_] = this.#command
    const env = { PATH: process.env['PATH'], HOME: this.#dir, TMPDIR: this.#dir, ...this.#variables }
    const child = spawn(program, arguments_, { cwd: this.#dir, env, stdio: ['ignore', 'ignore', 'pipe'] })
    this.#child = child
    let log = ''
    child.stderr.on('data', (chunk) => (log = (log + String(chunk)).slice(-MAX_LOG_LENGTH)))
    const deadline = AbortSignal.timeout(START_TIMEOUT_MS)
    while (!(await isReady().catch(() => false))) {
      if (child.exitCode !== null || deadline.aborted) {
        await this.kill()
        throw new Error(`${path.basename(program)} did not start:\n${log}`)
      }
      await setTimeout(POLL_MS)
    }
  }

  async kill(): Promise<void> {
    const child = this.#child
    if (child?.exitCode !== null || child.signalCode !== null) return
    child.kill('SIGKILL')
    await once(child, 'exit')
  }
}

export interface CertificateFiles extends TestCertificate {
  readonly caFile: string
  readonly certificateFile: string
  readonly keyFile: string
}

/** Also makes this process trust the certificate. A child process needs NODE_EXTRA_CA_CERTS=`caFile`. */
export async function writeTrustedCertificate(dir: string, address: string): Promise<CertificateFiles> {
  const pems = await selfSignedCertificate(address)
  const write = async (name: string, pem: string): Promise<string> => {
    await writeFile(path.join(dir, name), pem)
    return path.join(dir, name)
  }
  setDefaultCACertificates([...getCACertificates('default'), pems.authority])
  return {
    ...pems,
    caFile: await write('ca.pem', pems.authority),
    certificateFile: await write('certificate.pem', pems.certificate),
    keyFile: await write('key.pem', pems.key),
  }
}
