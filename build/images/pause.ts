// Builds the pod sandbox image for netns clusters as an OCI archive.
import { mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { imagesFolder } from '../common/paths.ts'
import { run } from '../common/run.ts'
import { buildImage, withImageStore } from './buildah.ts'

/** Builds the archive if it is missing or outdated, and returns its path. */
export async function ensurePauseArchive(reference: string, platform: string): Promise<string> {
  return await withImageStore(() => build(reference, platform))
}

async function build(reference: string, platform: string): Promise<string> {
  const context = path.join(imagesFolder, 'pause-context')
  const archive = path.join(imagesFolder, 'pause.tar')
  await rm(context, { recursive: true, force: true })
  await mkdir(context, { recursive: true })
  const source = path.join(import.meta.dirname, 'pause.c')
  await run('cc', ['-Os', '-s', '-static', '-o', path.join(context, 'pause'), source])
  const containerfile = path.join(import.meta.dirname, 'pause.Containerfile')
  await buildImage({ reference, containerfile, context, archive, platform })
  await rm(context, { recursive: true, force: true })
  return archive
}
