/* Runs the production hub on loopback, but with fake tokens. Takes JSON settings and prints the hub's port. */
import { createPrivateKey } from 'node:crypto'
import { readFile } from 'node:fs/promises'

import { Registry } from 'prom-client'

import type { TestCertificate } from '#federation/wire/testing/certificate.ts'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import { runHub } from '#hub/hub.ts'
import { MODEL_URI, testOptions } from '#hub/testing/harness.ts'

export interface HubSettings {
  readonly directory: string
  readonly certificate: TestCertificate
  /** An Ed25519 private key in PKCS #8 PEM format. */
  readonly signingKey: string
  readonly modelFile: string
}

if (import.meta.main) {
  const { directory, certificate, signingKey, modelFile } = JSON.parse(process.argv[2] ?? '') as HubSettings
  const files = new Map<string, Uint8Array>([[MODEL_URI, await readFile(modelFile)]])
  const hub = await runHub({
    ...testOptions({ directory, certificate, files, registry: new Registry() }),
    compiler: startModelCompiler(),
    signingKey: createPrivateKey(signingKey),
    port: 0,
  })
  process.stdout.write(`listening on ${hub.port}\n`)
}
