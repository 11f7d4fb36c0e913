// `tributary new`: writes an example campaign folder with manifests, the model and each device's data.
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { stringify } from 'yaml'
import { BOUNDS } from '#federation/privacy/settings.ts'
import { sumBy } from '#util/sum.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { buildNodes, NODES } from '../../examples/city/nodes.ts'
import { prepare as prepareDetection } from '../../examples/detection/scenes.ts'
import { prepare as prepareDigits } from '../../examples/digits/samples.ts'
import { prepare as prepareLights } from '../../examples/lights/frames.ts'
import { prepare as prepareMachines } from '../../examples/machines/logs.ts'
import { getExampleDir, getUnit, type Prepare, type PreparedData } from '../../examples/prepared.ts'
import { CITY_FILES, PYTHON_PACKAGE_FILES, TRAINER_FILES } from '../../examples/shipped-files.ts'
import { prepare as prepareSirens } from '../../examples/sirens/clips.ts'
import { prepare as prepareTraffic } from '../../examples/traffic/samples.ts'
import { SCHEMA_COMMENT, writeEditorSchema } from './editor-schema.ts'
import { CITY, DEVICES, type Example, TRAINER_EXAMPLES } from './examples.ts'

const PREPARE: Readonly<Record<Example, Prepare>> = {
  detection: prepareDetection,
  digits: prepareDigits,
  flower: prepareDigits,
  lights: prepareLights,
  machines: prepareMachines,
  privacy: prepareDigits,
  sirens: prepareSirens,
  traffic: prepareTraffic,
}

export interface NewRequest {
  readonly example: Example
  readonly folder: string
  readonly devices: readonly string[]
  readonly seed: number
}

export async function createFolder(
  example: Example | typeof CITY,
  folder: string,
  devices: string[],
): Promise<void> {
  let contents: string
  if (example === CITY) {
    // The city has its own default names.
    const nodes = writeCity(folder, devices === DEVICES ? undefined : devices)
    contents = `manifests for ${nodes} nodes, two models and an application`
  } else {
    const { nodes, test } = await writeExample({ example, folder, devices, seed: 1 })
    const rows = sumBy(nodes.values(), (file) => file.rows)
    contents = `manifests, a model, and ${rows} ${getUnit(test)} on ${nodes.size} devices`
  }
  const { minValue } = BOUNDS.minMembers
  if (example === 'privacy' && devices.length < (minValue ?? 0))
    process.stderr.write(
      `warning: the campaign cannot start, because secure aggregation needs at least ${minValue} nodes; name more in --devices\n`,
    )
  process.stdout.write(`${folder}: ${contents}. ${formatNextSteps(example, folder)}\n`)
}

function formatNextSteps(example: Example | typeof CITY, folder: string): string {
  if (example === CITY) return `Next: tributary run ${formatCommand([folder])} --allow-programs`
  if (!TRAINER_EXAMPLES.includes(example)) return `Next: tributary run ${formatCommand([folder])}`
  const commands = [
    formatCommand(['cd', folder]),
    // The detector's ONNX Runtime has no build for Python 3.15.
    `${example === 'detection' ? 'python3.14' : 'python3'} -m venv .venv && . .venv/bin/activate`,
    'pip install -r requirements.txt',
    'tributary run . --allow-trainer --out out',
  ]
  return ['Next:', ...commands].join('\n  ')
}

/** Rejects before writing anything if the directory is not empty. */
export async function writeExample({ example, folder, devices, seed }: NewRequest): Promise<PreparedData> {
  checkEmpty(folder)
  const prepared = await PREPARE[example]({ nodes: devices, outDir: join(folder, 'data'), seed })
  renameSync(prepared.test.path, join(folder, basename(prepared.test.path)))
  writeManifests(example, folder, devices.length)
  copyFiles(['model.{onnx,safetensors}', 'kustomization.yaml'], getExampleDir(example), folder)
  if (TRAINER_EXAMPLES.includes(example)) writeTrainer(example, folder)
  return prepared
}

/** Returns the number of nodes. Throws before writing anything if the directory is not empty or a name is invalid. */
export function writeCity(folder: string, devices: readonly string[] = NODES): number {
  checkEmpty(folder)
  // Kubernetes reads YAML 1.1, in which a name such as `no` needs quotes.
  const nodes = buildNodes(devices).map((node) => stringify(node, { version: '1.1' }))
  writeManifests(CITY, folder, nodes.length)
  const note = '# The nodes of a local run. Delete this file before you apply the manifests to a cluster.\n'
  writeFileSync(join(folder, 'manifests', 'nodes.yaml'), note + nodes.join('---\n'))
  copyFiles(CITY_FILES, getExampleDir(CITY), folder)
  // Without it, a package.json in a parent directory could declare the application to be CommonJS.
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }\n')
  return nodes.length
}

function checkEmpty(folder: string): void {
  if (existsSync(folder) && readdirSync(folder).length > 0)
    throw new Error(`${folder} is not empty; pass another folder after the example name`)
}

/** The folder gets its own copy of tributary-fl, because an image can be built only from files in its context. */
function writeTrainer(example: Example, folder: string): void {
  copyFiles(TRAINER_FILES, getExampleDir(example), folder)
  copyFiles(PYTHON_PACKAGE_FILES, getExampleDir('../python'), join(folder, 'tributary-fl'))
  writeFileSync(join(folder, '.dockerignore'), ['.venv', 'data', 'out', 'test', 'test.csv', ''].join('\n'))
}

function copyFiles(globs: readonly string[], from: string, to: string): void {
  for (const file of globSync(globs, { cwd: from })) cpSync(join(from, file), join(to, file))
}

function writeManifests(example: string, folder: string, nodes: number): void {
  const from = join(getExampleDir(example), 'manifests')
  mkdirSync(join(folder, 'manifests'), { recursive: true })
  for (const name of readdirSync(from)) {
    const text = readFileSync(join(from, name), 'utf8')
      // Comments in the manifests mention the model's path, so rewrite that path for the new folder.
      .replaceAll(`examples/${example}/`, `${folder}/`)
      // Drop the digest so that users can swap in their own model.
      .replace(/^ *digest: .*\n/m, '')
      .replace(/(?<=^ *minUpdates: )\d+$/m, (quorum) => String(Math.min(Number(quorum), nodes)))
    writeFileSync(join(folder, 'manifests', name), SCHEMA_COMMENT + text)
  }
  writeEditorSchema(folder)
}
