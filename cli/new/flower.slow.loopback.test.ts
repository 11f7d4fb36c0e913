// Follows the steps that `tributary new flower` prints, with the folder's own copy of tributary-fl instead of pip.
import { execFile } from 'node:child_process'
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { ensureClientsPython } from '#e2e/clients/python.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { writeExample } from './new.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

/** Adds a metric and two warnings, whose way from the app to the output crosses every program. */
const REPORTING = `
example = app
app = ClientApp()
app.evaluate()(example)

@app.train()
def train_and_report(message, context):
    reply = example(message, context)
    reply.content["more"] = MetricRecord({"epsilon": 7.25 * context.node_config["num-partitions"]})
    message.content["config"].get("server_round", 1)
    return reply
`

it('trains the Flower example to a useful accuracy', async () => {
  const python = await ensureClientsPython()
  const folder = mkdtempSync(join(tmpdir(), 'tributary-flower-'))
  await writeExample({ example: 'flower', folder, devices: ['a', 'b'], seed: 1 })
  appendFileSync(join(folder, 'client_app.py'), REPORTING)
  appendFileSync(join(folder, 'manifests/federated-round.yaml'), '        - { name: epsilon }\n')
  const env = { PATH: `${dirname(python)}:/usr/bin:/bin`, PYTHONPATH: join(folder, 'tributary-fl/src') }
  const run = new ProcessGroup([CLI_PROGRAM, 'run', '.', '--allow-trainer', '--out', 'out'], folder, env)
  onTestFinished(() => {
    run.killAll()
    rmSync(folder, { recursive: true })
  })
  expect(await run.ended, run.errors + run.output).toBe(0)
  expect(run.output).toMatch(/\n {2}accuracy +0\.[89]/)
  expect(run.output).toContain('training in round 5: epsilon 7.25')
  expect(run.output.match(/(?<=\n {2}warning: )\w+/g)).toEqual(['KeyNotSent'])
  expect(run.output).toContain('asked for keys that were not sent ("server_round")')
  const { stdout } = await promisify(execFile)(python, ['evaluate.py', 'out/flower.safetensors'], {
    cwd: folder,
  })
  expect(Number(/accuracy ([\d.]+)%/.exec(stdout)?.[1])).toBeGreaterThan(80)
})
