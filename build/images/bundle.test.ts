import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { mkdir, mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { checkoutFolder } from '../common/paths.ts'
import { bundle } from './bundle.ts'

let dir: string
beforeEach(async () => {
  dir = await mkdtemp(path.join(tmpdir(), 'tributary-bundle-'))
})
afterEach(async () => rm(dir, { recursive: true, force: true }))

it('defers loading ONNX Runtime until a bundled module needs it', async () => {
  const entry = path.join(dir, 'main.ts')
  await writeFile(entry, "if (process.argv[2] === 'train') await import('./part.ts')\n")
  const part = "import { Tensor } from 'onnxruntime-node'\nprocess.stdout.write(Tensor.name)\n"
  await writeFile(path.join(dir, 'part.ts'), part)
  const output = path.join(dir, 'main.mjs')
  await bundle(entry, output)
  // Replace the package with a stub that prints when it is loaded.
  const runtime = path.join(dir, 'node_modules', 'onnxruntime-node')
  await mkdir(runtime, { recursive: true })
  await writeFile(
    path.join(runtime, 'index.js'),
    "process.stdout.write('loaded '); exports.Tensor = class Tensor {}",
  )
  expect([run(output), run(output, 'train')]).toEqual(['', 'loaded Tensor'])
})

it('initializes string-width only for a table that is not plain ASCII', async () => {
  const entry = path.join(dir, 'main.ts')
  const columns = path.join(checkoutFolder, 'libraries/util/text/columns.ts')
  await writeFile(
    entry,
    `import { padColumns } from '${columns}'\nprocess.stdout.write(padColumns([[process.argv[2], '|'], ['12345']], 1)[0])\n`,
  )
  await bundle(entry, path.join(dir, 'table.mjs'))
  const observer = path.join(dir, 'observer.mjs')
  await writeFile(
    observer,
    `Intl.Segmenter = class extends Intl.Segmenter { loaded = process.stdout.write('loaded ') }\nawait import('./table.mjs')\n`,
  )
  expect([run(observer, 'pump'), run(observer, '温度')]).toEqual(['pump  |', 'loaded 温度  |'])
})

it('creates certificates in a bundle where OPC UA and our own code share the X.509 library', async () => {
  const entry = path.join(dir, 'main.ts')
  const locate = (file: string): string => JSON.stringify(path.join(checkoutFolder, file))
  await writeFile(
    entry,
    `if (process.argv[2] === 'own') {
      const { createSelfSigned } = await import(${locate('libraries/federation/wire/self-signed.ts')})
      process.stdout.write((await createSelfSigned('hub', 0)).certificate)
    } else await import('./opcua.ts')`,
  )
  await writeFile(
    path.join(dir, 'opcua.ts'),
    `import { createSelfSignedCertificate, generateKeyPair, CertificatePurpose } from ${locate('node_modules/node-opcua-crypto')}
    const { privateKey } = await generateKeyPair()
    const options = { privateKey, subject: 'CN=collector', purpose: CertificatePurpose.ForApplication }
    process.stdout.write((await createSelfSignedCertificate(options)).cert)`,
  )
  const output = path.join(dir, 'main.mjs')
  await bundle(entry, output)
  const subjects = ['own', 'opcua'].map((user) => new X509Certificate(run(output, user)).subject)
  expect(subjects).toEqual(['CN=hub', 'CN=collector'])
})

it('keeps gRPC and the codecs out of a program that uses only an enum of the protocol', async () => {
  const entry = path.join(dir, 'main.ts')
  const protocol = path.join(checkoutFolder, 'libraries/federation/wire/generated/tributary.ts')
  await writeFile(
    entry,
    `import { HoldoutSplit } from '${protocol}'\nprocess.stdout.write(HoldoutSplit.TAIL)\n`,
  )
  const output = path.join(dir, 'main.mjs')
  await bundle(entry, output)
  expect(run(output)).toBe('HOLDOUT_SPLIT_TAIL')
  expect((await stat(output)).size).toBeLessThan(50_000)
})

it("applies a kubeconfig's credentials without the package's own clients", async () => {
  const kubeconfig = path.join(dir, 'kubeconfig')
  const settings = {
    clusters: [{ name: 'a', cluster: { server: 'https://127.0.0.1:1' } }],
    users: [{ name: 'a', user: { token: 'secret' } }],
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    'current-context': 'a',
  }
  await writeFile(kubeconfig, JSON.stringify(settings))
  const entry = path.join(dir, 'main.ts')
  await writeFile(
    entry,
    `import { loadKubeConfig } from '${path.join(checkoutFolder, 'operator/kube/kube-config.ts')}'
    const options = {}
    await loadKubeConfig(process.argv[2]).applyToHTTPSOptions(options)
    process.stdout.write(options.headers.Authorization)`,
  )
  const output = path.join(dir, 'main.mjs')
  await bundle(entry, output)
  expect(run(output, kubeconfig)).toBe('Bearer secret')
  expect((await stat(output)).size).toBeLessThan(400_000)
})

function run(program: string, ...args: string[]): string {
  return execFileSync(process.execPath, [program, ...args], { encoding: 'utf8' })
}
