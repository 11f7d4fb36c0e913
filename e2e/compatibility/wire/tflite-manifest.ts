// Agents of earlier releases must accept the ONNX form of a version whose manifest also signs a .tflite form.
import { expect, it } from 'vitest'
import type * as Verify from '#edge-agent/model-server/store/verify.ts'
import { KEYS } from '#edge-agent/testing/published-models.ts'
import { publishTflite } from '#edge-agent/testing/tflite-versions.ts'
import { importFrom, type Release } from '../release.ts'
import { describeRelease } from '../testing/describe-release.ts'

/** For releases before 0.3.0, which added the form. */
export function describeTfliteManifest(release: Release): void {
  describeRelease('the agent of release', release, (released) => {
    it('verifies a version with a .tflite form', async () => {
      const old = await importFrom<typeof Verify>(released(), 'edge-agent/agent/verify.ts')
      const { envelope, manifest, model } = publishTflite(1, Buffer.from('form'))
      const verified = old.checkModel(old.checkManifest(envelope, manifest, [KEYS.publicKey]), model)
      expect(verified.manifest.model).toEqual(manifest.model)
    })
  })
}
