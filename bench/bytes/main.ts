// Compares update sizes with NVFlare's quantizers and download sizes with zstd, on real training runs. Also measures
// the accuracy lost to quantization.
// node bench/bytes/main.ts [--models CNN,2NN] [--seeds 5] [--out FILE]
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { constants, zstdCompressSync } from 'node:zlib'

import { encodeUpdate, openUpdate, getQuantization } from '#federation/codecs/codec.ts'
import type { UploadCodec } from '#federation/codecs/configuration.ts'
import type { Layout } from '#federation/codecs/layout.ts'
import { applyParameterDelta, encodeParameterDelta } from '#federation/codecs/deltas/lossless-delta.ts'
import { applyQuantizedDelta, encodeQuantizedDelta } from '#federation/codecs/deltas/quantized-delta.ts'
import { decodeAll } from '#federation/codecs/reader.ts'
import { bytesSource } from '#federation/codecs/source.ts'

import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { formatRow, report, type Row, row } from '#build/report/rows.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { load, type TrainingSettings, train, type TrainingResult } from './federation.ts'

const MODELS = [
  { name: 'CNN', file: 'cnn.onnx', rounds: 6, learningRate: 0.05 },
  { name: '2NN', file: '2nn.onnx', rounds: 8, learningRate: 0.1 },
]
const ACCURACY_ROUNDS = 20
const RANK = 16
const REPETITIONS = 5
const CODECS: UploadCodec[] = [
  { type: 'Float32' },
  { type: 'Float16' },
  { type: 'Int8', rank: RANK },
  { type: 'Int8', rank: 0 },
  { type: 'Int4', rank: RANK },
  { type: 'TopK', fraction: 0.01 },
  { type: 'SparseTernary', fraction: 0.01 },
]
/** Pairs each codec with the NVFlare quantizer of the same bit width. */
const PEER_CODECS = [
  { type: 'Int8', peer: 'blockwise8' },
  { type: 'Int4', peer: 'normfloat4' },
] as const

/** Lossy settings whose effect on accuracy is measured. */
const LOSSY: readonly { name: string; changes: Pick<TrainingSettings, 'codec' | 'download'> }[] = [
  { name: 'Int8 with error feedback', changes: { codec: { type: 'Int8', rank: RANK } } },
  { name: 'merged parameters rounded by Int4', changes: { download: 'Int4' } },
]

const { values: options } = parseArgs({
  options: {
    models: { type: 'string', default: 'CNN,2NN' },
    seeds: { type: 'string', default: '5' },
    out: { type: 'string' },
  },
})
const PEER = new URL('peer.py', import.meta.url).pathname
const python = await getBenchmarkPython(await readRequirements(new URL('requirements.txt', import.meta.url)))
const dir = mkdtempSync(join(tmpdir(), 'tributary-bench-bytes-'))
const rows: Row[] = []
const versions: Record<string, string> = {}
try {
  execFileSync(python, [PEER, 'export', dir], { stdio: ['ignore', 'ignore', 'inherit'] })
  const selected = options.models.split(',')
  for (const { name, file, rounds, learningRate } of MODELS.filter((model) =>
    selected.includes(model.name),
  )) {
    const federation = await load(join(dir, file))
    const trained = await train(federation, { rounds, learningRate, seed: 1 })
    const where = `${name}, round ${rounds}`
    console.table(await measureCodecs(trained.update, federation.layout))
    rows.push(
      ...(await measureUploads(where, trained, federation)),
      ...(await measureDownloads(where, trained, federation.layout)),
    )
    await federation.trainer.close()
    process.stdout.write(`${rows.map(formatRow).join('\n')}\n`)
  }
  rows.push(...(await measureAccuracyLoss(join(dir, '2nn.onnx'), Number(options.seeds))))
} finally {
  rmSync(dir, { recursive: true, force: true })
}
report({ rows, versions })

async function measureUploads(
  where: string,
  { update }: TrainingResult,
  { layout, shapes }: { layout: Layout; shapes: readonly (readonly number[])[] },
): Promise<Row[]> {
  const file = join(dir, 'update.f32')
  writeFileSync(file, new Uint8Array(update.buffer, update.byteOffset, update.byteLength))
  const found: Row[] = []
  for (const { type, peer } of PEER_CODECS) {
    const theirs = runNvflare(file, shapes, peer)
    const codec: UploadCodec = { type, rank: RANK }
    const encoded = encodeUpdate(update, layout, codec, 1)
    const error = relativeError(await decode(encoded, layout, codec), update)
    const isComparable = error <= theirs.error
    found.push(
      row({
        name: `upload size, ${type} against NVFlare ${peer}, ${where}`,
        value: isComparable ? theirs.bytes / encoded.length : null,
        goal: 2,
        note:
          `${encoded.length} bytes at relative error ${error.toFixed(4)} against ${theirs.bytes} bytes at ${theirs.error.toFixed(4)}` +
          (isComparable ? '' : '; the error is higher, so the bytes cannot be compared'),
      }),
    )
  }
  return found
}

function runNvflare(
  file: string,
  shapes: readonly (readonly number[])[],
  type: string,
): { bytes: number; error: number } {
  const output = execFileSync(python, [PEER, 'quantize', file, JSON.stringify(shapes), type], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const line = output.split('\n').find((each) => each.startsWith('RESULT '))
  if (!line) throw new Error(`peer.py quantize ${type} printed no result`)
  const result = JSON.parse(line.slice('RESULT '.length)) as { bytes: number; error: number; version: string }
  versions['nvflare'] = result.version
  return result
}

async function measureDownloads(
  where: string,
  { base, next }: TrainingResult,
  layout: Layout,
): Promise<Row[]> {
  const zstd = zstdWithDictionary(base, next)
  const lossless = encodeParameterDelta(base, next, layout)
  assertBitIdentical(await applyParameterDelta(base, bytesSource(lossless), layout), next)
  const quantization = getQuantization('Int4', RANK)
  const { published, delta } = await encodeQuantizedDelta({ base, next, layout, quantization, seed: 1 })
  assertBitIdentical(await applyQuantizedDelta(base, bytesSource(delta), layout), published)
  const against = `against zstd -19 (previous version as dictionary), ${where}`
  const same = base.reduce((count, value, i) => count + (value === next[i] ? 1 : 0), 0) / base.length
  const raw = `float32 ${4 * layout.length}; ${(100 * same).toFixed(0)} % of the values did not change, which zstd finds too`
  return [
    row({
      name: `download size, lossless delta, ${against}`,
      value: zstd / lossless.length,
      goal: 1.5,
      note: `${lossless.length} bytes, zstd ${zstd}, ${raw}`,
    }),
    row({
      name: `download size, published Int4 delta, ${against}`,
      value: zstd / delta.length,
      goal: 15,
      note: `${delta.length} bytes, zstd ${zstd}, ${raw}`,
    }),
  ]
}

/** Compressed size, equivalent to `zstd -19 --patch-from`. */
function zstdWithDictionary(base: Float32Array, next: Float32Array): number {
  const params = {
    [constants.ZSTD_c_compressionLevel]: 19,
    [constants.ZSTD_c_windowLog]: 25,
    [constants.ZSTD_c_enableLongDistanceMatching]: 1,
  }
  return zstdCompressSync(toBytes(next), { params, dictionary: toBytes(base) }).length
}

async function measureAccuracyLoss(file: string, seeds: number): Promise<Row[]> {
  const federation = await load(file)
  const lost = LOSSY.map((): number[] => [])
  for (let seed = 1; seed <= seeds; seed++) {
    const settings = { rounds: ACCURACY_ROUNDS, learningRate: 0.1, seed }
    const exact = (await train(federation, settings)).accuracy.at(-1) ?? NaN
    for (const [index, { name, changes }] of LOSSY.entries()) {
      const rounded = (await train(federation, { ...settings, ...changes })).accuracy.at(-1) ?? NaN
      lost[index]?.push(100 * (exact - rounded))
      process.stdout.write(`seed ${seed}: float32 ${exact}, ${name} ${rounded}\n`)
    }
  }
  await federation.trainer.close()
  return LOSSY.map(({ name }, index) => {
    const points = lost[index] ?? []
    return row({
      name: `accuracy lost by ${name} against float32, same seed, 2NN, ${ACCURACY_ROUNDS} rounds, mean of ${seeds} seeds`,
      value: points.reduce((sum, each) => sum + each, 0) / points.length,
      unit: 'points',
      goal: 0,
      direction: 'atMost',
      note: `by seed: ${points.map((each) => each.toFixed(1)).join(', ')}; one of 1,000 test digits is 0.1`,
    })
  })
}

async function measureCodecs(
  update: Float32Array,
  layout: Layout,
): Promise<Record<string, string | number>[]> {
  const table: Record<string, string | number>[] = []
  const gigabytes = (4 * update.length) / 1e9
  for (const codec of CODECS) {
    let encoded = new Uint8Array(0)
    let values = update
    const encoding = await measureCpuSeconds(
      () => void (encoded = new Uint8Array(encodeUpdate(update, layout, codec, 1))),
    )
    const decoding = await measureCpuSeconds(async () => void (values = await decode(encoded, layout, codec)))
    table.push({
      codec: JSON.stringify(codec),
      bytes: encoded.length,
      'bits per value': ((8 * encoded.length) / update.length).toFixed(2),
      'relative error': relativeError(values, update).toPrecision(3),
      'encoding, CPU s/GB': (encoding / gigabytes).toFixed(1),
      'decoding, CPU s/GB': (decoding / gigabytes).toFixed(1),
    })
  }
  return table
}

/** Takes the minimum of several runs, because background load can only add time. */
async function measureCpuSeconds(work: () => void | Promise<void>): Promise<number> {
  let best = Infinity
  for (let repetition = 0; repetition < REPETITIONS; repetition++) {
    const before = process.cpuUsage()
    await work()
    const { user, system } = process.cpuUsage(before)
    best = Math.min(best, (user + system) / 1e6)
  }
  return best
}

async function decode(
  bytes: Uint8Array,
  layout: Layout,
  codec: UploadCodec,
): Promise<Float32Array<ArrayBuffer>> {
  return decodeAll(await openUpdate(bytesSource(bytes), layout, codec))
}

function assertBitIdentical(got: Float32Array, want: Float32Array): void {
  if (!Buffer.from(toBytes(got)).equals(toBytes(want)))
    throw new Error("decoded parameters are not bit-identical to the hub's")
}

function relativeError(got: Float32Array, want: Float32Array): number {
  let error = 0
  let norm = 0
  for (let i = 0; i < want.length; i++) {
    error += ((got[i] as number) - (want[i] as number)) ** 2
    norm += (want[i] as number) ** 2
  }
  return Math.sqrt(error / norm)
}
