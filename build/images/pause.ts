// Builds the pod sandbox image for netns clusters as an OCI archive.
import { mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { imagesFolder } from '../common/paths.ts'
import { run } from '../common/run.ts'
import { layerFile, packLayer, withImageLock, writeImage } from './oci.ts'
import { toImageArchitecture } from './platform.ts'

/** Builds the archive and returns its path. */
export async function ensurePauseArchive(reference: string): Promise<string> {
  return await withImageLock(() => build(reference))
}

async function build(reference: string): Promise<string> {
  const context = path.join(imagesFolder, 'pause-context')
  const archive = path.join(imagesFolder, 'pause.tar')
  await rm(context, { recursive: true, force: true })
  await mkdir(context, { recursive: true })
  const source = path.join(import.meta.dirname, 'pause.c')
  await run('cc', ['-Os', '-s', '-static', '-o', path.join(context, 'pause'), source])
  const layers = [await packLayer(context, layerFile('pause'))]
  const config = { User: '65535:65535', Entrypoint: ['/pause'] }
  await writeImage(archive, { reference, architecture: toImageArchitecture(process.arch), layers, config })
  await rm(context, { recursive: true, force: true })
  return archive
}
