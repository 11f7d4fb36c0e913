// Bundles operator and hub as in their image, so that their measured memory does not include the TypeScript loader.
import { mkdirSync, mkdtempDisposableSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { checkoutFolder, stateFolder } from '#build/common/paths.ts'
import { bundleTogether } from '#build/images/bundle.ts'
import { ensureAddon } from '#kernels/native/build.ts'
import { BUNDLES, bundleName } from '#util/process/testing/bundles.ts'

const ENTRY = 'operator/main.ts'

/** Makes the operators and hubs that start later run from a new bundle. Disposing of the result deletes the bundle. */
export async function bundleCenter(): Promise<Disposable> {
  // Put the bundle inside the checkout, because it cannot find its native packages from anywhere else.
  mkdirSync(stateFolder, { recursive: true })
  const folder = mkdtempDisposableSync(join(stateFolder, 'bench-sites-'))
  await ensureAddon()
  await bundleTogether({ [bundleName(ENTRY).replace('.mjs', '')]: ENTRY }, folder.path)
  symlinkSync(join(checkoutFolder, 'libraries/kernels/native'), join(folder.path, 'native'))
  process.env[BUNDLES] = folder.path
  return folder
}
