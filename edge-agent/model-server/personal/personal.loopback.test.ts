// Tests personalized serving in a real server. Each version multiplies by its number; personal parameters replace it.
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { encodePersonalFile, type PersonalParameters } from '#edge-agent/state-dir/personal-file.ts'
import { ENTRY } from '#edge-agent/testing/edge-process.ts'
import { KEYS, publish } from '#edge-agent/testing/published-models.ts'
import { blobFile } from '#federation/wire/blob-files.ts'

import { refreshPersonalModels, tidyPersonalParameters } from '../install/personal-refresh.ts'
import type { ServerContext } from '../install/shadow-models.ts'
import { withServer } from '../lifecycle.ts'
import { syncOnce } from '../sync-server.ts'

const MODEL = { namespace: 'city', name: 'traffic' }
const DAY_MS = 86_400_000
const { signal } = new AbortController()

let stateFolder: string
let signings: number
beforeEach(async () => {
  stateFolder = await mkdtemp(join(tmpdir(), 'personal-'))
  signings = 0
})
afterEach(async () => {
  await rm(stateFolder, { recursive: true })
})

const getDir = (campaign = 'first') => join(stateFolder, 'personal', 'city', 'traffic', campaign)

/** `name` is <round>-<previous round>. */
async function handOver(
  name: string,
  factor: number,
  changes: Partial<PersonalParameters> = {},
  dir = getDir(),
) {
  const parameters = { modelUid: 'uid', campaign: 'first', round: parseInt(name), adapted: [] }
  const values = { tensors: [{ name: 'f', shape: [1] }], values: Float32Array.of(factor) }
  await mkdir(dir, { recursive: true })
  await writeFile(join(dir, `${name}.personal`), encodePersonalFile({ ...parameters, ...values, ...changes }))
}

class Agent {
  readonly #context: ServerContext
  readonly #port: number

  constructor(context: ServerContext, port: number) {
    this.#context = context
    this.#port = port
  }

  async install(version: number, round: number, campaign = 'first'): Promise<void> {
    const created = new Date(++signings * 1000).toISOString()
    const { wanted, manifest, envelope, model } = publish({
      version,
      signed: { uid: 'uid', campaign, round, created },
    })
    await writeFile(blobFile(this.#context.downloadFolder, wanted.manifest), envelope)
    await writeFile(blobFile(this.#context.downloadFolder, manifest.model), model)
    const { complete } = await syncOnce(this.#context, { models: [wanted], failures: [] }, signal)
    expect(complete).toBe(true)
    expect(this.report).toMatchObject({ version, digest: manifest.model.digest, failureReason: '' })
  }

  async removeModel(): Promise<void> {
    await syncOnce(this.#context, { models: [], failures: [] }, signal)
  }

  /** Runs the periodic tasks now. */
  async maintain(nowMs = Date.now()): Promise<void> {
    const { personal, passes } = this.#context
    if (!personal) throw new Error('the server has no personal models')
    await passes.run(async () => {
      await refreshPersonalModels({ ...this.#context, personal })
      await tidyPersonalParameters({ ...this.#context, personal }, () => nowMs)
    })
  }

  get report() {
    return this.#context.catalog.report()[0]
  }

  getFolder(): string {
    return this.#context.store.folder(MODEL)
  }

  async getFactor(): Promise<number | undefined> {
    const body = JSON.stringify({ inputs: [{ name: 'x', shape: [1, 3], datatype: 'FP32', data: [1, 1, 1] }] })
    const response = await fetch(`http://127.0.0.1:${this.#port}/v2/models/traffic/infer`, {
      method: 'POST',
      body,
    })
    return ((await response.json()) as { outputs: { data: number[] }[] }).outputs[0]?.data[0]
  }
}

async function withAgent(work: (agent: Agent) => Promise<void>): Promise<void> {
  let port = 0
  const options = {
    stateFolder,
    host: '127.0.0.1',
    port: 0,
    keys: [KEYS.publicKey],
    threadEntry: ENTRY,
    signal,
    softwareVersion: 'test',
    log: pino({ level: 'silent' }),
    onListening: (each: number) => (port = each),
  }
  await withServer(options, async (context) => await work(new Agent(context, port)))
}

describe('an agent with personal parameters', () => {
  it("serves those of the version's round, keeps the signed file, and restores both without the handover", async () => {
    await handOver('2-0', 20)
    await handOver('5-2', 50)
    await withAgent(async (agent) => {
      await agent.install(2, 4)
      expect(await agent.getFactor()).toBe(20)
      expect(agent.report?.details?.personal).toEqual({ round: 2, reason: '', message: '' })
      await agent.maintain()
      const stored = (await readdir(agent.getFolder())).find((name) => name.startsWith('2-')) ?? ''
      const file = await readFile(join(agent.getFolder(), stored, 'model.onnx'))
      expect(file).toEqual(Buffer.from(publish({ version: 2 }).model))
    })
    await rm(join(stateFolder, 'personal'), { recursive: true })
    await withAgent(async (agent) => expect(await agent.getFactor()).toBe(20))
  })

  it('serves the global model until they arrive, and ignores those of other campaigns', async () => {
    await handOver('1-0', 90, { campaign: 'other' }, getDir('other'))
    await withAgent(async (agent) => {
      await agent.install(2, 4)
      expect([await agent.getFactor(), agent.report?.details?.personal]).toEqual([2, undefined])
      await handOver('3-0', 30)
      await expect.poll(async () => await agent.getFactor()).toBe(30)
      await handOver('4-3', NaN)
      await agent.maintain()
      expect([await agent.getFactor(), agent.report?.details?.personal?.round]).toEqual([30, 3])
    })
  })

  it('returns to them after a rollback, and deletes them with their version or model', async () => {
    await handOver('1-0', 20)
    await withAgent(async (agent) => {
      await agent.install(2, 1)
      await agent.maintain()
      await agent.install(3, 1, 'second')
      expect(await agent.getFactor()).toBe(3)
      await rm(join(getDir(), '1-0.personal'))
      await agent.install(2, 1)
      expect(await agent.getFactor()).toBe(20)

      await handOver('9-8', 90)
      await handOver('1-0', 10, { campaign: 'waiting' }, getDir('waiting'))
      for (const version of [3, 4]) await agent.install(version, version, 'second')
      await agent.maintain()
      const listFiles = async () =>
        (await readdir(stateFolder, { recursive: true })).filter((name) => name.endsWith('.personal'))
      expect(await listFiles()).toEqual(['personal/city/traffic/waiting/1-0.personal'])
      await agent.maintain(Date.now() + 31 * DAY_MS)
      expect(await readdir(getDir(''))).toEqual([])
      await handOver('1-0', 10)
      await agent.removeModel()
      expect(await listFiles()).toEqual([])
    })
  })

  it.each<{ name: string; write: () => Promise<void>; says: string }>([
    {
      name: 'belong to another model',
      write: () => handOver('4-0', 9, { modelUid: 'other' }),
      says: 'ParametersMismatch: they are for model UID other, expected uid',
    },
    {
      name: 'are bound to another digest',
      write: () => handOver('4-0', 9, { versionDigest: 'sha256:0' }),
      says: 'ParametersMismatch: they are for version digest sha256:0',
    },
    {
      name: 'have another shape',
      write: () => handOver('4-0', 9, { tensors: [{ name: 'f', shape: [1, 1] }] }),
      says: 'ParametersMismatch: the version has no float32 tensor "f" of shape [1, 1]',
    },
    {
      name: 'are too large',
      write: () => handOver('4-0', 9, { values: new Float32Array(2 ** 21) }),
      says: 'ParametersUnreadable: the file has',
    },
    {
      name: 'are a symbolic link',
      write: async () => {
        await handOver('4-0', 9, {}, getDir('other'))
        await mkdir(getDir())
        await symlink(join(getDir('other'), '4-0.personal'), join(getDir(), '4-0.personal'))
      },
      says: 'ParametersUnreadable: ELOOP',
    },
    {
      name: "were deleted for the version's round",
      write: async () => {
        await handOver('1-0', 9)
        await handOver('7-6', 9)
      },
      says: 'ParametersExpired: the version is from round 4',
    },
  ])('serves the global model and reports why if they $name', async ({ write, says }) => {
    await write()
    await withAgent(async (agent) => {
      await agent.install(2, 4)
      await agent.maintain()
      const { round, reason, message } = agent.report?.details?.personal ?? {}
      expect([await agent.getFactor(), round]).toEqual([2, 0])
      expect(`${reason}: ${message}`).toContain(says)
    })
  })
})
