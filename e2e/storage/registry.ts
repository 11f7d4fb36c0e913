// Runs a real OCI registry, Debian's build of Distribution, that tests can kill and restart on the same port.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { run } from '#build/common/run.ts'
import { ensureUnpackedPackage } from '#build/common/unpack-package.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { ensureCondaProgram } from './conda-program.ts'
import { ServerProcess, writeTrustedCertificate } from './server-process.ts'
import { startTokenServer } from './token-server.ts'

export const REGISTRY_USER = { username: 'tester', password: 'registry-password' }
/** The registry accepts only bcrypt, which Node.js lacks. */
const PASSWORD_HASH = '$2b$04$tributarytestsaltsaltecLWRJemLqNTzUyAaCAsbsfLI0VFiTa6'
const LOGIN = Buffer.from(`${REGISTRY_USER.username}:${REGISTRY_USER.password}`).toString('base64')

export interface RegistryOptions {
  /** `password` by default. With `token`, anonymous users may pull the repositories under public/. */
  readonly auth?: 'password' | 'token' | 'none'
  /** True by default. */
  readonly tls?: boolean
  /** The IPv4 address to listen on; 127.0.0.1 by default. */
  readonly address?: string
}

export interface TestRegistry {
  /** With the port. */
  readonly host: string
  readonly origin: string
  /** This process already trusts the CA. Child processes need NODE_EXTRA_CA_CERTS or SSL_CERT_FILE. */
  readonly caFile: string
  /** The text of a Docker config with the user. Without TLS, its entry starts with http://. */
  readonly dockerConfig: string
  /** A directory with that text as config.json, for DOCKER_CONFIG. */
  readonly dockerConfigDir: string
  /** Runs oras as the user, and returns its output. */
  oras(arguments_: readonly string[], cwd: string): Promise<string>
  /** Runs `garbage-collect --delete-untagged` while the registry is down. */
  collectGarbage(): Promise<void>
  kill(): Promise<void>
  launch(): Promise<void>
  remove(): Promise<void>
}

export async function startRegistry(options: RegistryOptions = {}): Promise<TestRegistry> {
  const { auth = 'password', tls = true, address = '127.0.0.1' } = options
  const program = path.join(await ensureUnpackedPackage('docker-registry'), 'usr/bin/docker-registry')
  const dir = await mkdtemp(path.join(tmpdir(), 'registry-'))
  const host = `${address}:${await findStablePort()}`
  const origin = `${tls ? 'https' : 'http'}://${host}`
  const files = await writeTrustedCertificate(dir, address)
  const user = { dir, address, authorization: `Basic ${LOGIN}` }
  const tokens = auth === 'token' ? await startTokenServer(user, files) : undefined
  const settings = await writeSettings(dir, {
    http: { addr: host, ...(tls && { tls: { certificate: files.certificateFile, key: files.keyFile } }) },
    ...(auth === 'password' && { auth: { htpasswd: { realm: 'test', path: path.join(dir, 'htpasswd') } } }),
    ...(tokens && { auth: { token: tokens.settings } }),
  })
  const auths = { [tls ? host : origin]: { auth: LOGIN }, ...(tokens && { [tokens.origin]: {} }) }
  const dockerConfig = JSON.stringify({ auths })
  await writeFile(path.join(dir, 'config.json'), dockerConfig)
  const server = new ServerProcess([program, 'serve', settings], dir)
  const launch = async () => server.launch(async () => (await fetch(origin, { method: 'HEAD' })).ok)
  await launch()
  const orasFlags = [
    ...['--registry-config', path.join(dir, 'config.json')],
    ...(tls ? ['--ca-file', files.caFile] : ['--plain-http']),
  ]
  return {
    host,
    origin,
    caFile: files.caFile,
    dockerConfig,
    dockerConfigDir: dir,
    launch,
    oras: async (arguments_, cwd) =>
      run(await ensureCondaProgram('oras'), [...arguments_, ...orasFlags], { cwd }),
    collectGarbage: async () => {
      await server.kill()
      await run(program, ['garbage-collect', '--delete-untagged', settings])
      await launch()
    },
    kill: async () => server.kill(),
    remove: async () => {
      tokens?.server.close().closeAllConnections()
      await server.kill()
      await rm(dir, { recursive: true })
    },
  }
}

async function writeSettings(dir: string, settings: object): Promise<string> {
  const file = path.join(dir, 'settings.yml')
  const storage = { filesystem: { rootdirectory: path.join(dir, 'data') }, delete: { enabled: true } }
  await writeFile(path.join(dir, 'htpasswd'), `${REGISTRY_USER.username}:${PASSWORD_HASH}\n`)
  await writeFile(file, JSON.stringify({ version: 0.1, storage, ...settings }))
  return file
}
