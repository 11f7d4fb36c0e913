// Runs a real S3 server, SeaweedFS, which checks signatures and supports conditional writes. Its telemetry is off.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { AwsClient } from 'aws4fetch'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { ensureCondaProgram } from './conda-program.ts'
import { type CertificateFiles, ServerProcess, writeTrustedCertificate } from './server-process.ts'

const USER = { accessKey: 'tester', secretKey: 's3-password' }
const IDENTITIES = [
  { name: 'tester', credentials: [USER], actions: ['Admin', 'Read', 'Write', 'List'] },
  { name: 'anonymous', actions: ['Read:public'] },
]

export interface S3ServerOptions {
  /** True by default. */
  readonly tls?: boolean
  /** The IPv4 address of the S3 port; 127.0.0.1 by default. The server's other ports are always on loopback. */
  readonly address?: string
}

/** It has the buckets `models` and `public`. Anonymous users may read `public`. */
export interface TestS3Server {
  readonly endpoint: string
  /** This process already trusts the CA. Child processes need NODE_EXTRA_CA_CERTS. */
  readonly caFile: string
  /** The user's keys and the endpoint, as the keys of a Secret or as environment variables. */
  readonly variables: Readonly<
    Record<'AWS_ACCESS_KEY_ID' | 'AWS_SECRET_ACCESS_KEY' | 'AWS_ENDPOINT_URL', string>
  >
  /** Sends a request as the user, without the product's client. `object` is BUCKET/KEY, URL-encoded. */
  request(object: string, init?: RequestInit): Promise<Response>
  put(object: string, body: Uint8Array): Promise<void>
  kill(): Promise<void>
  launch(): Promise<void>
  remove(): Promise<void>
}

export async function startS3Server(options: S3ServerOptions = {}): Promise<TestS3Server> {
  const { tls = true, address = '127.0.0.1' } = options
  const program = await ensureCondaProgram('weed')
  const dir = await mkdtemp(path.join(tmpdir(), 's3-'))
  const port = await findStablePort()
  const endpoint = `${tls ? 'https' : 'http'}://${address}:${port}`
  const files = await writeTrustedCertificate(dir, address)
  await writeFile(path.join(dir, 'identities.json'), JSON.stringify({ identities: IDENTITIES }))
  const flags = await buildFlags(dir, { address, port }, tls ? files : undefined)
  const server = new ServerProcess([program, 'server', ...flags], dir)
  const keys = { accessKeyId: USER.accessKey, secretAccessKey: USER.secretKey }
  const client = new AwsClient({ ...keys, service: 's3', region: 'us-east-1', retries: 0 })
  const request = async (object: string, init?: RequestInit) => client.fetch(`${endpoint}/${object}`, init)
  const put = async (object: string, body: Uint8Array): Promise<void> => {
    const response = await request(object, { method: 'PUT', body })
    if (!response.ok) throw new Error(`PUT ${object}: ${response.status} ${await response.text()}`)
  }
  const launch = async () =>
    server.launch(async () => {
      for (const bucket of ['models', 'public']) await request(bucket, { method: 'PUT' })
      await put('models/.ready', Buffer.from('ready'))
      return true
    })
  await launch()
  const variables = { AWS_ACCESS_KEY_ID: USER.accessKey, AWS_SECRET_ACCESS_KEY: USER.secretKey }
  return {
    endpoint,
    caFile: files.caFile,
    request,
    put,
    launch,
    variables: { ...variables, AWS_ENDPOINT_URL: endpoint },
    kill: async () => server.kill(),
    remove: async () => {
      await server.kill()
      await rm(dir, { recursive: true })
      for (const socket of listSockets(flags)) await rm(socket, { force: true })
    },
  }
}

async function buildFlags(
  dir: string,
  { address, port }: { address: string; port: number },
  tls: CertificateFiles | undefined,
): Promise<string[]> {
  const flags: Record<string, string | number | boolean> = {
    dir,
    ip: '127.0.0.1',
    'ip.bind': '127.0.0.1',
    'master.telemetry': false,
    'master.volumeSizeLimitMB': 1024,
    'volume.max': 100,
    'volume.minFreeSpace': '100MiB',
    'master.electionTimeout': '100ms',
    'master.heartbeatInterval': '20ms',
    s3: true,
    's3.ip.bind': address,
    's3.port': port,
    's3.port.iceberg': 0,
    's3.config': path.join(dir, 'identities.json'),
    's3.localSocket': path.join(dir, 's3.sock'),
    'filer.localSocket': path.join(dir, 'filer.sock'),
    ...(tls && { 's3.cert.file': tls.certificateFile, 's3.key.file': tls.keyFile }),
  }
  const internal = ['master', 'volume', 'filer'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`])
  for (const name of [...internal, 's3.port.grpc']) flags[name] = await findStablePort()
  return Object.entries(flags).map(([name, value]) => `-${name}=${String(value)}`)
}

/** SeaweedFS creates a socket in /tmp for each gRPC port, whatever TMPDIR says. */
function listSockets(flags: readonly string[]): string[] {
  return flags.flatMap((flag) => {
    const [, part, port] = /^-(\w+)\.port\.grpc=(\d+)$/.exec(flag) ?? []
    return part && port ? `/tmp/seaweedfs-${part}-grpc-${port}.sock` : []
  })
}
