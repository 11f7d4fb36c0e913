// The file formats of model versions. Records and manifests omit the format of an ONNX file, as earlier releases do.
import { open } from 'node:fs/promises'
import * as z from 'zod'

import { isSafetensors, LENGTH_BYTES } from '#util/safetensors/header.ts'

export const ModelFormat = z.literal('safetensors')

export interface HasFormat {
  /** Absent for ONNX. */
  readonly format?: string | undefined
}

/** The directory in the agent's store where nodes provide safetensors versions to the user's own server. */
export const WEIGHTS_DIR = 'weights'
export const CURRENT_LINK = 'current'

/** Whether the file has no graph, so that agents can only deliver it. */
export function isWeightsOnly({ format }: HasFormat = {}): boolean {
  return format === ModelFormat.value
}

export function getModelFileName({ format = 'onnx' }: HasFormat): string {
  return `model.${format}`
}

/** Returns the path of a node's active safetensors version, relative to the chart's agent.storePath. */
export function getWeightsPath({ namespace, name }: { namespace: string; name: string }): string {
  const file = getModelFileName({ format: ModelFormat.value })
  return [WEIGHTS_DIR, namespace, name, CURRENT_LINK, file].join('/')
}

/** Detects the format from the file's first bytes. */
export async function detectFormat(path: string): Promise<{ format?: z.infer<typeof ModelFormat> }> {
  await using file = await open(path)
  const { buffer } = await file.read(new Uint8Array(LENGTH_BYTES + 1), { position: 0 })
  return isSafetensors(buffer) ? { format: ModelFormat.value } : {}
}
