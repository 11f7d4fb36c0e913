// `tributary new`: writes an example campaign folder with manifests, the model and each device's data.
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { prepare as prepareDigits } from '../../examples/digits/samples.ts'
import { prepare as prepareLights } from '../../examples/lights/frames.ts'
import { prepare as prepareMachines } from '../../examples/machines/logs.ts'
import { getExampleDir, type PreparedData, type PrepareRequest } from '../../examples/prepared.ts'
import { prepare as prepareSirens } from '../../examples/sirens/clips.ts'
import { prepare as prepareTraffic } from '../../examples/traffic/samples.ts'
import type { Example } from './examples.ts'

export { getUnit } from '../../examples/prepared.ts'

const PREPARE: Readonly<Record<Example, (request: PrepareRequest) => PreparedData>> = {
  digits: prepareDigits,
  lights: prepareLights,
  machines: prepareMachines,
  sirens: prepareSirens,
  traffic: prepareTraffic,
}

export interface NewRequest {
  readonly example: Example
  readonly folder: string
  readonly devices: readonly string[]
  readonly seed: number
}

/** Throws before writing anything if the directory is not empty. */
export function writeExample({ example, folder, devices, seed }: NewRequest): PreparedData {
  if (existsSync(folder) && readdirSync(folder).length > 0)
    throw new Error(`${folder} is not empty; pass another folder after the example name`)
  const prepared = PREPARE[example]({ nodes: devices, outDir: join(folder, 'data'), seed })
  renameSync(prepared.test.path, join(folder, basename(prepared.test.path)))
  writeManifests(example, folder)
  cpSync(join(getExampleDir(example), 'model.onnx'), join(folder, 'model.onnx'))
  return prepared
}

function writeManifests(example: string, folder: string): void {
  const from = join(getExampleDir(example), 'manifests')
  mkdirSync(join(folder, 'manifests'), { recursive: true })
  for (const name of readdirSync(from)) {
    const text = readFileSync(join(from, name), 'utf8')
      // Comments in the manifests mention the model's path, so rewrite that path for the new folder.
      .replaceAll(`examples/${example}/`, `${folder}/`)
      // Drop the digest so that users can swap in their own model.
      .replace(/^ *digest: .*\n/m, '')
    writeFileSync(join(folder, 'manifests', name), text)
  }
}
