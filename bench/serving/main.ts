/*
 * Compares the agent's CPU time per request with FastAPI's, KServe's and bare ONNX Runtime's, all on one thread and with
 * the same model files. The systems take turns, and each figure is the median of the turns' ratios.
 * node bench/serving/main.ts [--out FILE]
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { type Row, report, row } from '#build/report/rows.ts'
import { createPreprocessor } from '#data-readers/media/media.ts'
import { getBenchmarkPython, readPins, readRequirements } from '#e2e/clients/python-venv.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { InferenceSession, Tensor } from '#training/onnx/onnx-runtime.ts'

import { denseModel, residualNetwork } from '../models.ts'
import { cpuSeconds } from '../processes.ts'
import { median } from '../statistics.ts'
import { compareCommands, GAUGE } from './commands.ts'
import { binaryRequest, drawJpeg, fetchScores, type InferenceRequest, jsonRequest, send } from './requests.ts'
import { saveModels, type Server, startAgent, startKServe, startService, waitForModels } from './servers.ts'
import { compareThroughput, trainModels } from './throughput.ts'

const REQUIREMENTS = new URL('requirements.txt', import.meta.url)
const COLUMNS = 90
const TURNS = 11
/** A turn takes about a second, which the 10 ms ticks of /proc measure to 1 %. */
const TABLE_REQUESTS = 1000
const IMAGE_REQUESTS = 20
/** V8 compiles its fastest code only after thousands of calls. */
const WARM_UP_REQUESTS = 6000

/** One way to compute a prediction. */
interface Contender {
  readonly run: () => Promise<unknown>
  readonly getScores: () => Promise<readonly number[]>
  readonly cpuSeconds: () => number
}
type Contenders = Readonly<Record<'ours' | 'kserve' | 'bare', Contender>>
type Turn = Record<keyof Contenders, number>

const listNames = (prefix: string, length: number) =>
  Array.from({ length }, (_, index) => `${prefix}${index}`)
const IMAGE = { resize: 256, crop: 224, mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] }
const TABLE = { columns: listNames('c', COLUMNS).map((name) => ({ name })), classes: listNames('k', 3) }
const MODELS = {
  table: applyDataSettings(denseModel([COLUMNS, 64, 32, 3], 1), JSON.stringify(TABLE)),
  resnet: applyDataSettings(
    residualNetwork(1),
    JSON.stringify({ image: IMAGE, classes: listNames('k', 1000) }),
  ),
}

const python = await getBenchmarkPython(await readRequirements(REQUIREMENTS))
const folder = mkdtempSync(join(tmpdir(), 'tributary-serving-'))
const servers: Server[] = []
try {
  const models = { ...MODELS, ...(await trainModels(folder)), gauge: GAUGE }
  saveModels(folder, models)
  const agent = await startAgent(folder, models)
  servers.push(agent)
  const kserve = startKServe(folder, python, await findStablePort())
  const plain = startService(folder, python, 'plain', await findStablePort())
  const uvloop = startService(folder, python, 'uvloop', await findStablePort())
  servers.push(kserve, plain, uvloop)
  for (const server of servers) await waitForModels(server, models)
  const rows = [
    ...(await compareThroughput({ agent, plain, uvloop })),
    await compareCommands(folder, agent, python),
    ...(await compareTable(agent, kserve)),
    ...(await compareImage(agent, kserve)),
  ]
  report({ rows, versions: await readPins(REQUIREMENTS, ['fastapi', 'kserve', 'onnxruntime']) })
} finally {
  for (const server of servers) await server.stop()
  rmSync(folder, { recursive: true })
}

async function compareTable(agent: Server, kserve: Server): Promise<Row[]> {
  const values = Float32Array.from({ length: COLUMNS }, (_, column) => Math.sin(column))
  const bare = await runBare(MODELS.table, [1, COLUMNS], async () => await Promise.resolve(values))
  const requests = {
    binary: binaryRequest('table', values),
    JSON: jsonRequest('table', { shape: [1, COLUMNS], datatype: 'FP32', data: [...values] }),
  }
  for (let sent = 0; sent < WARM_UP_REQUESTS; sent += 2)
    for (const request of Object.values(requests)) await send(agent.port, request)
  const rows: Row[] = []
  for (const [form, request] of Object.entries(requests)) {
    const turns = await takeTurns(
      { ours: ask(agent, request), kserve: ask(kserve, request), bare },
      TABLE_REQUESTS,
    )
    rows.push(toRow(`CPU time of a ${form} request to a table model, against KServe`, turns, 'kserve', 0.5))
  }
  return rows
}

async function compareImage(agent: Server, kserve: Server): Promise<Row[]> {
  const file = await drawJpeg(500, 375)
  const preprocessor = createPreprocessor(descriptionIn(MODELS.resnet) ?? {})
  const bare = await runBare(MODELS.resnet, [1, 3, 224, 224], async () => {
    const values = new Float32Array(preprocessor.values)
    preprocessor.toInput((await preprocessor.decode(file)).record, values)
    return values
  })
  const contenders = {
    ours: ask(agent, { model: 'resnet', headers: { 'content-type': 'image/jpeg' }, body: file }),
    kserve: ask(
      kserve,
      jsonRequest('resnet', { shape: [1], datatype: 'BYTES', data: [file.toString('base64')] }),
    ),
    bare,
  }
  const turns = await takeTurns(contenders, IMAGE_REQUESTS)
  const name = 'CPU time of a JPEG request to ResNet-18, against decoding plus bare ONNX Runtime'
  return [toRow(name, turns, 'bare', 1.15)]
}

function ask({ pid, port }: Server, request: InferenceRequest): Contender {
  return {
    run: async () => await send(port, request),
    getScores: async () => await fetchScores(port, request),
    cpuSeconds: () => cpuSeconds([pid]),
  }
}

/** Runs in this process, with ONNX Runtime's defaults except for its threads. */
async function runBare(
  model: Uint8Array,
  shape: number[],
  getInput: () => Promise<Float32Array>,
): Promise<Contender> {
  const session = await InferenceSession.create(model, { intraOpNumThreads: 1, interOpNumThreads: 1 })
  const run = async () => await session.run({ x: new Tensor(await getInput(), shape) })
  return {
    run,
    getScores: async () => Array.from(Object.values(await run())[0]?.data as Float32Array),
    cpuSeconds: () => {
      const { user, system } = process.cpuUsage()
      return (user + system) / 1e6
    },
  }
}

/** Returns milliseconds of CPU time per request. A first turn warms up, and is dropped. */
async function takeTurns(contenders: Contenders, requests: number): Promise<Turn[]> {
  await assertSameScores(contenders)
  const measure = async (contender: Contender) => {
    const before = contender.cpuSeconds()
    for (let sent = 0; sent < requests; sent++) await contender.run()
    return (1000 * (contender.cpuSeconds() - before)) / requests
  }
  const { ours, kserve, bare } = contenders
  const turns: Turn[] = []
  for (let turn = 0; turn <= TURNS; turn++)
    turns.push({ ours: await measure(ours), bare: await measure(bare), kserve: await measure(kserve) })
  return turns.slice(1)
}

async function assertSameScores({ bare, ...others }: Contenders): Promise<void> {
  const expected = await bare.getScores()
  for (const [name, contender] of Object.entries(others)) {
    const scores = await contender.getScores()
    if (!expected.every((score, index) => Math.abs(score - (scores[index] ?? NaN)) < 1e-4))
      throw new Error(`${name} and bare ONNX Runtime returned different scores`)
  }
}

function toRow(name: string, turns: readonly Turn[], against: keyof Turn, goal: number): Row {
  const format = (system: keyof Turn) => `${median(turns.map((turn) => turn[system])).toPrecision(3)} ms`
  const other = against === 'bare' ? `KServe ${format('kserve')}` : `without a server ${format('bare')}`
  const value = median(turns.map((turn) => turn.ours / turn[against]))
  return row({
    name,
    value,
    goal,
    direction: 'atMost',
    note: `${format('ours')} against ${format(against)}; ${other}`,
  })
}
