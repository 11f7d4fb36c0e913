// Runs a hub as a separate process to measure its CPU time: `hub.ts <directory> <values> <key.pem> <certificate.pem>`.
// Prints its port, then its cumulative CPU seconds for each stdin line.
import { generateKeyPairSync } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import { Registry } from 'prom-client'
import { loadKernels } from '#kernels/native-kernels.ts'
import { runHub } from '#hub/hub.ts'
import { tinyModel } from '#hub/testing/fakes.ts'
import { MODEL_URI, testOptions } from '#hub/testing/harness.ts'

const [directory = '', values = '0', keyPath = '', certificatePath = ''] = process.argv.slice(2)
const [key, certificate] = await Promise.all([readFile(keyPath, 'utf8'), readFile(certificatePath, 'utf8')])
const { kernels, native, description } = loadKernels()
if (!native) throw new Error(`this benchmark requires the native kernels: ${description}`)
const hub = await runHub({
  ...testOptions({
    directory,
    certificate: { key, certificate, authority: certificate },
    files: new Map([[MODEL_URI, tinyModel(new Float32Array(Number(values)))]]),
    registry: new Registry(),
  }),
  kernels,
  signingKey: generateKeyPairSync('ed25519').privateKey,
})
process.stdout.write(`${JSON.stringify({ port: hub.port })}\n`)
for await (const _line of createInterface(process.stdin)) {
  const { user, system } = process.cpuUsage()
  process.stdout.write(`${JSON.stringify({ seconds: (user + system) / 1e6 })}\n`)
}
