// Admits a model from Hugging Face over a connection that keeps breaking. Usage: node e2e/faults/sources/main.ts [--out FILE]
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import { report, row } from '#build/report/rows.ts'
import { createFetch, type Fetch } from '#federation/storage/http/client.ts'
import { type ModelState, ModelState_Phase } from '#federation/wire/generated/tributary.ts'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import { DownloadDirectory } from '#hub/models/download-directory.ts'
import { createRemoteSource } from '#hub/models/remote-source.ts'
import { applyModel, getModel } from '#hub/testing/control.ts'
import { operatorToken } from '#hub/testing/fakes.ts'
import { modelPlan, Scenario } from '#hub/testing/scenario.ts'

const STORAGE_URI = 'hf://Xenova/all-MiniLM-L6-v2/onnx/model.onnx'
const BYTES_PER_CONNECTION = 20_000_000
const TIMEOUT_MS = 10 * 60_000
const POLL_MS = 200

const traffic = { bytes: 0, cuts: 0 }

async function* cut(body: Readable): AsyncIterable<Buffer> {
  const start = traffic.bytes
  for await (const chunk of body as AsyncIterable<Buffer>) {
    traffic.bytes += chunk.length
    yield chunk
    if (traffic.bytes - start < BYTES_PER_CONNECTION) continue
    traffic.cuts += 1
    throw new Error('injected connection reset')
  }
}

const breakingFetch: Fetch = async (url, request) => {
  const response = await createFetch(process.env)(url, request)
  if (request.method !== 'GET' || response.status >= 300) return response
  return { ...response, body: Readable.from(cut(response.body), { highWaterMark: 0 }) }
}

async function admit({ clients: { control } }: Scenario): Promise<ModelState> {
  const plan = modelPlan({ storageUri: STORAGE_URI, servingNodes: [] })
  const deadline = AbortSignal.timeout(TIMEOUT_MS)
  let state = await applyModel(control, plan, operatorToken)
  while (
    state.phase !== ModelState_Phase.READY &&
    state.phase !== ModelState_Phase.REFUSED &&
    !deadline.aborted
  ) {
    await setTimeout(POLL_MS)
    state = await getModel(control, { uid: plan.uid }, operatorToken)
  }
  return state
}

await using directory = await mkdtempDisposable(join(tmpdir(), 'tributary-sources-'))
const scenario = await Scenario.start({
  compiler: startModelCompiler({ folder: directory.path }),
  modelSource: createRemoteSource({
    directory: await DownloadDirectory.open(join(directory.path, 'downloads')),
    readSecret: async () => Promise.resolve({ HF_ENDPOINT: btoa(process.env['HF_ENDPOINT'] ?? '') }),
    fetch: breakingFetch,
    allowedSources: ['*'],
    now: () => Date.now(),
  }),
})
try {
  const { phase, message, versions } = await admit(scenario)
  const [version] = versions
  report({
    rows: [
      row({
        name: 'models admitted from Hugging Face',
        value: Number(phase === ModelState_Phase.READY),
        goal: 1,
        unit: 'models',
        note: version?.origin?.uri ?? message,
      }),
      row({
        name: 'bytes downloaded twice',
        value: traffic.bytes - (version?.size ?? 0),
        goal: 1_000_000,
        unit: 'bytes',
        direction: 'atMost',
        note: `${traffic.bytes} bytes in all, with ${traffic.cuts} broken connections`,
      }),
    ],
  })
} finally {
  await scenario.stop()
}
