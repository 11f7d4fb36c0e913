// Runs a standalone kube-apiserver and etcd on loopback for reconciler tests; starts in seconds. There are no
// controllers, so no garbage collection, namespace finalization, role aggregation (view, edit, admin) or scheduling.
// ServiceAccount admission is disabled because it depends on a controller. Both servers exit with this process.
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { request } from 'node:https'
import path from 'node:path'
import type { CertificateAuthority, PemPair } from './certificates.ts'
import { apiServerCommand, etcdCommand, writeCredentials } from './control-plane.ts'
import { findFreePorts } from '#local/free-ports.ts'
import { kubeconfig } from './kubeconfig.ts'
import { stateFolder } from '#build/common/paths.ts'
import { BoundProcess } from './bound-process.ts'

/** Handle to etcd or kube-apiserver, for crash tests. */
export interface ServerProcess {
  readonly running: () => boolean
  kill(): Promise<void>
  /** Restarts the process with the same port and data, and waits until the API server is ready. */
  restart(): Promise<void>
}

export interface ApiServer {
  /** Path of the administrator's kubeconfig (group system:masters). */
  readonly kubeconfig: string
  readonly url: string
  readonly etcdUrl: string
  readonly host: string
  readonly port: number
  /** PEM-encoded CA certificate. */
  readonly ca: string
  /** The administrator's client certificate and key, PEM. */
  readonly admin: PemPair
  /** Returns the audit log: one JSON line per request, at level Metadata. */
  readAuditLog(): Promise<string>
  readonly folder: string
  readonly apiServer: ServerProcess
  readonly etcd: ServerProcess
  /** Writes a kubeconfig and returns its path. The user has only the permissions that RBAC grants. */
  kubeconfigFor(user: string, groups?: readonly string[]): Promise<string>
  stop(): Promise<void>
}

export interface ApiServerOptions {
  readonly extra?: readonly string[]
}

const MAX_ATTEMPTS = 3

export async function startApiServer(options: ApiServerOptions = {}): Promise<ApiServer> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await start(options)
    } catch (error) {
      // The most likely cause is that another process took one of the free ports before we bound it.
      if (attempt === MAX_ATTEMPTS) throw error
    }
  }
}

async function start(options: ApiServerOptions): Promise<ApiServer> {
  const parent = path.join(stateFolder, 'api-servers')
  await mkdir(parent, { recursive: true })
  await removeAbandoned(parent)
  const folder = await mkdtemp(path.join(parent, `${String(process.pid)}-`))
  const credentials = await writeCredentials(path.join(folder, 'credentials'), ['127.0.0.1'])
  const [port = 0, etcdPort = 0, peerPort = 0] = await findFreePorts(3)
  const programs = createPrograms(folder, { port, etcdPort, peerPort }, options.extra ?? [])
  const { certificate } = credentials.authority
  const ready = (): Promise<void> =>
    programs.apiServer.waitUntil(() => isReady(port, certificate, credentials.admin))
  const stop = async (): Promise<void> => {
    await programs.apiServer.kill()
    await programs.etcd.kill()
    await rm(folder, { recursive: true, force: true })
  }
  try {
    programs.etcd.start()
    programs.apiServer.start()
    await ready()
  } catch (error) {
    await stop()
    throw error
  }
  const url = `https://127.0.0.1:${String(port)}`
  const kubeconfigs = new Kubeconfigs(folder, url, credentials.authority)
  return {
    kubeconfig: await kubeconfigs.write('admin', credentials.admin),
    url,
    etcdUrl: `http://127.0.0.1:${String(etcdPort)}`,
    host: '127.0.0.1',
    port,
    ca: certificate,
    admin: credentials.admin,
    readAuditLog: async () => readFile(path.join(folder, 'audit.log'), 'utf8'),
    folder,
    apiServer: toServerProcess(programs.apiServer, ready),
    etcd: toServerProcess(programs.etcd, ready),
    kubeconfigFor: async (user, groups = []) =>
      kubeconfigs.write(user, await credentials.authority.user(user, groups)),
    stop,
  }
}

interface Ports {
  readonly port: number
  readonly etcdPort: number
  readonly peerPort: number
}

function createPrograms(
  folder: string,
  ports: Ports,
  extra: readonly string[],
): { readonly etcd: BoundProcess; readonly apiServer: BoundProcess } {
  const etcdUrl = `http://127.0.0.1:${String(ports.etcdPort)}`
  const etcd = etcdCommand({
    dataFolder: path.join(folder, 'etcd'),
    clientUrl: etcdUrl,
    peerUrl: `http://127.0.0.1:${String(ports.peerPort)}`,
  })
  const apiServer = apiServerCommand({
    address: '127.0.0.1',
    port: ports.port,
    etcdUrl,
    serviceRange: '10.0.0.0/24',
    credentialsFolder: path.join(folder, 'credentials'),
    auditLog: path.join(folder, 'audit.log'),
    extra: ['--authorization-mode=RBAC', '--disable-admission-plugins=ServiceAccount', ...extra],
  })
  return {
    etcd: new BoundProcess(etcd, path.join(folder, 'etcd.log')),
    apiServer: new BoundProcess(apiServer, path.join(folder, 'kube-apiserver.log')),
  }
}

/** Removes server directories left behind by killed test processes. */
async function removeAbandoned(parent: string): Promise<void> {
  for (const folder of await readdir(parent)) {
    const owner = Number.parseInt(folder, 10)
    const alive = await stat(`/proc/${String(owner)}`).catch(() => undefined)
    if (alive === undefined) await rm(path.join(parent, folder), { recursive: true, force: true })
  }
}

class Kubeconfigs {
  readonly #folder: string
  readonly #server: string
  readonly #authority: CertificateAuthority
  #written = 0

  constructor(folder: string, server: string, authority: CertificateAuthority) {
    this.#folder = folder
    this.#server = server
    this.#authority = authority
  }

  async write(user: string, credentials: PemPair): Promise<string> {
    this.#written += 1
    const file = path.join(this.#folder, `kubeconfig-${String(this.#written)}`)
    const content = kubeconfig({
      cluster: 'api-server',
      server: this.#server,
      certificateAuthority: this.#authority.certificate,
      user,
      credentials,
    })
    await writeFile(file, content, { mode: 0o600 })
    return file
  }
}

function toServerProcess(program: BoundProcess, ready: () => Promise<void>): ServerProcess {
  return {
    running: () => program.running,
    kill: () => program.kill(),
    restart: async () => {
      await program.kill()
      program.start()
      await ready()
    },
  }
}

async function isReady(port: number, ca: string, admin: PemPair): Promise<boolean> {
  return new Promise((resolve) => {
    const get = request(
      {
        host: '127.0.0.1',
        port,
        path: '/readyz',
        ca,
        cert: admin.certificate,
        key: admin.key,
        timeout: 2000,
        agent: false,
      },
      (response) => {
        response.resume()
        resolve(response.statusCode === 200)
      },
    )
    get.on('timeout', () => get.destroy())
    get.on('error', () => {
      resolve(false)
    })
    get.end()
  })
}
