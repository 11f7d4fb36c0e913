// Sends files to real sessions through the HTTP handlers, without a socket.
import { crc32, gzipSync } from 'node:zlib'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { encodeJpeg, encodePng, encodeWav } from '#data-readers/media/encode.ts'

import { colorModel, drawPixels, levelModel, maskModel, plainPng } from '../../testing/media-models.ts'
import { scalingModel } from '../../testing/published-models.ts'
import { ServedModels } from '../../testing/served-models.ts'

const served = new ServedModels()
const RED = plainPng('red')
const BLUE = plainPng('blue')
const GREEN_JPEG = await encodeJpeg(drawPixels(8, 8, () => 1))
const CURL = { 'Content-Type': 'application/x-www-form-urlencoded' }

beforeAll(async () => {
  await served.add('colors', colorModel({ resize: 4, mean: [0.5], std: [0.5] }))
  await served.add('mask', maskModel())
  await served.add('level', levelModel())
  await served.add('table', scalingModel(2))
})
afterAll(async () => await served.close())

interface Sent {
  readonly body: Uint8Array | string | FormData
  readonly headers?: Record<string, string>
  readonly query?: string
}

async function send(model: string, { query = '', ...init }: Sent) {
  const response = await served.app.request(`/v2/models/${model}/infer${query}`, {
    method: 'POST',
    ...init,
  })
  const body = (await response.json()) as {
    id: string
    error?: string
    outputs: { name: string; data: unknown[] }[]
  }
  return { status: response.status, warning: response.headers.get('Warning'), ...body }
}

const outputs = [{ name: 'predict' }]

function asJson(data: unknown[], shape = [data.length]): Sent {
  return { body: JSON.stringify({ inputs: [{ name: 'x', datatype: 'BYTES', shape, data }], outputs }) }
}

function asBinary(files: Buffer[], shape = [files.length], drop = 0): Sent {
  const prefixed = Buffer.concat(
    files.flatMap((file) => [Buffer.from(Uint32Array.of(file.length).buffer), file]),
  )
  const bytes = prefixed.subarray(0, prefixed.length - drop)
  const parameters = { binary_data_size: bytes.length }
  const json = JSON.stringify({ inputs: [{ name: 'x', datatype: 'BYTES', shape, parameters }], outputs })
  const headers = { 'Inference-Header-Content-Length': String(json.length) }
  return { body: Buffer.concat([Buffer.from(json), bytes]), headers }
}

function asForm(...files: Buffer[]): Sent {
  const body = new FormData()
  for (const file of files) body.append('file', new Blob([new Uint8Array(file)]), 'a.png')
  return { body }
}

/** A form whose parts have no file names. */
function asFields(fields: Record<string, Buffer | string>): Sent {
  const parts = Object.entries(fields).flatMap(([name, content]) =>
    [`--b\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n`, content, '\r\n'].map((each) =>
      Buffer.from(each),
    ),
  )
  const headers = { 'Content-Type': 'multipart/form-data; boundary=b' }
  return { body: Buffer.concat([...parts, Buffer.from('--b--')]), headers }
}

/** A PNG whose header claims this size, without the pixels. */
function claimSize(side: number): Buffer {
  const file = Buffer.from(RED)
  for (const at of [16, 20]) file.writeUInt32BE(side, at)
  file.writeUInt32BE(crc32(file.subarray(12, 29)), 29)
  return file
}

describe('images', () => {
  it.each<Sent & { name: string; want: string[] }>([
    { name: "a JPEG with curl's content type", body: GREEN_JPEG, headers: CURL, want: ['green'] },
    {
      name: 'a PNG that claims to be a JPEG',
      body: RED,
      headers: { 'Content-Type': 'image/jpeg' },
      want: ['red'],
    },
    {
      name: 'a compressed file',
      body: gzipSync(RED),
      headers: { 'Content-Encoding': 'gzip' },
      want: ['red'],
    },
    {
      name: 'a raw request',
      body: BLUE,
      headers: { 'Inference-Header-Content-Length': '0' },
      want: ['blue'],
    },
    { name: 'a form', ...asForm(BLUE, GREEN_JPEG), want: ['blue', 'green'] },
    { name: 'a binary tensor', ...asBinary([RED, GREEN_JPEG, BLUE]), want: ['red', 'green', 'blue'] },
    { name: 'a binary column', ...asBinary([RED, BLUE], [2, 1]), want: ['red', 'blue'] },
    { name: 'base64 in a binary tensor', ...asBinary([Buffer.from(RED.toString('base64'))]), want: ['red'] },
    {
      name: 'base64',
      ...asJson([RED.toString('base64'), BLUE.toString('base64url')]),
      want: ['red', 'blue'],
    },
    { name: 'base64 in an object', ...asJson([{ b64: RED.toString('base64') }]), want: ['red'] },
    {
      name: 'a data URI',
      ...asJson([[`data:image/png;base64,${RED.toString('base64')}`]], [1, 1]),
      want: ['red'],
    },
  ])('classifies $name', async ({ want, ...sent }) => {
    expect((await send('colors', sent)).outputs[0]).toMatchObject({ name: 'predict', data: want })
  })

  it("crops and normalizes as the version's description says", async () => {
    const body = encodePng(drawPixels(12, 4, (column) => (column >= 4 && column < 8 ? 2 : 0)))
    expect((await send('colors', { body })).outputs).toMatchObject([
      { name: 'predict', data: ['blue'] },
      { name: 'y', data: [-1, -1, 1] },
    ])
  })

  it('still takes raw pixels as a tensor', async () => {
    const data = new Array<number>(48).fill(0).fill(255, 16, 32)
    const body = JSON.stringify({ inputs: [{ name: 'x', datatype: 'FP32', shape: [1, 3, 4, 4], data }] })
    expect((await send('colors', { body })).outputs).toMatchObject([{ name: 'y', data: [-1, 1, -1] }])
  })

  it('takes the ID and the outputs from the query, and scores feedback', async () => {
    const answer = await send('colors', { ...asForm(RED, BLUE), query: '?id=a%201&outputs=predict&top=3' })
    expect(answer).toMatchObject({ id: 'a 1', outputs, warning: expect.stringContaining('query') as string })
    const label = { name: 'predict', shape: [2], datatype: 'BYTES', data: ['red', 'green'] }
    const { body } = await served.post('colors', { id: 'a 1', outputs: [label] }, 'feedback')
    expect(body).toMatchObject({ bad: 1, total: 2 })
  })

  it('describes the files in the metadata', async () => {
    const getInput = async (model: string) =>
      ((await (await served.app.request(`/v2/models/${model}`)).json()) as { inputs: unknown[] }).inputs[0]
    expect(await getInput('colors')).toMatchObject({
      datatype: 'FP32',
      parameters: {
        content_types: ['image/jpeg', 'image/png', 'image/webp', 'image/tiff', 'image/bmp'],
        image: { height: 4, width: 4, resize: 4 },
        max_pixels: 52_000_000,
      },
    })
    expect(await getInput('level')).toMatchObject({
      parameters: { content_types: ['audio/wav', 'audio/flac', 'audio/mpeg'], max_seconds: 60 },
    })
    expect(await getInput('table')).not.toHaveProperty('parameters')
  })
})

it.each<Sent & { name: string; model?: string; status: number; text: string }>([
  { name: 'text', body: 'hello', status: 400, text: 'input x: not a JPEG, PNG, WebP, TIFF or BMP file' },
  {
    name: 'a file mangled by curl -d',
    body: RED.subarray(0, 4),
    headers: CURL,
    status: 400,
    text: '--data-binary',
  },
  {
    name: 'half a file',
    ...asForm(RED, RED.subarray(0, 50)),
    status: 400,
    text: 'file 1: truncated or corrupt PNG',
  },
  { name: 'a GIF', body: 'GIF89a....', status: 415, text: 'GIF is not supported' },
  { name: 'a recording', body: encodeWav(new Float32Array(4), 100), status: 415, text: 'WAV is audio' },
  { name: 'too many pixels', body: claimSize(8000), status: 413, text: 'more than 52000000 pixels' },
  { name: 'too many files', ...asJson([], [257]), status: 413, text: 'more than 256 files' },
  { name: 'no files', ...asJson([]), status: 400, text: '0 files given' },
  {
    name: 'fewer files than the shape',
    ...asBinary([RED], [2]),
    status: 400,
    text: '1 files given, 2 expected',
  },
  { name: 'a shape of pixels', ...asBinary([RED], [1, 3, 4, 4]), status: 400, text: '[files] expected' },
  {
    name: 'a cut element',
    ...asBinary([RED], [1], 1),
    status: 400,
    text: 'element 0 is not a 4-byte length',
  },
  { name: 'a path for base64', ...asJson(['a.png']), status: 400, text: 'element 0 is not base64' },
  { name: 'an unknown output', body: RED, query: '?outputs=z', status: 400, text: 'output z is not' },
  {
    name: 'a text field, but not a file without a name',
    ...asFields({ image: RED, threshold: '0.5' }),
    status: 400,
    text: 'form field "threshold" is text, not a file',
  },
  {
    name: 'an unfinished form',
    body: '--b\r\n\r\nabc',
    headers: { 'Content-Type': 'multipart/form-data; boundary=b' },
    status: 400,
    text: 'last boundary is missing',
  },
  {
    name: 'an image for a table model',
    model: 'table',
    body: RED,
    status: 400,
    text: 'spec.inputs[0].image',
  },
  {
    name: 'a long recording',
    model: 'level',
    body: encodeWav(new Float32Array(6100), 100),
    status: 413,
    text: 'lasts 61.0 s',
  },
])('rejects $name with $status', async ({ model = 'colors', status, text, ...sent }) => {
  expect(await send(model, sent)).toMatchObject({ status, error: expect.stringContaining(text) as string })
})

it.each([
  { samples: 100, mean: 0.5, isCut: false },
  { samples: 50, mean: 0.25, isCut: false },
  { samples: 300, mean: 0.5, isCut: true },
])('fits a recording of $samples samples, and warns if it is cut', async ({ samples, mean, isCut }) => {
  const answer = await send('level', { body: encodeWav(new Float32Array(samples).fill(0.5), 100) })
  expect(answer.outputs).toMatchObject([{ name: 'y', data: [expect.closeTo(mean, 3) as number] }])
  expect(answer.warning?.includes('only its start') ?? false).toBe(isCut)
})

describe('masks', () => {
  const image = encodePng(drawPixels(2, 2, (column, row) => column + row))
  const score = async (data: number[]) => {
    await send('mask', { ...asForm(image, image), query: '?id=m' })
    const label = { name: 'predict', shape: [data.length], datatype: 'INT32', data }
    return (await served.post('mask', { id: 'm', outputs: [label] }, 'feedback')).body
  }

  it('predicts a class index for each pixel', async () => {
    expect((await send('mask', { body: image })).outputs).toEqual([
      { name: 'predict', datatype: 'INT32', shape: [1, 2, 2], data: [0, 1, 1, 2] },
    ])
  })

  it.each([
    { name: 'counts each image once', data: [0, 1, 1, 2, 2, 2, 2, 2], want: { bad: 1, total: 2 } },
    { name: 'skips ignored pixels', data: [0, 1, 1, 2, 255, 1, 255, 2], want: { bad: 0, total: 2 } },
    {
      name: 'rejects another size',
      data: [0, 1],
      want: { error: expect.stringContaining('expected 8') as string },
    },
    {
      name: 'rejects an unknown class',
      data: [0, 1, 1, 3, 0, 0, 0, 0],
      want: { error: expect.stringContaining('element 3') as string },
    },
  ])('scores feedback: $name', async ({ data, want }) => {
    expect(await score(data)).toMatchObject(want)
  })
})
