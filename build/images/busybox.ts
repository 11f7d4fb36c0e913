// Builds a BusyBox-only OCI archive for e2e tests of the cluster itself.
import { copyFile, mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { imagesFolder } from '../common/paths.ts'
import { buildImage, withImageStore } from './buildah.ts'
import { unpackPackages } from './debian.ts'
import { toImageArchitecture } from './platform.ts'

export const busyboxReference = 'docker.io/tributary/busybox:dev'

/** Builds the archive if it is missing or outdated, and returns its path. */
export async function ensureBusyboxArchive(): Promise<string> {
  return await withImageStore(build)
}

async function build(): Promise<string> {
  const architecture = toImageArchitecture(process.arch)
  const { files } = await unpackPackages(['busybox-static'], architecture)
  const context = path.join(imagesFolder, 'busybox-context')
  const archive = path.join(imagesFolder, 'busybox.tar')
  await rm(context, { recursive: true, force: true })
  await mkdir(path.join(context, 'files', 'bin'), { recursive: true })
  await copyFile(path.join(files, 'bin', 'busybox'), path.join(context, 'files', 'bin', 'busybox'))
  await buildImage({
    reference: busyboxReference,
    containerfile: path.join(import.meta.dirname, 'busybox.Containerfile'),
    context,
    archive,
    platform: `linux/${architecture}`,
  })
  await rm(context, { recursive: true, force: true })
  return archive
}
