// Builds a BusyBox-only OCI archive for e2e tests of the cluster itself.
import { copyFile, mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { imagesFolder } from '../common/paths.ts'
import { unpackPackages } from './debian.ts'
import { layerFile, packLayer, withImageLock, writeImage } from './oci.ts'
import { toImageArchitecture } from './platform.ts'

export const busyboxReference = 'docker.io/tributary/busybox:dev'

/** Builds the archive and returns its path. */
export async function ensureBusyboxArchive(): Promise<string> {
  return await withImageLock(build)
}

async function build(): Promise<string> {
  const architecture = toImageArchitecture(process.arch)
  const { files } = await unpackPackages(['busybox-static'], architecture)
  const context = path.join(imagesFolder, 'busybox-context')
  const archive = path.join(imagesFolder, 'busybox.tar')
  await rm(context, { recursive: true, force: true })
  await mkdir(path.join(context, 'bin'), { recursive: true })
  await copyFile(path.join(files, 'bin', 'busybox'), path.join(context, 'bin', 'busybox'))
  const layers = [await packLayer(context, layerFile('busybox'))]
  const config = { Entrypoint: ['/bin/busybox'] }
  await writeImage(archive, { reference: busyboxReference, architecture, layers, config })
  await rm(context, { recursive: true, force: true })
  return archive
}
