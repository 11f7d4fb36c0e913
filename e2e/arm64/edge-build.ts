// Lays out the edge program as in the ARM64 image: the bundle, the native kernels, ONNX Runtime and sharp.
import path from 'node:path'
import { silentProgress } from '#build/common/progress.ts'
import { copyOnnxRuntime } from '#build/images/base-layer.ts'
import { bundleTogether } from '#build/images/bundle.ts'
import { addKernels } from '#build/images/native-kernels.ts'
import { copyDecoders } from '#build/images/decoders.ts'

/** Entry files for ARM64 Node.js. */
export interface EdgeBuild {
  readonly edge: string
  /** digests/main.ts */
  readonly digests: string
}

export async function buildForArm64(dir: string): Promise<EdgeBuild> {
  await Promise.all([
    bundleTogether({ main: 'edge-agent/main.ts', digests: 'e2e/arm64/digests/main.ts' }, dir),
    copyOnnxRuntime(path.join(dir, 'node_modules'), 'arm64'),
    copyDecoders(dir, 'arm64'),
    addKernels(dir, 'arm64', silentProgress),
  ])
  return { edge: path.join(dir, 'main.mjs'), digests: path.join(dir, 'digests.mjs') }
}
