// A complete trainer without libraries: linear regression on a CSV file of numbers, with the label in the last column.
// The model has one float32 tensor, `weight`. The local state counts the node's accepted updates.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

type Files = Record<'parameters' | 'output' | 'outputState', string> & { state?: string }
type Task = Files & { id: string; kind: string; learningRate?: number; epochs?: number }
const { TRIBUTARY_TRAINER: folder = '', TRIBUTARY_DATA: data = '' } = process.env

async function call(path: string, body?: object): Promise<string> {
  const options = { socketPath: `${folder}/socket`, path, method: body ? 'POST' : 'GET' }
  for (;;) {
    const response = await new Promise<IncomingMessage | undefined>((resolve) => {
      const sent = request(options, resolve).on('error', () => resolve(undefined))
      sent.end(JSON.stringify(body))
    })
    const answer = response && (await text(response).catch(() => undefined))
    if (answer !== undefined && response?.statusCode !== 503) return answer
    await sleep(200)
  }
}

function run({ kind, learningRate = 0.01, epochs = 1, ...files }: Task): object {
  const lines = readFileSync(data, 'utf8').trim().split('\n')
  const rows = lines.map((line) => line.split(',').map(Number))
  // With a single tensor, the data follow the header, and the result can reuse that header.
  const file = Uint8Array.from(readFileSync(`${folder}/${files.parameters}`))
  const weight = new Float32Array(file.buffer, 8 + new DataView(file.buffer).getUint32(0, true))
  const getError = (row: number[]) => weight.reduce((y, w, i) => y + w * (row[i] ?? 0), -(row.at(-1) ?? 0))
  const updates = files.state ? Number(readFileSync(`${folder}/${files.state}`, 'utf8')) : 0
  if (kind === 'train') {
    for (const row of Array.from({ length: epochs }, () => rows).flat()) {
      const error = getError(row)
      weight.set(weight.map((w, i) => w - learningRate * error * (row[i] ?? 0)))
    }
    writeFileSync(`${folder}/${files.output}`, file)
    writeFileSync(`${folder}/${files.outputState}`, String(updates + 1))
  }
  const loss = rows.reduce((sum, row) => sum + getError(row) ** 2, 0) / rows.length
  return { samples: rows.length, steps: epochs * rows.length, metrics: { loss, updates } }
}

for (;;) {
  const answer = await call('/v1/task')
  if (answer === '') continue
  const task = JSON.parse(answer) as Task
  const result = existsSync(data) ? run(task) : { error: 'DataUnreadable' }
  console.log(task.kind, await call(`/v1/tasks/${task.id}/result`, result))
}
