// A container trainer for tests. It moves the tensor `mean` halfway to the number in its data file, and leaves a child
// process behind, as a data loader would.
import { spawn } from 'node:child_process'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { decodeSafetensors, encodeSafetensors } from '#util/safetensors/file.ts'

interface Task {
  id: string
  kind: 'train' | 'evaluate'
  parameters: string
  output: string
  config: { mode?: 'hang' | 'fail' }
}

const { TRIBUTARY_TRAINER: shared = '', TRIBUTARY_DATA: data = '', TRIBUTARY_DATA_FILES: files } = process.env
const target = Number(readFileSync(join(data, files ?? ''), 'utf8'))
const child = spawn('sleep', ['600'], { stdio: 'ignore' })
const mode = (statSync(dirname(shared)).mode & 0o777).toString(8)
const seen = {
  pids: [process.pid, child.pid],
  cwd: process.cwd(),
  own: process.env['OWN'],
  data,
  shared,
  mode,
}
process.stdout.write(`${JSON.stringify(seen)}\n`)

async function call(path: string, body?: object): Promise<string> {
  const options = { socketPath: join(shared, 'socket'), path, method: body ? 'POST' : 'GET' }
  return await new Promise((resolve) => {
    request(options, (response) => {
      resolve(
        text(response).then(
          (answer) => (response.statusCode === 200 ? answer : ''),
          () => '',
        ),
      )
    })
      .on('error', () => {
        resolve(setTimeout(50, ''))
      })
      .end(body && JSON.stringify(body))
  })
}

function work({ kind, parameters, output, config }: Task): object {
  if (config.mode === 'fail') {
    process.stdout.write('the labels are missing\n')
    return { error: 'DataUnreadable' }
  }
  const { tensors } = decodeSafetensors(readFileSync(join(shared, parameters)))
  const mean = Buffer.from(tensors[0]?.data ?? []).readFloatLE()
  if (kind === 'train') {
    const trained = new Uint8Array(Float32Array.of((mean + target) / 2).buffer)
    writeFileSync(join(shared, output), encodeSafetensors(tensors.map((one) => ({ ...one, data: trained }))))
  }
  return {
    samples: 20,
    metrics: { loss: (mean - target) ** 2, distance: Math.abs(mean - target), secret: 7 },
  }
}

for (;;) {
  const answer = await call('/v1/task')
  if (answer === '') continue
  const task = JSON.parse(answer) as Task
  if (task.config.mode === 'hang') await setTimeout(600_000)
  await call(`/v1/tasks/${task.id}/result`, work(task))
}
