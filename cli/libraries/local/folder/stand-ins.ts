// A local run has no push and no other cluster's models. A file in the folder stands in for them.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { toKey, type KubeObject } from '#operator/kube/types.ts'
import { type Finding, locate } from './finding.ts'

type Model = KubeObject & { spec: EdgeModelSpec }

const EXTENSIONS = ['onnx', 'tflite', 'safetensors']

function needsStandIn({ spec: { source } }: Model): boolean {
  return source === undefined || source.storageUri.startsWith('edgemodel://')
}

/** The storageUri under which a local run knows the model's file. */
export function getLocalUri(model: Model): string {
  return needsStandIn(model) ? `local://${toKey(model.metadata)}` : (model.spec.source?.storageUri ?? '')
}

export function findStandIn(model: Model, searchDirs: readonly string[]): string | undefined {
  if (!needsStandIn(model)) return undefined
  const names = [model.metadata.name, 'model'].flatMap((stem) => EXTENSIONS.map((each) => `${stem}.${each}`))
  return names.flatMap((name) => searchDirs.map((dir) => join(dir, name))).find(existsSync)
}

export function describeStandIn(model: Model, file: string): string {
  return `EdgeModel ${JSON.stringify(model.metadata.name)}: ${describeSource(model)}, so a local run uses ${file}`
}

export function describeMissingStandIn(model: Model): Finding {
  const names = `${model.metadata.name}.onnx or model.onnx (or .tflite, .safetensors)`
  return locate(
    model,
    'spec.source',
    `${describeSource(model)}, so a local run needs ${names} next to the manifests`,
  )
}

function describeSource({ spec: { source } }: Model): string {
  const state = source ? `${source.storageUri} exists only on a cluster` : 'is not set'
  return `spec.source ${state}`
}
