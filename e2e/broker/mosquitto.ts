// Runs a real MQTT broker on 127.0.0.1 that tests can kill and restart on the same port.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { run } from '#build/common/run.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { ensureUnpackedPackage } from '#build/common/unpack-package.ts'

export interface BrokerOptions {
  readonly user?: { readonly name: string; readonly password: string }
  /** PEM-encoded. If clientAuthority is set, clients must present a certificate. */
  readonly tls?: { readonly certificate: string; readonly key: string; readonly clientAuthority?: string }
  /** Port of a second listener, for WebSockets. If set, `tls` and `settings` apply to that listener. */
  readonly webSocketPort?: number
  /** Extra lines for mosquitto.conf. */
  readonly settings?: readonly string[]
}

export class Mosquitto {
  readonly port: number
  readonly #dir: string
  readonly #program: string
  readonly #environment: Record<string, string>
  #process: ChildProcess | undefined

  private constructor(port: number, folder: string, files: string, libraries: string) {
    this.port = port
    this.#dir = folder
    this.#program = path.join(files, 'usr/sbin/mosquitto')
    this.#environment = { LD_LIBRARY_PATH: libraries }
  }

  static async start(options: BrokerOptions = {}): Promise<Mosquitto> {
    const files = await ensureUnpackedPackage('mosquitto')
    const libraries = path.join(files, 'usr/lib')
    const [architecture = ''] = (await readdir(libraries)).filter((name) => name.includes('linux'))
    const folder = await mkdtemp(path.join(tmpdir(), 'broker-'))
    const port = await findStablePort()
    const broker = new Mosquitto(port, folder, files, path.join(libraries, architecture))
    await broker.#configure(options, path.join(files, 'usr/bin/mosquitto_passwd'))
    await broker.launch()
    return broker
  }

  async launch(): Promise<void> {
    const child = spawn(this.#program, ['-c', path.join(this.#dir, 'conf')], {
      env: this.#environment,
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    this.#process = child
    const output: string[] = []
    for await (const line of createInterface(child.stderr)) {
      output.push(line)
      if (line.endsWith(' running')) break
    }
    if (child.exitCode !== null) throw new Error(`mosquitto exited: ${output.join('; ')}`)
    child.stderr.resume()
  }

  async kill(): Promise<void> {
    const child = this.#process
    if (child?.exitCode !== null || child.signalCode !== null) return
    child.kill('SIGKILL')
    await once(child, 'exit')
  }

  async remove(): Promise<void> {
    await this.kill()
    await rm(this.#dir, { recursive: true })
  }

  async #configure(
    { user, tls, webSocketPort, settings = [] }: BrokerOptions,
    passwords: string,
  ): Promise<void> {
    const lines = [`listener ${this.port} 127.0.0.1`, `allow_anonymous ${user === undefined}`]
    if (webSocketPort !== undefined)
      lines.push(`listener ${webSocketPort} 127.0.0.1`, 'protocol websockets', 'socket_domain ipv4')
    lines.push(...settings)
    // As root, mosquitto would switch to the `mosquitto` user, which exists only if the package is installed.
    if (process.getuid?.() === 0) lines.push('user root')
    const write = async (key: string, text: string) => {
      const file = path.join(this.#dir, key)
      await writeFile(file, text, { mode: 0o600 })
      lines.push(`${key} ${file}`)
      return file
    }
    if (user) {
      const file = await write('password_file', '')
      await run(passwords, ['-b', file, user.name, user.password], { environment: this.#environment })
    }
    if (tls) {
      await write('certfile', tls.certificate)
      await write('keyfile', tls.key)
    }
    if (tls?.clientAuthority !== undefined) {
      await write('cafile', tls.clientAuthority)
      lines.push('require_certificate true')
    }
    await writeFile(path.join(this.#dir, 'conf'), `${lines.join('\n')}\n`)
  }
}
