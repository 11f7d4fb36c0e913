// Verifies a version manifest with the DSSE library that cosign and in-toto use. This test is in the cluster suite
// because it needs Go.
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'

import { expect, it } from 'vitest'

import { findGo, goEnvironment } from '#build/tools/go-build.ts'
import { run } from '#build/common/run.ts'
import { publish } from '#edge-agent/testing/published-models.ts'

it('verifies a signed version manifest with go-securesystemslib', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'dsse-'))
  try {
    const keys = generateKeyPairSync('ed25519')
    const { envelope, manifest } = publish({ key: keys.privateKey })
    const files = [path.join(folder, 'envelope.json'), path.join(folder, 'key.pem')] as const
    await writeFile(files[0], envelope)
    await writeFile(files[1], keys.publicKey.export({ type: 'spki', format: 'pem' }))
    const cwd = new URL('dsse/', import.meta.url).pathname
    const payload = await run(await findGo(), ['run', '.', ...files], {
      cwd,
      environment: goEnvironment,
      timeoutMs: 170_000,
    })
    expect(JSON.parse(payload)).toEqual(manifest)
  } finally {
    await rm(folder, { recursive: true })
  }
})
