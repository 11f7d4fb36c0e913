/* Trains the city's models with `tributary run`, from the example's manifests and its MQTT messages. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { stringify } from 'yaml'

import { buildNodes, NODES } from '../../examples/city/nodes.ts'
import { generateHistory } from '../../examples/city/messages.ts'
import { storeMessages } from '../../examples/city/testing/store-messages.ts'
import { getExampleDir } from '../../examples/prepared.ts'

const CLI = join(import.meta.dirname, '../../cli/main.ts')
/** Fixed, because the time decides which windows are used. */
const END_MS = Date.UTC(2026, 0, 1)
const TIMEOUT_MS = 600_000

/** Returns the directory with the trained models. */
export function trainModels(folder: string): string {
  const example = getExampleDir('city')
  mkdirSync(folder, { recursive: true })
  cpSync(join(example, 'manifests'), join(folder, 'manifests'), { recursive: true })
  const nodes = buildNodes(NODES).map((node) => stringify(node))
  writeFileSync(join(folder, 'manifests/nodes.yaml'), nodes.join('---\n'))
  for (const file of ['congestion.onnx', 'incidents.onnx'])
    copyFileSync(join(example, file), join(folder, file))
  const messages = [...generateHistory(NODES, END_MS)]
  for (const node of NODES)
    storeMessages(messages, { node, folder: join(folder, 'data', node), nowMs: END_MS })
  const out = join(folder, 'out')
  execFileSync(process.execPath, [CLI, 'run', folder, '--out', out, '--skip-alone'], {
    stdio: ['ignore', process.stderr, process.stderr],
    timeout: TIMEOUT_MS,
  })
  return out
}
