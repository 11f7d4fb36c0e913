// The model store's tests run this script. It installs a model version and kills itself at file system operation number
// <step>. Usage: node install-and-crash.ts <root> <model file> <envelope file> <manifest JSON> <step>
import promises from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'

import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

const [root = '', modelFile = '', envelopeFile = '', manifest = '', fatal = ''] = process.argv.slice(2)

const envelope = await promises.readFile(envelopeFile)
let step = 0
for (const name of ['mkdir', 'open', 'rename', 'rm'] as const) {
  const original = promises[name] as (...given: unknown[]) => Promise<unknown>
  const counted = async (...given: unknown[]): Promise<unknown> => {
    step += 1
    if (step === Number(fatal)) process.kill(process.pid, 'SIGKILL')
    return await original(...given)
  }
  Object.assign(promises, { [name]: counted })
}
syncBuiltinESMExports()

const { ModelStore } = await import('../model-server/store/store.ts')
const store = new ModelStore(root)
const version = JSON.parse(manifest) as ModelVersionManifest
await store.stage(version, envelope, modelFile)
await store.activate(version, envelope)
process.stdout.write(`installed in ${step} steps`)
