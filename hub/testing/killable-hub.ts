// Runs a hub as a child process that a test can kill abruptly and restart on the same volume and port.
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KillableProcess } from '#federation/coordinator/testing/killable-process.ts'
import type { TokenKeys } from '#federation/wire/generated/tributary.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import type { Endpoint } from './clients.ts'
import type { HubProcessSettings } from './hub-process.ts'

export interface KillableHubOptions {
  /** Modules to load before any hub code. */
  readonly preloads?: readonly URL[]
  /** The hub accepts tokens signed with these keys, in addition to the fake tokens. */
  readonly tokenKeys?: TokenKeys
  /** Speed of the hub's clock relative to real time. */
  readonly clockSpeed?: number
}

export class KillableHub extends KillableProcess {
  readonly directory: string
  readonly #settings: HubProcessSettings

  private constructor(settings: HubProcessSettings, preloads: readonly URL[]) {
    super({ entry: new URL('./hub-process.ts', import.meta.url), preloads })
    this.directory = settings.directory
    this.#settings = settings
  }

  static async create(model: Uint8Array, options: KillableHubOptions = {}): Promise<KillableHub> {
    const { preloads = [], tokenKeys, clockSpeed: speed = 1 } = options
    const root = await mkdtemp(join(tmpdir(), 'tributary-mortal-'))
    const modelFile = join(root, 'model')
    await writeFile(modelFile, model)
    const signingKey = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
    const certificate = await testCertificate()
    const directory = join(root, 'volume')
    const port = await findStablePort()
    const time = { sinceMs: Date.now(), speed }
    const settings = { directory, port, certificate, signingKey, modelFile, tokenKeys, time }
    const hub = new KillableHub(settings, preloads)
    await hub.start()
    return hub
  }

  get endpoint(): Endpoint {
    const { port, certificate } = this.#settings
    return { port, authority: certificate.authority }
  }

  async start(): Promise<void> {
    await this.launch(this.#settings, Number)
  }

  async remove(): Promise<void> {
    await this.kill()
    await rm(join(this.directory, '..'), { recursive: true, force: true })
  }
}
