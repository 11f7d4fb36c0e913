// Agents of earlier releases must accept the ONNX form of a version whose manifest also signs a .tflite form.
import { expect, it } from 'vitest'
import type * as Verify from '#edge-agent/server/store/verify.ts'
import { KEYS } from '#edge-agent/testing/published-models.ts'
import { publishTflite } from '#edge-agent/testing/tflite-versions.ts'
import { ensureSources, hasCommit, importFrom, RELEASES } from '../release.ts'

for (const release of RELEASES) {
  // A shallow clone lacks the release.
  it.skipIf(!(await hasCommit(release)))(
    `the agent of ${release} verifies a version with a .tflite form`,
    { timeout: 15 * 60_000 },
    async () => {
      const old = await importFrom<typeof Verify>(await ensureSources(release), 'edge-agent/agent/verify.ts')
      const { envelope, manifest, model } = publishTflite(1, Buffer.from('form'))
      const verified = old.checkModel(old.checkManifest(envelope, manifest, [KEYS.publicKey]), model)
      expect(verified.manifest.model).toEqual(manifest.model)
    },
  )
}
